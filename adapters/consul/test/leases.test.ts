import type { VersionedValues } from "@rollcall/core/lease";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { type ConsulLeaseOptions, consulLease } from "../src/index.js";
import { type Request, RoutedClient, refusing } from "./support/routed-client.js";
import { refusal } from "./support/scripted-client.js";

const FOLDER = "rollcall/orders.leases/";
const KEY = `${FOLDER}room%2F1`;
/** Nodes of all versions have to agree on this key. */
const LAST_TOKEN = `${FOLDER}tokens/b3`;
const HIGH_TOKEN = 2 ** 52;
const NODE = "orders:rollcall-leases";

interface Entry {
  readonly Flags?: number;
  readonly LockIndex?: number;
  readonly ModifyIndex: number;
  readonly Session?: string | undefined;
  readonly Value?: string;
}

/** The keys and sessions of Consul's servers. Sessions do not expire. */
function open(more: Partial<ConsulLeaseOptions> = {}) {
  const clock = new VirtualClock(new Date("2030-01-01"));
  const keys = new Map<string, Entry>();
  const sessions = new Set<string>();
  const nodes = new Set<string | undefined>([undefined]);
  /** Runs before the next transaction that writes. */
  const hooks: ((request: Request) => unknown)[] = [];
  let index = 10;
  const applied = (present: Entry | undefined, { Verb, Key, Session, Index, Value, Flags }: Request): Entry => {
    const conflict = (What: string) => refusal(409, { Errors: [{ What }] } as never);
    if (Verb === "get" && present === undefined) throw conflict(`key "${Key}" doesn't exist`);
    if (Verb === "get") return present as Entry;
    if (Verb === "cas" && Index !== (present?.ModifyIndex ?? 0)) throw conflict(`failed to set key "${Key}"`);
    if (Verb === "lock" && present?.Session) throw conflict(`failed to lock key "${Key}"`);
    if (Verb === "unlock" && present?.Session !== Session) throw conflict(`failed to unlock key "${Key}"`);
    const LockIndex = (present?.LockIndex ?? 0) + Number(Verb === "lock");
    return { Value, Flags, LockIndex, ModifyIndex: ++index, Session: Verb === "lock" ? Session : undefined };
  };
  const transact = ({ body }: Request) => {
    const next = new Map(keys);
    const Results = body.map(({ KV }: Request) => ({
      KV: next.set(KV.Key, applied(next.get(KV.Key), KV)).get(KV.Key),
    }));
    for (const [key, entry] of next) keys.set(key, entry);
    return { Results };
  };
  const client = new RoutedClient({
    "/txn"(request) {
      if (request.body[0].KV.Verb !== "get") hooks.shift()?.(request);
      return transact(request);
    },
    "/catalog/register": ({ body }) => nodes.add(body.Node),
    "/session/create"({ body }) {
      if (!nodes.has(body.Node)) throw refusal(500, "Missing node registration");
      sessions.add(`session-${++index}`);
      return { ID: `session-${index}` };
    },
    "/session/renew/{session}": ({ params: { session } }) =>
      sessions.has(session) || Promise.reject(refusal(404, `Session id '${session}' not found`)),
    "/session/destroy/{session}": ({ params }) => sessions.delete(params.session),
  });
  const node = () => {
    const lease = consulLease({ service: "orders", client, clock, ...more });
    onTestFinished(() => clock.settle(lease[Symbol.asyncDispose]()));
    return lease;
  };
  const acquire = (owner: string, request = {}) => node().acquire("room/1", { owner, ignoresToken: true, ...request });
  const created = () => client.of("/session/create").map(({ body }) => body);
  return { acquire, client, clock, created, hooks, keys, node, sessions, transact };
}

