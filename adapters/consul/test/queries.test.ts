import { parseDiscoveryUrl } from "@rollcall/core/internal";
import { VirtualClock } from "@rollcall/testkit";
import Consul from "consul";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ConsulCalls } from "../src/calls.js";
import { openClient } from "../src/client.js";
import { type ConsulDiscoveryOptions, consulAdapter, consulDiscovery } from "../src/index.js";
import { checkOptions } from "../src/options.js";
import { ReadPermission } from "../src/read-permission.js";
import { ConsulStandIn } from "./support/consul-stand-in.js";
import { type Route, RoutedClient, refusing } from "./support/routed-client.js";
import { entry, never } from "./support/scripted-client.js";

type Options = Partial<ConsulDiscoveryOptions>;
const HINTS = { port: 1, signal: new AbortController().signal };

function create(options: Options) {
  const clock = new VirtualClock();
  const discovery = consulDiscovery({ service: "orders", clock, ...options });
  onTestFinished(() => clock.settle(discovery[Symbol.asyncDispose]()));
  return { clock, discovery };
}

function open(routes: Record<string, Route>, options: Options = {}) {
  const client = new RoutedClient(routes);
  return { client, ...create({ client, ...options }) };
}

describe("the description of a discovery", () => {
  const client = (options: object) => new Consul(options);

  it.each<[Options, string]>([
    [{ url: "http://a:1,http://b:2" }, "at http://a:1, http://b:2 for the healthy instances of orders"],
    [
      { url: "http://a:1", passingOnly: false, tag: "t", filter: "f" },
      "for the instances of orders, with the filter f, with the tag t",
    ],
    [
      { url: "http://a:1", datacenter: "d", partition: "p", namespace: "n" },
      "datacenter d, with the partition p, with the namespace n",
    ],
    [{ client: client({ host: "a", port: 1 }) }, "at http://a:1 for the healthy instances of orders"],
    [
      { client: client({ baseUrl: "https://me:sesame@a/v1/proxy/v1" }) },
      "at https://a/v1/proxy for the healthy instances of orders",
    ],
    [{ client: client({ socketPath: "/run/a.sock" }) }, "at unix:///run/a.sock for the healthy instances of orders"],
    [
      { client: new RoutedClient({}), peer: "west" },
      "of the option client for the healthy instances of orders, with the peer west",
    ],
    [
      { client: client({ defaults: { dc: "d", partition: "p" }, headers: { "X-Consul-Namespace": "n" } }) },
      "datacenter d, with the partition p, with the namespace n",
    ],
  ])("names its agent and what limits its query: %#", (options, end) => {
    expect(create(options).discovery.describeQuery?.().slice(-end.length)).toBe(end);
  });

  it.each([
    ["consul:orders", "", { server: ["http://127.0.0.1:8500"] }],
    ["consul:orders", "http://b:2", { server: ["http://b:2"] }],
    [
      "consul://a,b:2/orders?datacenter=d&namespace=n",
      "http://c",
      { server: ["http://a:8500", "http://b:2"], datacenter: "d", namespace: "n" },
    ],
  ])("names the source of %s with CONSUL_HTTP_ADDR=%s", (url, address, source) => {
    vi.stubEnv("CONSUL_HTTP_ADDR", address);
    expect(consulAdapter.source?.(parseDiscoveryUrl(url, consulAdapter))).toEqual({ service: "orders", ...source });
  });
});

it("the login in a consul: URL goes to the proxy, and is refused without a password", async () => {
  await using consul = await ConsulStandIn.start();
  const from = (login: string) =>
    consulAdapter.discovery(
      parseDiscoveryUrl(`consul://${login}@127.0.0.1:${consul.port}/orders`, consulAdapter),
      {} as never,
    );
  const discovery = from("me:a%2Fb");
  onTestFinished(() => discovery[Symbol.asyncDispose]?.());
  await discovery.lookup();
  expect(consul.asked[0]?.headers.authorization).toBe(`Basic ${btoa("me:a/b")}`);
  expect(() => from("sesame")).toThrow("?token=TOKEN");
});

