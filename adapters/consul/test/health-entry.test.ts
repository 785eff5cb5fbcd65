import { normalizeListing } from "@rollcall/core/adapter";
import { expect, it } from "vitest";
import { healthOf, readEntries, readEntry } from "../src/health-entry.js";
import { entry } from "./support/scripted-client.js";

it("a service has its own address, port and metadata", () => {
  const read = readEntry(entry(7001, { meta: { zone: "b" } }));
  expect(read).toEqual({ host: "10.0.0.1", port: 7001, id: "n1:s-7001", metadata: { zone: "b" } });
});

it("a service without an address has that of its node", () => {
  expect(readEntry(entry(7001, { address: "" }))).toMatchObject({ host: "10.9.9.9", port: 7001 });
});

it("an announced instance has its own id, which is not in the metadata", () => {
  const read = readEntry(entry(7001, { meta: { "rollcall-id": "node-1" } }));
  expect(read).toEqual({ host: "10.0.0.1", port: 7001, id: "node-1" });
});

it("services with the same id on two agents are two instances", () => {
  const entries = [entry(7001, { node: "n1", id: "orders" }), entry(7002, { node: "n2", id: "orders" })];
  expect(normalizeListing(entries.map(readEntry), { name: "test" })).toHaveLength(2);
});

it("of two services at one address, the one that was registered last is listed", () => {
  const at = (id: string, CreateIndex: number) => {
    const { Node, Service } = entry(7001, { id }) as { Node: object; Service: object };
    return { Node, Service: { ...Service, CreateIndex } };
  };
  for (const entries of [
    [at("old", 9), at("new", 10)],
    [at("new", 10), at("old", 9)],
  ]) {
    expect(normalizeListing(readEntries(entries), { name: "test" })).toMatchObject([{ id: "n1:new" }]);
  }
});

it.each([
  [
    "without a port",
    { Node: { Node: "n1", Address: "10.0.0.1" }, Service: { ID: "s", Address: "", Meta: null } },
    "10.0.0.1",
  ],
  ["with port 0", entry(0), "10.0.0.1:0"],
  ["with a port that is a string", entry("7001" as unknown as number, { address: "a b" }), "a b"],
  [
    "without any address",
    { Node: { Node: "n1", Address: "" }, Service: { ID: "s", Address: "", Port: 1 } },
    "n1:s without an address",
  ],
  ["that is not an object", "orders", "without an address"],
  ["that is null", null, "without an address"],
  ["with fields of the wrong type", { Node: [], Service: 3 }, "without an address"],
])("a record %s is left out and reported, and the others stay listed", (_, broken, said) => {
  const problems: string[] = [];
  const report = ({ code, message }: { code: string; message: string }) => problems.push(`${code} ${message}`);
  const listing = normalizeListing([broken, entry(7001)].map(readEntry), { name: "consul(orders)", report });
  expect(listing).toHaveLength(1);
  expect(problems).toHaveLength(1);
  expect(problems[0]).toContain("MALFORMED_RECORD consul(orders)");
  expect(problems[0]).toContain(said);
});

/** The fields of `/v1/health/service`, and "Weights" in Consul's reference of service definitions. */
it.each([
  [["passing", "passing"], { weight: "10", zone: "a" }],
  [["passing", "warning"], { weight: "2", zone: "a" }],
  [["critical", "warning"], { weight: "2", zone: "a", ready: "false" }],
])("a service whose checks are %s has the metadata %o", (states, metadata) => {
  const Service = { ID: "s", Port: 7001, Weights: { Passing: 10, Warning: 2 } };
  const Node = { Node: "n1", Address: "10.9.9.9", Meta: { zone: "a" } };
  const read = readEntry({ Node, Service, Checks: states.map((Status) => ({ Status })) });
  expect(read).toEqual({ host: "10.9.9.9", port: 7001, id: "n1:s", metadata });
});

it.each([1, 3])("a weight in the metadata of a passing service counts before its weight %i", (Passing) => {
  const Service = { Address: "10.0.0.1", Port: 1, Weights: { Passing, Warning: 1 }, Meta: { weight: "5" } };
  expect(readEntry({ Service })).toMatchObject({ metadata: { weight: "5" } });
});

