import { type Clock, type DiscoveryError, isDiscoveryError, type Listing } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { consulDiscovery } from "../src/index.js";
import { answer, entry, never, refusal, type Script, ScriptedClient } from "./support/scripted-client.js";

/** How often core checks a quiet watch against a lookup. */
const CHECKS_A_MINUTE = 3;

/** A subscription in virtual time. */
function open(script: Script, more: Partial<Parameters<typeof consulDiscovery>[0]> = {}) {
  const clock = new VirtualClock();
  const client = new ScriptedClient(script);
  const discovery = consulDiscovery({ service: "orders", client, clock, random: () => 0, ...more });
  const listings: Listing[] = [];
  const reports: DiscoveryError[] = [];
  const abort = new AbortController();
  let failure: unknown;
  const reading = (async () => {
    const request = { signal: abort.signal, report: (problem: DiscoveryError) => void reports.push(problem) };
    for await (const listing of discovery.subscribe(request)) listings.push(listing);
  })().catch((error) => {
    failure = error;
  });
  return {
    ...{ clock, client, discovery, listings, reports, abort, reading },
    ports: () => listings.map((listing) => listing.map(({ port }) => port)),
    failure: () => {
      expect(isDiscoveryError(failure)).toBe(true);
      return failure as DiscoveryError;
    },
    asked: () => client.of("health").map(({ options }) => options.index),
  };
}

it("the first query of a session returns at once, and each later one waits for a change", async () => {
  const answers = [answer([entry(1)], 5), answer([entry(1), entry(2)], 9)];
  const { clock, client, ports, asked } = open((_, number) => answers[number - 1] ?? never());
  await clock.advance(1);
  expect(ports()).toEqual([[1], [1, 2]]);
  expect(asked()).toEqual([undefined, "5", "9"]);
  expect(client.calls[0]?.options).not.toHaveProperty("wait");
  expect(client.calls[1]?.options).toMatchObject({ service: "orders", wait: "50000ms" });
  expect(client.calls[1]?.options).not.toHaveProperty("passing");
});

it("an empty answer is an empty listing", async () => {
  const answers = [answer([], 5), answer([entry(1)], 6), answer([], 7)];
  const { clock, ports } = open((_, number) => answers[number - 1] ?? never());
  await clock.advance(1);
  expect(ports()).toEqual([[], [1], []]);
});

it.each([
  ["has expired", "TTL expired"],
  ["has failed", "connection refused"],
])("an instance whose check %s leaves the listing, and returns when the check passes", async (_, Output) => {
  const withCheck = (Status: string) => [entry(1), { ...entry(2), Checks: [{ Status, Output }] }];
  const answers = ["passing", "critical", "passing"].map((status, index) => answer(withCheck(status), 5 + index));
  const { clock, ports } = open((_, number) => answers[number - 1] ?? never());
  await clock.advance(1);
  expect(ports()).toEqual([[1, 2], [1], [1, 2]]);
});

const checked = (port: number, states: string[], meta = {}) => ({
  ...entry(port, { meta }),
  Checks: states.map((Status) => ({ Status })),
});

it.each([
  ["is left out beside a ready one that passes", [checked(2, ["passing"])], [2]],
  ["is listed beside another one that warns", [checked(2, ["warning"])], [1, 2]],
  ["is listed if the other one also has a critical check", [checked(2, ["warning", "critical"])], [1]],
  ["is listed if the one that passes is not ready", [checked(2, ["passing"], { ready: "false" })], [1, 2]],
  ["is listed if the one that passes has no port", [checked(0, ["passing"])], [1]],
])("an instance whose check warns %s, in a watch and in a lookup", async (_, others, expected) => {
  const response = answer([checked(1, ["passing", "warning"]), ...others], 5);
  const { clock, discovery, ports } = open(({ options }) => (options.index === undefined ? response : never()));
  const listing = await clock.settle(discovery.lookup());
  await clock.advance(1);
  expect([...ports(), listing.map(({ port }) => port)]).toEqual([expected, expected]);
});

