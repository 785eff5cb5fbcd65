import type { DiscoveryError, ServiceInstance } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { type ConsulDiscoveryOptions, consulDiscovery } from "../src/index.js";
import { type Request, type Route, RoutedClient, refusing } from "./support/routed-client.js";
import { entry, never } from "./support/scripted-client.js";

const SELF = { host: "10.0.0.7", port: 7001, id: "node-1" };
const CHECK = "service:orders:node-1";
const READINESS = "rollcall-ready:orders:node-1";
const OWN_RECORD = "/catalog/node-services/{node}";
const FAIL = "/agent/check/fail/{id}";
const DENIED = refusing(403, "Permission denied");

/** An agent that keeps its checks, and servers that list what it registers. */
function open(more: Partial<ConsulDiscoveryOptions> = {}) {
  const clock = new VirtualClock();
  const state = { checks: {} as Record<string, { Notes: string }>, isListed: false, node: "n1" };
  const client = new RoutedClient({
    register({ check, checks = [check] }) {
      for (const { checkid, notes } of checks) state.checks[checkid] = { Notes: notes };
      state.isListed = true;
    },
    deregister: () => Object.assign(state, { checks: {}, isListed: false }),
    pass: () => {},
    list: () => ({ "orders:node-1": {} }),
    health: () => (state.isListed ? [entry(7001, { node: state.node })] : []),
    "/agent/checks": ({ query }) =>
      Object.fromEntries(Object.entries(state.checks).filter(([id]) => query.filter === `CheckID == "${id}"`)),
    "/agent/check/pass/{id}": () => {},
    [FAIL]: () => {},
    [OWN_RECORD]: ({ params }) => ({ Services: state.isListed && params.node === state.node ? [{}] : null }),
  });
  const discovery = consulDiscovery({ service: "orders", client, clock, random: () => 0, ...more });
  onTestFinished(() => clock.settle(discovery[Symbol.asyncDispose]()));
  const problems: DiscoveryError[] = [];
  const announce = (self: ServiceInstance = SELF) =>
    clock.settle(discovery.announce(self, { report: (problem) => void problems.push(problem) }));
  return { announce, client, clock, problems, state };
}

describe("if the servers lose an instance that the agent still has", () => {
  it("the instance registers again at once, with other notes each time, so that the agent syncs it", async () => {
    const { announce, client, clock, state } = open();
    await announce();
    await clock.advance(10_000);
    expect(client.of("health")).toHaveLength(1);
    expect(client.of(OWN_RECORD)).toMatchObject(
      Array(2).fill({ query: { filter: 'ID == "orders:node-1"', stale: "" } }),
    );
    for (let losses = 0; losses < 2; losses++) {
      state.isListed = false;
      await clock.advance(6_000);
      expect(state.isListed).toBe(true);
      await clock.advance(30_000);
    }
    const notes = client.of("register").map(({ check }) => check.notes);
    expect([notes.length, new Set(notes).size]).toEqual([3, 3]);
  });

  it.each<[string, (client: RoutedClient) => unknown]>([
    ["the token may not see it", (client) => (client.headers = { "x-consul-results-filtered-by-acls": "true" })],
    ["the servers fail", (client) => (client.routes[OWN_RECORD] = refusing(500, "No cluster leader"))],
  ])("the instance does not register again if %s", async (_, happen) => {
    const { announce, client, clock, problems, state } = open();
    await announce();
    state.isListed = false;
    happen(client);
    await clock.advance(30_000);
    expect([client.of("register").length, problems]).toEqual([1, []]);
  });

  it("the instance follows its agent to another name", async () => {
    const { announce, client, clock, state } = open();
    await announce();
    state.node = "n2";
    await clock.advance(15_000);
    expect(client.of(OWN_RECORD).map(({ params }) => params.node)).toEqual(["n1", "n2", "n2"]);
    expect(client.of("register")).toHaveLength(1);
  });

  it("slow servers delay no heartbeat, and get one query at a time", async () => {
    const { announce, client, clock } = open({ checkIntervalMs: 1_000, timeoutMs: 10_000 });
    await announce();
    client.routes[OWN_RECORD] = never;
    await clock.advance(5_000);
    expect([client.of("pass").length, client.of(OWN_RECORD).length]).toEqual([5, 1]);
  });
});

