import Consul from "consul";
import { expect, it } from "vitest";
import { type ConsulDiscoveryOptions, consulDiscovery } from "../src/index.js";
import { CONSUL_DEFAULTS } from "../src/options.js";

const client = new Consul({ host: "127.0.0.1", port: 1 });

it.each([
  ["service", { service: "" }],
  ["service", { service: 7 }],
  ["url", { url: "127.0.0.1:8500" }],
  ["url", { url: "ftp://127.0.0.1" }],
  ["url", { url: "unix://" }],
  ["url", { url: "http://127.0.0.1:8500", client }],
  ["url", { tls: {} }],
  ["token", { token: "s3cret\nX-Evil: 1" }],
  ["token", { token: 7 }],
  ["tls", { url: "https://a", tls: "s3cret" }],
  ["tls", { url: "https://a", tls: { cert: "s3cret" } }],
  ["tls", { url: "https://a", tls: { key: "s3cret" } }],
  ["tls", { tls: {}, client }],
  ["namespace", { namespace: "n", client }],
  ["namespace", { namespace: " " }],
  ["tag", { tag: "" }],
  ["tag", { tag: ["a", 7] }],
  ["filter", { filter: "" }],
  ["datacenter", { datacenter: 1 }],
  ["partition", { partition: "" }],
  ["near", { near: "" }],
  ["consistency", { consistency: "strong" }],
  ["passingOnly", { passingOnly: "yes" }],
  ["waitMs", { waitMs: 999 }],
  ["waitMs", { waitMs: 600_001 }],
  ["waitMs", { waitMs: Number.NaN }],
  ["timeoutMs", { timeoutMs: 0 }],
  ["check", { check: "http" }],
  ["check", { check: "tcp", register: "catalog" }],
  ["register", { register: "server" }],
  ["client", { client: {}, register: "catalog" }],
  ["client", { client: {}, peer: "east" }],
  ["peer", { peer: "" }],
  ["ttlMs", { ttlMs: 99 }],
  ["checkIntervalMs", { checkIntervalMs: 7500 }],
  ["checkIntervalMs", { checkIntervalMs: 0 }],
  ["deregisterCriticalServiceAfterMs", { deregisterCriticalServiceAfterMs: 59_999 }],
])("an invalid %s is named: %j", (option, bad) => {
  const options = { service: "orders", ...bad } as unknown as ConsulDiscoveryOptions;
  const thrown = (() => {
    try {
      return consulDiscovery(options);
    } catch (error) {
      return error as Error;
    }
  })();
  expect(thrown).toMatchObject({ code: "INVALID_OPTION" });
  expect((thrown as Error).message).toContain(`consulDiscovery: ${option} must be `);
  expect((thrown as Error).message).not.toContain("s3cret");
});

it.each([
  [{ waitMS: 5000 }, /no option waitMS;.* Did you mean waitMs\?/],
  [{ datacentre: "dc2" }, /no option datacentre;.* Did you mean datacenter\?/],
  [{ url: "https://a", tls: { certFile: "s3cret" } }, /tls has no option certFile;.* Did you mean cert\?/],
])("an unknown option is named with a suggestion: %j", (option, said) => {
  const options = { service: "orders", ...option } as unknown as ConsulDiscoveryOptions;
  const error = { code: "INVALID_OPTION", message: expect.stringMatching(said) };
  expect(() => consulDiscovery(options)).toThrow(expect.objectContaining(error));
  expect(() => consulDiscovery(options)).not.toThrow("s3cret");
});

it("a client of the package consul is accepted, and an undefined option counts as omitted", () => {
  expect(consulDiscovery({ service: "orders", client }).name).toBe("consul(orders)");
  expect(consulDiscovery({ service: "orders", client, tag: undefined } as never).name).toBe("consul(orders)");
});

it("a client that cannot make plain requests is refused, because it would drop a registration with a weight", () => {
  const partial = { health: client.health, agent: client.agent };
  expect(() => consulDiscovery({ service: "orders", client: partial } as never)).toThrow(
    "a client of the package consul",
  );
});

it("a url with a path and several tags are accepted", () => {
  const options = { service: "orders", url: " https://consul.example/proxy/", tls: { ca: "x" }, tag: ["a", "b"] };
  expect(consulDiscovery(options).name).toBe("consul(orders)");
});

it("a TCP check accepts any interval", () => {
  expect(() => consulDiscovery({ service: "orders", check: "tcp", checkIntervalMs: 60_000 })).not.toThrow();
});

it("the defaults are frozen, and their heartbeats allow for a lost one", () => {
  expect(Object.isFrozen(CONSUL_DEFAULTS)).toBe(true);
  expect(CONSUL_DEFAULTS.checkIntervalMs * 2).toBeLessThan(CONSUL_DEFAULTS.ttlMs);
});