describe("the hint for the node's own address", () => {
  it("is the URL of a remote agent", async () => {
    await using consul = await ConsulStandIn.start();
    // This form of the address does not look local.
    const url = `http://[::ffff:127.0.0.1]:${consul.port}`;
    expect(await create({ url }).discovery.addressHints?.(HINTS)).toEqual({ registryHosts: [url] });
  });

  it("is the leader if the agent is local", async () => {
    await using consul = await ConsulStandIn.start();
    consul.fault = ({ path }) =>
      path === "/v1/status/leader"
        ? { body: '"10.0.0.1:8300"', headers: { "content-type": "application/json" } }
        : undefined;
    expect(await create({ url: consul.url }).discovery.addressHints?.(HINTS)).toEqual({
      registryHosts: ["10.0.0.1:8300"],
    });
  });

  it("is missing if the agent fails", async () => {
    expect(await open({}).discovery.addressHints?.(HINTS)).toEqual({});
  });
});

it.each<Options>([{ tag: "t" }, { filter: "f" }, { datacenter: "d" }, { peer: "p" }])(
  "an unfiltered lookup leaves out %j, and lists the healthy instances",
  async (options) => {
    const failing = { ...entry(2), Checks: [{ Status: "critical" }] };
    const { client, discovery } = open({ health: () => [entry(1), failing] }, { passingOnly: false, ...options });
    expect(await discovery.lookupUnfiltered?.()).toMatchObject([{ port: 1 }]);
    const queries = client.of("health").map(({ ctx: _, timeout: __, ...query }) => query);
    expect(queries).toEqual([{ service: "orders", stale: true }]);
    expect(open({}).discovery.lookupUnfiltered).toBeUndefined();
  },
);

describe("an empty listing with ACLs", () => {
  const SERVICE = "/agent/health/service/name/{service}";
  const PEERING = "/peering/{peer}";
  function openEmpty(routes: Record<string, Route>, options: Options = {}) {
    const usual = { health: () => [], "/health/service/{service}": () => [], "/catalog/nodes": () => [{ Node: "n1" }] };
    const opened = open({ ...usual, ...routes }, options);
    opened.client.headers = { "x-consul-default-acl-policy": "deny", "x-consul-index": "1" };
    return opened;
  }

  it("is confirmed with one node of the datacenter, and with the list of all nodes only if that has gone", async () => {
    const nodes = [{ Node: {} }, null];
    const { client, discovery } = openEmpty({ "/catalog/node/{node}": () => nodes.shift() }, { datacenter: "d" });
    for (let lookups = 0; lookups < 3; lookups++) expect(await discovery.lookup()).toEqual([]);
    const all = { path: "/catalog/nodes", query: { dc: "d" } };
    const one = { path: "/catalog/node/{node}", query: { dc: "d" }, params: { node: "n1" } };
    const requests = client.requests.filter(({ route }) => route.startsWith("/catalog")).map(({ request }) => request);
    expect(requests).toMatchObject([all, one, one, all]);
  });

  it.each<[string, Record<string, Route>, string | undefined]>([
    ["the token is unknown", { [SERVICE]: refusing(403, "ACL not found") }, "UNAUTHENTICATED"],
    ["the agent is silent", { [SERVICE]: never }, "TIMED_OUT"],
    ["the list of nodes fails", { "/catalog/nodes": refusing(500, "broken") }, undefined],
    ["the peer is unknown", { [PEERING]: refusing(404, "Peering not found") }, "MISCONFIGURED"],
    ["the token may not read the peering", { [PEERING]: refusing(403, "Permission denied") }, undefined],
    ["the query of the peering is slow", { [PEERING]: never }, undefined],
  ])("is an error only if the check says so: %s", async (_, routes, code) => {
    const { clock, discovery } = openEmpty(routes, { peer: "west" });
    expect(Object(await clock.settle(discovery.lookup()).catch((error) => error)).code).toBe(code);
    expect(clock.pending).toBe(0);
  });

  it("is confirmed again once a minute while it lasts, and at once if it is new", async () => {
    const clock = new VirtualClock();
    const client = new RoutedClient({});
    const options = checkOptions({ service: "orders", client, clock });
    const calls = new ConsulCalls("consul", openClient(options), options);
    const permission = new ReadPermission(calls, {
      name: "consul",
      service: "orders",
      clock,
      timeoutMs: 1,
      visible: {},
    });
    const counts = [];
    for (const [afterMs, isNew] of [
      [1_000, false],
      [59_999, false],
      [1, false],
      [0, true],
    ] as const) {
      await clock.advance(afterMs);
      await permission.confirm(isNew, "deny", HINTS.signal);
      counts.push(client.of(SERVICE).length);
    }
    expect(counts).toEqual([1, 1, 2, 3]);
    expect(client.of(SERVICE)[0].params).toEqual({ service: "orders" });
  });
});
