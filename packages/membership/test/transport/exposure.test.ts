import { describe, expect, it } from "vitest";
import { defaultSettings } from "../../../cluster/src/setting-rules.js";
import type { ClusterSettings } from "../../../cluster/src/settings.js";
import { refuseExposure } from "../../src/transport/addresses.js";

const TLS = { ca: "ca.pem", certificate: "node.pem", key: "node.key" };

function start(change: (settings: ClusterSettings) => void): () => void {
  const settings = defaultSettings();
  change(settings);
  return () => refuseExposure(settings);
}

const at = (bindHost: string | undefined, host = "127.0.0.1") =>
  start(({ node }) => {
    Object.assign(node, { host, bindHost });
  });

describe("a node with neither a secret nor TLS", () => {
  it.each(["127.0.0.1", "127.255.3.4", "::1", "0:0:0:0:0:0:0:1", "::ffff:127.0.0.1", "localhost", "LOCALHOST"])(
    "a node without a secret can listen on %s, which no other machine can reach",
    (host) => {
      expect(at(undefined, host)).not.toThrow();
      expect(at(host)).not.toThrow();
    },
  );

  it.each([
    "0.0.0.0",
    "::",
    "10.0.0.7",
    "fd00::1",
    "orders-1.internal",
    "127.example",
    "localhost.example",
    "128.0.0.1",
  ])("a node without a secret is refused on %s, and the error says what to do", (host) => {
    for (const refused of [at(undefined, host), at(host)]) {
      expect(refused).toThrow(expect.objectContaining({ code: "INSECURE" }));
      expect(refused).toThrow(/would listen on .*settings\.secret.*settings\.tls.*settings\.insecure/);
    }
  });
});

describe("a node on loopback that advertises the address of a proxy", () => {
  const behindProxy = (more: Partial<ClusterSettings>) => () =>
    refuseExposure({ ...defaultSettings(), ...more, node: { host: "10.0.0.7", bindHost: "127.0.0.1" } });

  it("is refused without a protection", () => {
    expect(behindProxy({})).toThrow(/would be reached at 10.0.0.7, .*settings\.secret/);
  });

  it.each([{ insecure: true }, { secret: "a secret of the cluster" }])("starts with %j", (more) => {
    expect(behindProxy(more)).not.toThrow();
  });
});

describe("a node that listens beyond its machine", () => {
  it.each<[string, Partial<ClusterSettings>, boolean]>([
    ["a node with a secret can listen beyond its machine", { secret: "a secret of the cluster" }, true],
    ["a node with mutual TLS can listen beyond its machine", { tls: TLS }, true],
    ["a node is refused if only the server has a TLS certificate", { tls: { ...TLS, mutual: false } }, false],
    [
      "a node with such TLS and a secret can listen beyond its machine",
      { tls: { ...TLS, mutual: false }, secret: "a secret of the cluster" },
      true,
    ],
    ["a node with settings.insecure can listen beyond its machine", { insecure: true }, true],
  ])("%s", (_, change, isAllowed) => {
    const starting = start((settings) => {
      settings.node.host = "10.0.0.7";
      Object.assign(settings, change);
    });
    if (isAllowed) expect(starting).not.toThrow();
    else expect(starting).toThrow(expect.objectContaining({ code: "INSECURE" }));
  });
});
