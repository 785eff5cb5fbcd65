import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { addressKey, compareNodes, isUniqueNode, Node, UniqueNode } from "../../src/members/node.js";
import { RUNS } from "../support/arbitraries.js";

const ID = "00000000000000ab";
const at = (host: string, port = 7337, id = ID) => new UniqueNode("test", host, port, id);

describe("UniqueNode.of", () => {
  it("UniqueNode.of returns the existing object for the same values", () => {
    expect(UniqueNode.of("test", "10.0.0.7", 7337, ID)).toBe(UniqueNode.of("test", "10.0.0.7", 7337, ID));
  });

  it.each([
    ["another system", UniqueNode.of("other", "10.0.0.7", 7337, ID)],
    ["another host", UniqueNode.of("test", "10.0.0.8", 7337, ID)],
    ["another port", UniqueNode.of("test", "10.0.0.7", 7338, ID)],
  ])("UniqueNode.of returns a new object for %s", (_, other) => {
    const node = UniqueNode.of("test", "10.0.0.7", 7337, ID);
    expect(node.toString()).toBe(`test@10.0.0.7:7337#${ID}`);
    expect(node).not.toBe(other);
  });

  it("UniqueNode.of refuses an invalid node", () => {
    expect(() => UniqueNode.of("test", "10.0.0.7", 0, ID)).toThrow("not a port");
  });
});

describe("a node", () => {
  it.each([
    ["orders@10.0.0.7:7337", undefined, "orders", "10.0.0.7", 7337],
    ["orders@node-7.example:1", undefined, "orders", "node-7.example", 1],
    ["orders@[fd00::7]:65535", undefined, "orders", "fd00::7", 65_535],
    ["10.0.0.7:7337", "orders", "orders", "10.0.0.7", 7337],
    ["named@10.0.0.7:7337", "orders", "named", "10.0.0.7", 7337],
  ])("a node is parsed from %s (system %s)", (text, byDefault, system, host, port) => {
    const node = Node.parse(text, byDefault);
    expect([node.system, node.host, node.port]).toEqual([system, host, port]);
    expect(Node.parse(node.toString()).toString()).toBe(node.toString());
  });

  it.each([
    "10.0.0.7:7337",
    "@10.0.0.7:7337",
    "orders@",
    "orders@10.0.0.7",
    "orders@10.0.0.7:0",
    "orders@a b:1",
    "a b@10.0.0.7:1",
  ])("%j is not parsed as a node, and the error has the reason", (text) => {
    expect(() => Node.parse(text)).toThrow(/is not|names no system/);
  });

  it.each([
    ["system", ["", "10.0.0.1", 1]],
    ["system", ["a".repeat(65), "10.0.0.1", 1]],
    ["system", ["a@b", "10.0.0.1", 1]],
    ["host", ["test", "", 1]],
    ["host", ["test", "[fd00::1]", 1]],
    ["port", ["test", "10.0.0.1", 0]],
    ["port", ["test", "10.0.0.1", 65_536]],
    ["port", ["test", "10.0.0.1", 1.5]],
  ] as const)("a node cannot have this %s: %j", (_, [system, host, port]) => {
    expect(() => new Node(system, host, port)).toThrow(expect.objectContaining({ code: "INVALID_SETTING" }));
  });

  it.each(["", "ab", "00000000000000AB", "00000000000000xy", "00000000000000abc"])(
    "a node cannot have the id %j",
    (id) => {
      expect(() => at("10.0.0.1", 1, id)).toThrow(expect.objectContaining({ code: "INVALID_SETTING" }));
    },
  );

  it("the text of a node has its system, address and id", () => {
    expect(at("10.0.0.1").address).toBe("10.0.0.1:7337");
    expect(at("10.0.0.1").toString()).toBe(`test@10.0.0.1:7337#${ID}`);
    expect(at("fd00::1").toString()).toBe(`test@[fd00::1]:7337#${ID}`);
  });
});

describe("the canonical address of a node", () => {
  it.each([
    ["localhost", "LocalHost", "localhost."],
    ["::1", "0:0:0:0:0:0:0:1", "::0:1"],
    ["fd00::a", "FD00:0::000A", "fd00:0:0:0:0:0:0:a"],
    ["10.0.0.7", "::ffff:10.0.0.7", "::FFFF:a00:7"],
    ["fe80::1%Eth0", "FE80:0::1%Eth0", "fe80::0001%Eth0"],
  ])("the canonical address does not depend on the spelling of the host: %s, %s, %s", (host, ...others) => {
    for (const other of others) {
      expect(addressKey(at(other))).toBe(addressKey(at(host)));
      expect(addressKey({ host: other, port: 7337 })).toBe(at(host).address);
      expect(addressKey(at(other, 1))).not.toBe(addressKey(at(host)));
    }
  });
});

describe("a node from another copy of this package", () => {
  const { address, host, id, port, system } = at("10.0.0.10");
  const copy = { address, host, id, port, system } as UniqueNode;

  it("a node from another copy of this package is recognised and can be compared", () => {
    expect(isUniqueNode(copy)).toBe(true);
    for (const other of [{ host, port }, new Node(system, host, port), { host, port, system, id: "web-1" }]) {
      expect(isUniqueNode(other)).toBe(false);
    }
    expect(compareNodes(copy, at("10.0.0.9"))).toBeGreaterThan(0);
    expect(compareNodes(at("10.0.0.10"), copy)).toBe(0);
    expect(addressKey(copy)).toBe(address);
  });
});

describe("the order of nodes", () => {
  it.each([
    [at("10.0.0.9"), at("10.0.0.10")],
    [at("9.255.255.255"), at("10.0.0.0")],
    [at("10.0.9.0"), at("10.0.10.0")],
    [at("10.0.0.1", 999), at("10.0.0.1", 1_000)],
    [at("10.0.0.1", 1, "0000000000000001"), at("10.0.0.1", 1, "0000000000000002")],
    [at("a.example"), at("b.example")],
    [at("fd00::1"), at("fd00::2")],
  ])("%s comes before %s", (a, b) => {
    expect(compareNodes(a, b)).toBeLessThan(0);
    expect(compareNodes(b, a)).toBeGreaterThan(0);
    expect(compareNodes(a, a)).toBe(0);
  });

  it("the order of nodes is total, so that all nodes agree on the lowest", async () => {
    const octet = fc.integer({ min: 0, max: 255 });
    const host = fc.oneof(
      fc.tuple(octet, octet, octet, octet).map((octets) => octets.join(".")),
      fc.constantFrom("localhost", "node-1", "node-10", "zebra", "fd00::1", "::1"),
    );
    const nodes = fc.tuple(host, fc.constantFrom(1, 2), fc.constantFrom("0".repeat(16), "1".repeat(16)));
    const any = nodes.map(([of, port, id]) => at(of, port, id));
    const property = fc.property(any, any, any, (a, b, c) => {
      expect(Math.sign(compareNodes(a, b)) + Math.sign(compareNodes(b, a))).toBe(0);
      expect(compareNodes(a, b) === 0).toBe(a.toString() === b.toString());
      if (compareNodes(a, b) < 0 && compareNodes(b, c) < 0) expect(compareNodes(a, c)).toBeLessThan(0);
    });
    await fc.assert(property, { ...RUNS, numRuns: 1_000 });
  });
});
