import { VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { ConsulCalls } from "../src/calls.js";
import { checkOptions } from "../src/options.js";
import { type Route, RoutedClient, refusing } from "./support/routed-client.js";
import { never } from "./support/scripted-client.js";

const { signal } = new AbortController();
const WORKS = { health: () => [], register: () => {}, deregister: () => {}, pass: () => {} };
const DOWN = refusing(500, "it is down");

/** Calls to one agent for each set of routes. `idleClosed` has the positions of those whose idle sockets were closed. */
function open(...agents: Record<string, Route>[]) {
  const clock = new VirtualClock();
  const clients = agents.map((routes) => new RoutedClient({ ...WORKS, ...routes }));
  const idleClosed: number[] = [];
  const connections = clients.map((client, position) => ({
    client,
    server: `http://agent-${position}`,
    closeIdle: () => void idleClosed.push(position),
    close() {},
  }));
  const options = checkOptions({
    service: "orders",
    url: connections.map(({ server }) => server),
    clock,
    timeoutMs: 2_000,
  });
  const calls = new ConsulCalls("consul(orders)", { connections, closed: signal, close() {} }, options);
  const counts = (route: string) => clients.map((client) => client.of(route).length);
  return { calls, clients: clients as [RoutedClient, RoutedClient], clock, counts, idleClosed };
}

it("a silent agent loses its idle sockets, and later requests avoid it after half of the timeout", async () => {
  const { calls, clock, counts, idleClosed } = open({ health: never }, {});
  const first = calls.health({}, signal);
  await clock.advance(1_000);
  await calls.health({}, signal);
  expect([counts("health"), counts("/status/leader"), idleClosed]).toEqual([[1, 1], [1, 0], []]);
  await clock.settle(first);
  expect([counts("health"), idleClosed, clock.now(), clock.pending]).toEqual([[1, 2], [0], 2_000, 0]);
});

it.each([
  ["false", "stale", 0, [1, 1]],
  ["true", "stale", 0, [2, 0]],
  ["false", "leader", 0, [2, 0]],
  ["false", "stale", 1_000, [2, 0]],
])(
  "a response with KnownLeader %s and the consistency %s, after a wait of %i ms, decides the next server",
  async (known, consistency, waitMs, asked) => {
    const { calls, clients, counts } = open({}, {});
    clients[0].headers = { "x-consul-knownleader": known, "x-consul-effective-consistency": consistency };
    const { isLeaderless } = await calls.health({}, signal, waitMs);
    await calls.health({}, signal);
    expect([counts("health"), isLeaderless]).toEqual([asked, asked[1] === 1]);
  },
);

it.each([
  ["stay with their agent if all agents refuse the token", refusing(403, "ACL not found"), [2, 1]],
  ["leave an agent that is down, even if the next one refuses", DOWN, [1, 2]],
])("heartbeats %s", async (_, pass, asked) => {
  const { calls, clients, counts } = open({ pass }, { pass: refusing(403, "ACL not found") });
  await expect(calls.pass("check", signal)).rejects.toThrow();
  for (const client of clients) client.routes.pass = WORKS.pass;
  expect([await calls.pass("check", signal), counts("pass")]).toEqual([true, asked]);
});

it("a deregistration goes to each agent that has accepted the instance, and fails only if all of them fail", async () => {
  const { calls, clients, counts } = open({}, {}, {});
  await calls.register({}, signal);
  clients[0].routes.register = DOWN;
  clients[1].routes.deregister = DOWN;
  await calls.register({}, signal);
  await calls.deregister("id", signal);
  expect(counts("deregister")).toEqual([1, 1, 0]);
  clients[0].routes.deregister = DOWN;
  await expect(calls.deregister("id", signal)).rejects.toThrow("http://agent-1 responded to the deregistration");
});

it("a plain request has the token of a given client", async () => {
  const { calls, clients } = open({ "/status/leader": () => "" });
  Object.assign(clients[0], { _defaults: { token: "theirs" } });
  await calls.ask("/status/leader", { what: "it", needs: "nothing" }, signal);
  expect(clients[0].of("/status/leader")).toMatchObject([{ headers: { "x-consul-token": "theirs" } }]);
});

it.each([
  ["JSON", "[7]", { entries: [7] }],
  ["a page", "<html>", { code: "INVALID_RESPONSE" }],
])("a response without a content type is read as JSON if it is that: %s", async (_, body, outcome) => {
  const { calls } = open({ health: () => Buffer.from(body) });
  expect(await calls.health({}, signal).catch((error) => error)).toMatchObject(outcome);
});