it("an instance that another announcer has replaced changes and removes nothing", async () => {
  const { announce, client, state } = open();
  const announcement = await announce();
  state.checks[CHECK] = { Notes: "Announcement of another process" };
  await announcement.setReady?.(false);
  await announcement[Symbol.asyncDispose]();
  expect(["register", "deregister", FAIL].map((route) => client.of(route).length)).toEqual([1, 0, 0]);
});

it("an instance replaces a predecessor that has crashed while it was not ready, and passes its check", async () => {
  const { announce, client, state } = open();
  state.checks = { [CHECK]: { Notes: "predecessor" }, [READINESS]: { Notes: "predecessor" } };
  await announce();
  expect(state.checks[READINESS]).toEqual({ Notes: expect.stringMatching(/^Announcement [\da-f-]+$/) });
  expect(client.of("/agent/check/pass/{id}")).toMatchObject([{ params: { id: READINESS } }]);
});

it.each<[number, Route, string | undefined]>([
  [403, DENIED, undefined],
  [404, refusing(404, "no route"), undefined],
  [500, refusing(500, "broken"), "UNAVAILABLE"],
])(
  "an announcement can do without the agent's checks only if a proxy hides them (status %i)",
  async (_, route, code) => {
    const { announce, client } = open();
    client.routes["/agent/checks"] = route;
    expect(Object(await announce().catch((error) => error)).code).toBe(code);
  },
);

it.each([
  ["ttl", []],
  ["tcp", ["register"]],
] as const)(
  "a withdrawal first fails its %s check, for an agent that cannot remove the instance",
  async (check, first) => {
    const { announce, client, clock } = open({ check, timeoutMs: 2_000 });
    const announcement = await announce();
    client.requests.length = 0;
    client.routes.deregister = () => {};
    await expect(clock.settle(Promise.resolve(announcement[Symbol.asyncDispose]()))).rejects.toThrow(
      /removal.* 2000 ms.*acl\.tokens\.agent/,
    );
    const routes = client.requests.map(({ route }) => route).filter((route) => route !== "health");
    expect(routes).toEqual(["/agent/checks", ...first, FAIL, "deregister"]);
    expect(client.of(FAIL)).toMatchObject([{ params: { id: CHECK }, query: { note: "Withdrawn" } }]);
    expect(client.of("register")).toMatchObject(first.map(() => ({ check: { ttl: "15000ms" } })));
  },
);

it.each<[string, Route, RegExp]>([
  ["register", DENIED, /the registration .*needs service:write on "orders"/],
  ["health", () => [], /sync to the servers exceeded 2000 ms.*check fails/],
])("the error of an announcement names the step that failed (%s)", async (route, respond, message) => {
  const { announce, client } = open({ timeoutMs: 2_000 });
  client.routes[route] = respond;
  await expect(announce()).rejects.toMatchObject({
    adapter: "consul(orders)",
    message: expect.stringMatching(message),
  });
});

it("metadata at the limits of Consul are registered, with the tags", async () => {
  const { announce, client } = open({ tag: ["a", "b"] });
  const keys = ["k".repeat(128), "my-consul-key", ...Array.from({ length: 61 }, (_, index) => `k_${index}`)];
  const metadata = Object.fromEntries(keys.map((key) => [key, "ä".repeat(256)]));
  await announce({ ...SELF, metadata });
  const [{ meta, tags }]: Request = client.of("register");
  expect({ meta, tags }).toEqual({ meta: { ...metadata, "rollcall-id": "node-1" }, tags: ["a", "b"] });
});