it("an instance whose check warns leaves the listing when another one passes again", async () => {
  const beside = (status: string) => [checked(1, ["warning"]), checked(2, [status])];
  const answers = ["passing", "critical", "passing"].map((status, index) => answer(beside(status), 5 + index));
  const { clock, ports } = open((_, number) => answers[number - 1] ?? never());
  await clock.advance(1);
  expect(ports()).toEqual([[2], [1], [2]]);
});

it("a query with a new index and the same instances is not a change", async () => {
  const { clock, ports } = open((_, number) => (number < 5 ? answer([entry(1)], number) : never()));
  await clock.advance(1);
  expect(ports()).toEqual([[1]]);
});

it("an answer with the same index is not a change, whatever it contains", async () => {
  const answers = [answer([entry(1)], 5), answer([], 5)];
  const { clock, ports } = open((_, number) => answers[number - 1] ?? never());
  await clock.advance(60_000);
  expect(ports()).toEqual([[1]]);
});

it("an answer whose index goes backwards may be stale, so the next query starts over", async () => {
  const answers = [answer([entry(1)], 50), answer([entry(2)], 3), answer([entry(3)], 4)];
  const { clock, ports, asked } = open((_, number) => answers[number - 1] ?? never());
  await clock.advance(1);
  expect(ports()).toEqual([[1], [3]]);
  expect(asked()).toEqual([undefined, "50", undefined, "4"]);
});

it("after an index of 0 the next query has index 1", async () => {
  const { clock, asked } = open((_, number) => (number === 1 ? answer([], 0) : never()));
  await clock.advance(1);
  expect(asked()).toEqual([undefined, "1"]);
});

it("an index beyond the precision of a double is passed on exactly", async () => {
  const { clock, asked } = open((_, number) => (number === 1 ? answer([], "18446744073709551615") : never()));
  await clock.advance(1);
  expect(asked()[1]).toBe("18446744073709551615");
});

it("a session without indexes polls every second and reports that once", async () => {
  const { clock, ports, reports, client, asked } = open((_, number) => answer([entry(number < 4 ? 1 : 2)]));
  await clock.advance(10_000);
  expect(ports()).toEqual([[1], [2]]);
  expect(client.calls.length).toBeGreaterThanOrEqual(10);
  expect(client.calls.length).toBeLessThanOrEqual(11);
  expect(new Set(asked())).toEqual(new Set([undefined]));
  expect(reports.map(({ code }) => code)).toEqual(["INVALID_RESPONSE"]);
  expect(reports[0]?.message).toContain("X-Consul-Index");
});

it("an agent that does not block is queried once a second", async () => {
  const { clock, client } = open(() => answer([entry(1)], 5));
  await clock.advance(60_000);
  expect(client.calls.length).toBeLessThanOrEqual(62 + CHECKS_A_MINUTE);
});

it.each([
  ["the same instances", 1000, 60 * 20 + 52 + CHECKS_A_MINUTE, () => 1],
  ["other instances", 10_000, 60 * 200 + 101, (number: number) => number],
])("an agent that does not block, with ever new indexes and %s, is queried at a limited rate", async (...given) => {
  const [, least, most, port] = given;
  const { clock, client } = open((_, number) => answer([entry(port(number))], number));
  await clock.advance(60_000);
  expect(client.calls.length).toBeGreaterThan(least);
  expect(client.calls.length).toBeLessThanOrEqual(most);
});

it("an idle session sends less than two queries a minute, besides its checks", async () => {
  const { clock, client } = open(async ({ options }) => {
    if (options.index !== undefined) await new Promise<void>((resolve) => void clock.schedule(50_000, resolve));
    return answer([entry(1)], 5);
  });
  await clock.advance(3_600_000);
  expect(client.calls.length).toBeLessThanOrEqual(2 + 60 * (1.2 + CHECKS_A_MINUTE));
});

