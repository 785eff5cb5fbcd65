import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { type ConsulBackendOptions, consulBackend } from "../src/index.js";
import { ConsulStandIn } from "./support/consul-stand-in.js";
import { type Route, RoutedClient, refusing } from "./support/routed-client.js";
import { never } from "./support/scripted-client.js";

const signal = new AbortController().signal;

function open(options: ConsulBackendOptions) {
  const clock = new VirtualClock();
  const backend = consulBackend({ clock, ...options }).open({ system: "shop" });
  onTestFinished(() => backend[Symbol.asyncDispose]());
  return { backend, clock };
}

it.each<[ConsulBackendOptions, string[], number, object]>([
  [{ service: null as never, lease: false as never }, ["shop", "shop"], 35_000, {}],
  [{ service: "orders", tag: ["b", "a"], filter: "f" }, ["orders", "orders"], 35_000, { tag: "a, b", filter: "f" }],
  [{ tag: "a", lease: { service: "locks", ttlMs: 30_000 } }, ["shop", "locks"], 60_000, { tag: "a" }],
])(
  "a backend with %j has the services %j, and a free key after %i ms",
  (options, services, leaseFreeAfterMs, selection) => {
    const { backend } = open({ client: new RoutedClient({}), ...options });
    expect([backend.discovery.name, backend.lease?.name]).toEqual(services.map((service) => `consul(${service})`));
    expect([backend.defaults, backend.selection]).toEqual([{ leaseFreeAfterMs }, selection]);
  },
);

it.each<[object, string]>([
  [{ service: "" }, "service"],
  [{ checkIntervalMs: 7_500 }, "checkIntervalMs"],
  [{ lease: "yes" }, "lease"],
  [{ lease: { ttlMs: 9_999 } }, "lease: ttlMs"],
  [{ url: ["https://a", "http://b"], tls: {} }, "url"],
  [{ deregisterCriticalServiceAfterMs: "60000" }, "deregisterCriticalServiceAfterMs"],
  [{ deregisterCriticalServiceAfterMs: 365 * 86_400_000 + 1 }, "deregisterCriticalServiceAfterMs"],
])("a backend refuses %j before the system starts", (options, name) => {
  expect(() => consulBackend(options)).toThrow(`consulBackend: ${name} must be`);
});

it.each<ConsulBackendOptions>([
  { tls: {} },
  { consistency: "consistent", register: "agent", check: "ttl", waitMs: 1_000, ttlMs: 100, checkIntervalMs: 49 },
  { consistency: "default", waitMs: 600_000, deregisterCriticalServiceAfterMs: 365 * 86_400_000 },
  { register: "catalog", checkIntervalMs: 9_999, deregisterCriticalServiceAfterMs: 60_000 },
])("a backend accepts %j", (options) => {
  expect(consulBackend(options).name).toBe("consul");
});

describe("the check of a backend's setup", () => {
  /** An agent that knows these servers, or fails. */
  async function agent(peers?: string[]): Promise<string> {
    const consul = await ConsulStandIn.start();
    onTestFinished(() => consul[Symbol.asyncDispose]());
    consul.fault = ({ path }) => (peers && path === "/v1/status/peers" ? { body: peers } : { status: 500 });
    return consul.url;
  }
  const checked = (options: ConsulBackendOptions) => open(options).backend.checkSetup?.(signal);

  it("refuses agents without a common server, and names the option that lists them", async () => {
    const urls = [await agent(["a", "b"]), await agent(["c"])];
    const url = [await agent(), ...urls].join();
    expect(await checked({ url })).toMatch(new RegExp(`^${urls.sort().join(" and ")} belong to two .*option url,`));
    expect(await checked({ url: urls[0] as string, lease: { url } })).toContain("option lease.url,");
  });

  it("accepts agents with a common server, beside one that fails and one that knows no server yet", async () => {
    const urls = [await agent(["a", "b"]), await agent(["b", "c"]), await agent(), await agent([])];
    expect(await checked({ url: urls.join() })).toBeUndefined();
    await expect(checked({ url: urls.slice(2).join() })).rejects.toThrow();
  });

  it.each<[ConsulBackendOptions, Route, unknown]>([
    [{}, refusing(500, "not asked"), undefined],
    [{ datacenter: "Eu" }, () => ["eU", "us"], undefined],
    [{ datacenter: "eu" }, () => [7], undefined],
    [
      { datacenter: "us" },
      () => ["eu", "us"],
      expect.stringMatching(/datacenter is not eu,.*remove the option.*lease: \{ url \}/),
    ],
  ])("compares the option in %j with the datacenter of the agent: %#", async (options, route, reason) => {
    expect(await checked({ client: new RoutedClient({ "/catalog/datacenters": route }), ...options })).toEqual(reason);
  });

  it("gives up on a silent agent after timeoutMs", async () => {
    const client = new RoutedClient({ "/catalog/datacenters": never });
    const { backend, clock } = open({ client, datacenter: "eu", timeoutMs: 700 });
    await expect(clock.settle(Promise.resolve(backend.checkSetup?.(signal)))).rejects.toThrow();
    expect([clock.now(), clock.pending]).toEqual([700, 0]);
  });
});
