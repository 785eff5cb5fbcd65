import type { DiscoveryError } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import { type ConsulDiscoveryOptions, consulDiscovery } from "../src/index.js";
import { type Route, RoutedClient, refusing } from "./support/routed-client.js";

const ID = "orders:node-1";
const OWN_RECORD = "/catalog/node-services/{id}";
const RENEW = "/session/renew/{session}";
const DENIED = refusing(403, "Permission denied");

function open(routes: Record<string, Route> = {}, more: Partial<ConsulDiscoveryOptions> = {}) {
  const clock = new VirtualClock();
  const client: RoutedClient = new RoutedClient({
    "/catalog/register": () => true,
    "/catalog/deregister": () => true,
    "/session/create": () => ({ ID: "s1" }),
    [RENEW]: () => [],
    [OWN_RECORD]: () => ({ Node: client.of("/catalog/register").at(-1).body, Services: [{}] }),
    health: () => [],
    ...routes,
  });
  const discovery = consulDiscovery({
    service: "orders",
    register: "catalog",
    client,
    clock,
    random: () => 0,
    ...more,
  });
  onTestFinished(() => clock.settle(discovery[Symbol.asyncDispose]()));
  const problems: DiscoveryError[] = [];
  const self = { host: "10.0.0.7", port: 7001, id: "node-1", metadata: { weight: "3" } };
  const announce = () => clock.settle(discovery.announce(self, { report: (problem) => void problems.push(problem) }));
  return { announce, bodies: (route: string) => client.of(route).map(({ body }) => body), client, clock, problems };
}

it("an instance in the catalog creates its node, then its session, and then its record, which readiness changes", async () => {
  const { announce, bodies } = open({}, { tag: "t" });
  await (await announce()).setReady?.(false);
  const [node, record, paused] = bodies("/catalog/register");
  expect(node).toEqual({ Node: ID, Address: "10.0.0.7", SkipNodeUpdate: true });
  expect(bodies("/session/create")).toEqual([
    { Name: "orders", Node: ID, TTL: "10000ms", LockDelay: "0s", NodeChecks: [] },
  ]);
  expect(record).toMatchObject({
    TaggedAddresses: { "rollcall-session": "s1", "rollcall-writer": expect.any(String) },
    Service: { Tags: ["t"], Meta: { weight: "3", "rollcall-id": "node-1" }, Weights: { Passing: 3, Warning: 1 } },
  });
  expect(paused.Checks).toMatchObject([
    { Name: "Rollcall node node-1", Status: "passing" },
    { Name: "Ready for calls", Status: "critical" },
  ]);
});

it.each<[string, Route, number]>([
  [
    "belongs to another announcer",
    () => ({ Node: { TaggedAddresses: { "rollcall-session": "s2", "rollcall-writer": "w" } } }),
    0,
  ],
  [
    "has another announcer in its metadata",
    () => ({ Node: { Meta: { "rollcall-session": "s2", "rollcall-writer": "w" } } }),
    0,
  ],
  ["has no owner", () => ({ Node: {} }), 1],
  ["cannot be read", refusing(500, "broken"), 1],
])("an instance whose node %s changes and removes it only if that is safe", async (_, route, writes) => {
  const { announce, bodies } = open({ [OWN_RECORD]: route });
  const announcement = await announce();
  await announcement.setReady?.(false);
  await announcement[Symbol.asyncDispose]();
  expect([bodies("/catalog/register").length - 2, bodies("/catalog/deregister").length]).toEqual([writes, writes]);
});

it.each<[string, string, Route]>([
  ["its session has ended", RENEW, refusing(404, "Session id 's1' not found")],
  ["its service has gone", OWN_RECORD, () => ({ Services: null })],
])("an instance registers again with a new session if %s", async (_, name, route) => {
  const { announce, bodies, clock } = open({ [name]: route });
  await announce();
  await clock.advance(6_000);
  expect(bodies("/session/create")).toHaveLength(2);
});

it.each([
  ["/catalog/register", `node:write on "${ID}"`],
  ["/session/create", `session:write on "${ID}"`],
])("a refusal of %s names the permission %s", async (route, permission) => {
  await expect(open({ [route]: DENIED }).announce()).rejects.toThrow(permission);
});

it("a crashed instance is removed on a condition, in its partition, after a consistent query of its session", async () => {
  const owned = (Node: string, session: string) => ({
    Node: { Node, ModifyIndex: 7, TaggedAddresses: { "rollcall-session": session } },
  });
  const health = () => [owned(ID, "s1"), owned("alive", "s2"), owned("crashed", "s3"), { Node: { Node: "agent" } }];
  const routes = {
    health,
    "/session/list": () => [{ ID: "s2" }],
    "/session/info/{id}": () => [],
    "/txn": refusing(500, "broken"),
  };
  const { announce, bodies, client, clock, problems } = open(routes, { partition: "eu" });
  await announce();
  await clock.advance(5_000);
  expect(client.of("/session/info/{id}")).toMatchObject([{ params: { id: "s3" }, query: { consistent: 1 } }]);
  const removal = { Node: { Verb: "delete-cas", Node: { Node: "crashed", ModifyIndex: 7, Partition: "eu" } } };
  expect([bodies("/txn"), problems]).toEqual([[[removal]], []]);
});