it("a query has its wait, a sixteenth more and the time-out before the session fails", async () => {
  const { clock, failure, listings, client } = open(({ options }) =>
    options.index === undefined ? answer([], 5) : never(),
  );
  await clock.advance(50_000 + 50_000 / 16 + 3000 - 1);
  expect(client.cancelled).toHaveLength(0);
  await clock.advance(2);
  expect(failure()).toMatchObject({ code: "TIMED_OUT", retryable: true, adapter: "consul(orders)" });
  expect(listings).toHaveLength(1);
  expect(client.cancelled).toHaveLength(1);
  expect(clock.pending).toBe(0);
});

it("the client's own time-out is longer than that of the adapter", async () => {
  const { clock, client } = open((_, number) => (number === 1 ? answer([], 5) : never()));
  await clock.advance(1);
  expect(client.calls.map(({ options }) => options.timeout)).toEqual([4000, 57_125]);
});

it.each([429, 500, 502, 503])("status %i ends the session with a retryable error", async (status) => {
  const { clock, failure, ports } = open((_, number) => {
    if (number === 1) return answer([entry(1)], 5);
    throw refusal(status, "No cluster leader");
  });
  await clock.advance(60_000);
  expect(failure()).toMatchObject({ code: "UNAVAILABLE", retryable: true });
  expect(failure().message).toContain("No cluster leader");
  expect(ports()).toEqual([[1]]);
});

it.each([
  ["an object", {}],
  ["a string", "<html>"],
  ["nothing", undefined],
  ["null", null],
])("an answer that is %s fails the session", async (_, body) => {
  const { clock, failure, listings } = open(() => answer(body, 5));
  await clock.advance(1);
  expect(failure()).toMatchObject({ code: "INVALID_RESPONSE", retryable: true });
  expect(listings).toEqual([]);
});

it("a listing that Consul has filtered to nothing is a failure", async () => {
  const filtered = { "x-consul-results-filtered-by-acls": "true" };
  const { clock, failure, listings } = open(() => answer([], 5, filtered));
  await clock.advance(1);
  expect(failure()).toMatchObject({ code: "FORBIDDEN" });
  expect(failure().message).toContain("service:read");
  expect(listings).toEqual([]);
});

it("a listing that Consul has filtered in part is listed, and the rest is reported once", async () => {
  const filtered = { "x-consul-results-filtered-by-acls": "true" };
  const { clock, reports, ports } = open((_, number) =>
    number < 4 ? answer([entry(number)], number, filtered) : never(),
  );
  await clock.advance(1);
  expect(ports()).toEqual([[1], [2], [3]]);
  expect(reports.map(({ code }) => code)).toEqual(["FORBIDDEN"]);
});

it("an empty listing is a failure if the default policy is deny and the token may not read the service", async () => {
  const denying = { "x-consul-default-acl-policy": "deny" };
  const { clock, client, ports, failure } = open((_, number) => answer([], number, denying));
  let isAllowed = true;
  client.mayRead = () => isAllowed;
  await clock.advance(1);
  expect(ports()).toEqual([[]]);
  isAllowed = false;
  await clock.advance(61_000);
  expect(failure()).toMatchObject({ code: "FORBIDDEN", retryable: false });
  expect(failure().message).toContain('service:read on "orders"');
  expect(failure().message).toContain("without a token");
});

it.each(["allow", "deny"])(
  "an empty listing is a failure for a token that may not read nodes, with the default policy %s",
  async (policy) => {
    // Consul does not send the header for filtered results to requests without a token.
    const headers = { "x-consul-default-acl-policy": policy };
    const { clock, client, listings, failure } = open((_, number) => answer([], number, headers));
    client.mayReadNodes = () => false;
    await clock.advance(1);
    expect(failure()).toMatchObject({ code: "FORBIDDEN", retryable: policy === "allow" });
    expect(failure().message).toContain("node:read");
    expect(listings).toEqual([]);
  },
);