it.each([
  [{ Tags: ["v2", "blue"] }, { tags: "v2,blue" }],
  [{ Tags: ["v2"], Meta: { tags: "own" } }, { tags: "own" }],
  [{ Tags: [] }, undefined],
  [{ Tags: null }, undefined],
])("a service with %j has the metadata %j", (fields, metadata) => {
  expect(Object(readEntry({ Service: { Address: "10.0.0.1", Port: 1, ...fields } })).metadata).toEqual(metadata);
});

it("the readiness check decides neither the health of an instance nor its metadata", () => {
  const readiness = { CheckID: "rollcall-ready:orders:node-1", Status: "critical", Output: "" };
  const draining = { ...entry(7001), Checks: [{ Status: "passing" }, readiness] };
  expect([healthOf(draining), readEntry(draining)]).toEqual(["passing", readEntry(entry(7001))]);
  expect(healthOf({ Checks: [{ Status: "critical", Output: "TTL expired" }, readiness] })).toBe("expired");
});

it("the ports of tagged addresses become metadata, except those that Consul adds", () => {
  const TaggedAddresses = { grpc: { Port: 9000 }, lan_ipv4: { Port: 8000 }, "consul-virtual": { Port: 8000 } };
  const entry = { Node: { Node: "a" }, Service: { ID: "stock", Address: "10.0.0.7", Port: 8000, TaggedAddresses } };
  expect(Object(readEntry(entry)).metadata).toEqual({ "port-grpc": "9000" });
});

it("the named ports of a service become metadata", () => {
  const Ports = [{ Name: "http", Port: 8000, Default: true }, { Name: "grpc", Port: 9000 }, { Port: 9001 }, null];
  const { metadata } = Object(readEntry({ Service: { Address: "10.0.0.7", Port: 8000, Ports } }));
  expect(metadata).toEqual({ "port-http": "8000", "port-grpc": "9000" });
});

it("a warning does not turn an expired check into a failed one", () => {
  expect(healthOf({ Checks: [{ Status: "warning" }, { Status: "critical", Output: "TTL expired" }] })).toBe("expired");
});

it.each([
  [{ Type: "tcp" }, "expired"],
  [{ Type: "http" }, "expired"],
  [{ Type: "grpc" }, "expired"],
  [{ Type: "ttl", Name: "Rollcall node 1" }, "expired"],
  [{ Type: "ttl", Name: "Another check" }, "failing"],
  [{ Type: "tcp", Output: "refused" }, "failing"],
  [{ Type: "tcp", Status: "maintenance" }, "failing"],
  [{ Output: "the script says: TTL expired" }, "failing"],
])("a critical check with %j counts as %s, because a restarted agent has no result yet", (fields, health) => {
  const check = { Status: "critical", Output: "", ...fields };
  expect(healthOf({ Checks: [check] })).toBe(health);
  expect(healthOf({ Checks: [check, { Status: "critical", Output: "refused" }] })).toBe("failing");
});

it.each<[object, object, string, object | undefined]>([
  [{ Meta: { zone: "a" }, Locality: { Zone: "b" } }, {}, "passing", { zone: "a" }],
  [{ Locality: { Zone: "b" } }, { Locality: { Zone: "c" } }, "passing", { zone: "b" }],
  [{ Locality: { Zone: "" } }, { Locality: { Zone: "c" }, Meta: { zone: "d" } }, "passing", { zone: "c" }],
  [{ Weights: { Passing: 1, Warning: 1 } }, {}, "warning", undefined],
  [{ Weights: { Passing: 1, Warning: 0 } }, {}, "warning", { weight: "0" }],
  [{ Weights: { Passing: 3, Warning: 1 } }, {}, "maintenance", { weight: "3", ready: "false" }],
  [
    { TaggedAddresses: { wan: { Port: 1 }, none: null, vlan: { Port: 2 }, lane: { Port: 3 } } },
    {},
    "passing",
    { "port-vlan": "2", "port-lane": "3" },
  ],
])("the service %j on the node %j with the status %s has the metadata %j", (fields, Node, Status, metadata) => {
  const Service = { Address: "10.0.0.1", Port: 1, ...fields };
  expect(Object(readEntry({ Node, Service, Checks: [{ Status }] })).metadata).toEqual(metadata);
});