describe("a lease", () => {
  it("belongs to one owner until it is released, and the next owner gets a higher token", async () => {
    const { acquire, clock, keys, sessions } = open();
    const held = await acquire("a");
    expect(await acquire("b")).toBeUndefined();
    await clock.advance(60_000);
    expect([held?.lost.aborted, sessions.size]).toEqual([false, 1]);
    expect(Object.fromEntries(keys)).toMatchObject({
      [KEY]: { Value: btoa("a"), Session: [...sessions][0] },
      [LAST_TOKEN]: { Flags: held?.token },
    });
    await held?.release();
    expect([keys.get(KEY)?.Session, sessions.size]).toEqual([undefined, 0]);
    expect((await acquire("b"))?.token).toBeGreaterThan(held?.token as number);
  });

  it("goes to its owner again at once, and the earlier holder loses it", async () => {
    const { acquire, clock } = open();
    const [earlier, later] = [await acquire("a"), await acquire("a")];
    expect(later?.token).toBe((earlier?.token as number) + 1);
    await clock.advance(6_000);
    expect([earlier?.lost.aborted, later?.lost.aborted]).toEqual([true, false]);
  });

  it.each([
    ["a token that another node records during the attempt", LAST_TOKEN, { Flags: HIGH_TOKEN }],
    ["the number of earlier acquisitions", FOLDER, { LockIndex: HIGH_TOKEN }],
  ])("gets a token above %s", async (_, key, fields) => {
    const { acquire, hooks, keys } = open();
    hooks.push(() => keys.set(key, { ModifyIndex: 5, ...fields }));
    expect((await acquire("a"))?.token).toBe(HIGH_TOKEN + 1);
  });

  it("is refused if another owner locks the key first, and leaves no session", async () => {
    const { acquire, clock, hooks, keys, sessions } = open();
    hooks.push(() => keys.set(KEY, { ModifyIndex: 5, Session: "another" }));
    expect(await acquire("a")).toBeUndefined();
    await clock.advance(0);
    expect(sessions.size).toBe(0);
  });

  it.each(["keys", "sessions"] as const)(
    "is lost at the next renewal if the servers have lost their %s",
    async (part) => {
      const consul = open();
      const held = await consul.acquire("a");
      consul[part].clear();
      await consul.clock.advance(6_000);
      expect(held?.lost.aborted).toBe(true);
    },
  );

  it("checks its permissions without leaving a key or a session", async () => {
    const { client, keys, node, sessions } = open({ prefix: "eu" });
    await node().check?.();
    expect([keys.size, sessions.size]).toEqual([0, 0]);
    client.routes["/session/create"] = refusing(403, "Permission denied");
    await expect(node().check?.()).rejects.toThrow('session_prefix "" { policy = "write" }');
    client.routes["/txn"] = refusing(403, "Permission denied");
    await expect(node().check?.()).rejects.toThrow('key_prefix "eu/orders.leases/" { policy = "write" }');
  });

  it("names its partition and the namespace of its client in each operation of a consistent transaction", async () => {
    const { client, node } = open({ partition: "eu" });
    Object.assign(client, { _opts: { headers: { other: "no", "X-Consul-Namespace": "shop" } } });
    await node().values?.read("list");
    expect(client.of("/txn").map(({ body, query }) => ({ body, query }))).toEqual([
      {
        body: [{ KV: { Verb: "get", Key: `${FOLDER}list`, Namespace: "shop", Partition: "eu" } }],
        query: { consistent: 1, partition: "eu" },
      },
    ]);
  });
});

describe("the session of a lease", () => {
  it.each([
    [10_000, {}, "10000ms", "10000ms"],
    [60_000, {}, "30000ms", "60000ms"],
    [15_000, { isAdvisory: true }, "10000ms", "0s"],
  ])(
    "with ttlMs %i and %j has the TTL %s and the lock delay %s, on a node of its own",
    async (ttlMs, request, TTL, LockDelay) => {
      const { acquire, client, created } = open({ ttlMs });
      await acquire("a", request);
      expect(created()).toEqual(Array(2).fill({ Name: "orders.leases", Node: NODE, NodeChecks: [], TTL, LockDelay }));
      expect(client.of("/catalog/register").map(({ body }) => body)).toEqual([{ Node: NODE, SkipNodeUpdate: true }]);
    },
  );

  it("belongs to the agent, with a lock delay, for ten minutes after the token could not register a node", async () => {
    const { client, clock, created, node } = open();
    client.routes["/catalog/register"] = refusing(403, "Permission denied");
    const lease = node();
    for (const afterMs of [0, 599_999, 1]) {
      await clock.advance(afterMs);
      await (await lease.acquire("a", { owner: "a", isAdvisory: true, ignoresToken: true }))?.release();
    }
    const [own, agent] = [
      [NODE, "0s"],
      [undefined, "15000ms"],
    ];
    expect(created().map(({ Node, LockDelay }) => [Node, LockDelay])).toEqual([own, agent, agent, own, agent]);
  });
});

describe("a value", () => {
  const LIST = `${FOLDER}list`;

  it("is replaced only by a writer that knows its present version", async () => {
    const values = open().node().values as VersionedValues;
    expect(await values.read("list")).toBeUndefined();
    const first = await values.replace("list", "one", { version: undefined });
    const second = await values.replace("list", "zwölf", { version: first });
    for (const version of [undefined, first]) expect(await values.replace("list", "no", { version })).toBeUndefined();
    expect(await values.read("list")).toEqual({ value: "zwölf", version: second });
  });

  it("counts as written if a proxy has repeated the write, and not if another writer was faster", async () => {
    const { hooks, keys, node, transact } = open();
    const values = node().values as VersionedValues;
    hooks.push(transact, () => keys.set(LIST, { ModifyIndex: 5, Flags: 7 }));
    const version = await values.replace("list", "one", { version: undefined });
    expect(await values.read("list")).toEqual({ value: "one", version });
    expect(await values.replace("list", "two", { version })).toBeUndefined();
    expect(await values.read("list")).toEqual({ value: "", version: "7" });
  });

  it("is not taken for missing if the token may not read it", async () => {
    const { client, node } = open();
    client.routes["/txn"] = () => ({ Results: null });
    const message = expect.stringContaining(`key_prefix "${FOLDER}"`);
    await expect(node().values?.read("list")).rejects.toMatchObject({
      code: "FORBIDDEN",
      adapter: "consul(orders)",
      message,
    });
  });
});