it("an instance stays listed when the token loses its permission", async () => {
  const headers = { "x-consul-default-acl-policy": "deny" };
  const { clock, client, ports, failure } = open((_, number) =>
    answer(number === 2 ? [entry(1)] : [], number, headers),
  );
  let asked = 0;
  client.mayReadNodes = () => ++asked === 1;
  await clock.advance(1000);
  expect(ports()).toEqual([[], [1]]);
  expect(failure()).toMatchObject({ code: "FORBIDDEN" });
});

it("an abort cancels the pending query and leaves no timer", async () => {
  const { clock, client, abort, reading, failure } = open((_, number) => (number === 1 ? answer([], 5) : never()));
  await clock.advance(1);
  abort.abort();
  await reading;
  expect(client.cancelled).toHaveLength(1);
  expect(clock.pending).toBe(0);
  expect(failure).toThrow(); // there was none
});

it("the options determine the query", async () => {
  const { clock, client } = open(() => never(), {
    ...{ tag: ["blue", "new"], filter: "Service.Port == 1", datacenter: "dc2", partition: "p1", near: "_agent" },
    ...{ consistency: "stale", passingOnly: false, token: "t1" },
  });
  await clock.advance(1);
  const { ctx: _, timeout: __, ...options } = client.calls[0]?.options ?? {};
  expect(options).toEqual({
    ...{ service: "orders", tag: ["blue", "new"], filter: "Service.Port == 1", dc: "dc2", partition: "p1" },
    ...{ near: "_agent", stale: true, token: "t1" },
  });
});

it("a token function is called before each query", async () => {
  let rotation = 0;
  const { clock, client } = open((_, number) => (number < 3 ? answer([], number) : never()), {
    token: async () => `token-${++rotation}\n`,
  });
  await clock.advance(1);
  expect(client.calls.map(({ options }) => options.token)).toEqual(["token-1", "token-2", "token-3"]);
});

it.each([
  ["fails", () => Promise.reject(new Error("no such file")), "no such file"],
  ["returns no text", () => undefined as unknown as string, "did not return a token"],
  ["returns an invalid header value", () => "two\nlines", "did not return a token"],
])("the error of a token function that %s names the option", async (_, token, said) => {
  const { clock, failure, client } = open(() => never(), { token });
  await clock.advance(1);
  expect(failure()).toMatchObject({ code: "MISCONFIGURED", retryable: true });
  expect(failure().message).toContain(said);
  expect(failure().message).not.toContain("lines");
  expect(client.calls).toHaveLength(0);
});

it("a token function that never settles times out", async () => {
  const { clock, failure } = open(() => never(), { token: () => never() });
  await clock.advance(3001);
  expect(failure()).toMatchObject({ code: "TIMED_OUT" });
});

// Servers without a leader hold a query for `rpc_hold_timeout`, and `/v1/status/leader` is an empty string.
it.for([
  ["default", [[1]]],
  ["consistent", []],
] as const)(
  "without a leader, a first session with %s consistency lists %j, and names the cause",
  async ([consistency, listed]) => {
    const { client, clock, failure, ports } = open(({ options }) => (options.stale ? answer([entry(1)], 5) : never()), {
      consistency,
    });
    client._get = async () => ({ headers: {}, body: "" });
    await clock.advance(3_001);
    expect([ports(), failure().message]).toEqual([listed, expect.stringContaining("has no leader")]);
  },
);

it.for([1, 2, 3, 4])("a lookup names the missing leader, also if timer number %i is late", async (late) => {
  const base = new VirtualClock();
  let timers = 0;
  const clock: Clock = {
    now: () => base.now(),
    schedule: (delayMs, callback) => base.schedule(delayMs + (++timers === late ? 100 : 0), callback),
  };
  const client = new ScriptedClient(never);
  client._get = async () => ({ headers: {}, body: "" });
  await using discovery = consulDiscovery({ service: "orders", client, clock });
  const failure = await base.settle(discovery.lookup().catch((error) => error));
  expect(failure).toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("has no leader") });
});
