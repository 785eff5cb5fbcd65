import type { Listing } from "@rollcall/core";
import { removedFrom } from "@rollcall/core/internal";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { type EtcdDiscoveryOptions, etcdDiscovery } from "../src/index.js";
import { MemoryEtcd, type Stream, watchResponse } from "./support/memory-etcd.js";

const FOLDER = "rollcall/orders/";
const SELF = { host: "10.0.0.7", port: 7337, id: "node-1" };
const KEY = `${FOLDER}node-1`;
const NO_LEADER = new Error("14 UNAVAILABLE: etcdserver: no leader");
/** Asks also for listings that differ only in their removals, as the balancer does. */
const WITH_REMOVALS: object = { followsRemovals: true };
const never = () => new Promise(() => {});
const naming = (part: string) => expect.stringContaining(part);

function open(more: Partial<EtcdDiscoveryOptions> = {}, etcd = new MemoryEtcd(), clock = new VirtualClock()) {
  const discovery = etcdDiscovery({
    service: "orders",
    client: etcd.client("a", "b"),
    clock,
    random: () => 0.99,
    ...more,
  });
  onTestFinished(() => clock.settle(discovery[Symbol.asyncDispose]()));
  const problems: Error[] = [];
  return {
    clock,
    discovery,
    etcd,
    problems,
    announce: () => clock.settle(discovery.announce(SELF, { report: (problem) => void problems.push(problem) })),
    async subscribe() {
      const session: { listing: Listing; error?: unknown; stream: Stream } = {
        listing: [],
        stream: undefined as never,
      };
      (async () => {
        for await (const listing of discovery.subscribe(WITH_REMOVALS)) session.listing = listing;
      })().catch((error) => (session.error = error));
      await clock.advance(0);
      return Object.assign(session, { stream: etcd.watches.at(-1)?.stream });
    },
  };
}

describe("a lookup with the client of the application", () => {
  it("lists the keys of its own service, with a read that demands a leader", async () => {
    const { discovery, etcd } = open();
    etcd.put(`${FOLDER}1`, "10.0.0.1:1");
    etcd.put("rollcall/orders-eu/2", "10.0.0.2:2");
    expect(await discovery.lookup()).toEqual([{ host: "10.0.0.1", port: 1 }]);
    const request = { key: Buffer.from(FOLDER), range_end: Buffer.from("rollcall/orders0") };
    expect(etcd.received).toEqual([{ method: "range", host: "a", request, demandsLeader: true }]);
  });

  it.each([
    [0.99, ["a", "b"]],
    [0, ["b", "a"]],
  ])("tries the members in the order that random gives (%d), and names each that is silent", async (chance, hosts) => {
    const { clock, discovery, etcd } = open({ random: () => chance, timeoutMs: 20_000 });
    etcd.before = never;
    const message = expect.stringMatching(hosts.map((host) => `\\(${host}\\): no response within 20000 ms`).join(".*"));
    await expect(clock.settle(discovery.lookup())).rejects.toMatchObject({ code: "TIMED_OUT", message });
    expect([clock.now(), clock.pending]).toEqual([40_000, 0]);
  });

  it("waits for an election at the same member", async () => {
    const { discovery, etcd } = open();
    etcd.before = ({ demandsLeader }) => demandsLeader && Promise.reject(NO_LEADER);
    expect(await discovery.lookup()).toEqual([]);
    expect(etcd.received).toMatchObject([true, false].map((demandsLeader) => ({ host: "a", demandsLeader })));
  });

  it.each([
    ["7 PERMISSION_DENIED: no", { code: "FORBIDDEN", message: naming("Its user needs the permission read for") }],
    ["16 UNAUTHENTICATED: no", { code: "UNAUTHENTICATED", message: naming("Correct auth in its options") }],
    ["4 DEADLINE_EXCEEDED: too late", { code: "TIMED_OUT", message: naming("application: too late") }],
    ["the circuit is open", { code: "UNAVAILABLE", retryable: true, message: naming("says: the circuit is open.") }],
    [
      "This client was already closed.",
      { code: "UNAVAILABLE", retryable: false, message: expect.stringMatching(/closed\.$/) },
    ],
  ])("describes the client's error %j", async (message, expected) => {
    const etcd = new MemoryEtcd();
    etcd.before = () => Promise.reject(new Error(message));
    await expect(open({ client: etcd.client() }).discovery.lookup()).rejects.toMatchObject(expected);
    expect(etcd.received).toHaveLength(1);
  });
});

describe("a subscription with the client of the application", () => {
  it("follows puts and deletions from the revision after its read, and closes its stream at the end", async () => {
    const { clock, discovery, etcd, subscribe } = open();
    etcd.put(`${FOLDER}1`, "10.0.0.1:1");
    const session = await subscribe();
    expect(etcd.watches).toMatchObject([{ request: { start_revision: etcd.revision + 1 } }]);
    expect(etcd.of("watch")).toMatchObject([{ host: "a", demandsLeader: true }]);
    etcd.put(`${FOLDER}2`, "10.0.0.2:2");
    etcd.delete(`${FOLDER}1`);
    await clock.advance(120_000);
    expect([session.listing, session.error]).toEqual([[{ host: "10.0.0.2", port: 2 }], undefined]);
    await clock.settle(discovery[Symbol.asyncDispose]());
    expect([[...session.stream.closedBy], clock.pending]).toEqual([["end", "cancel"], 0]);
  });

  it("tells a withdrawal from an expiry, and forgets the withdrawal when the instance returns", async () => {
    const { announce, clock, etcd, subscribe } = open();
    const announcement = await announce();
    etcd.put(`${FOLDER}2`, "10.0.0.2:2");
    const session = await subscribe();
    await announcement[Symbol.asyncDispose]();
    etcd.delete(`${FOLDER}2`);
    await clock.advance(0);
    expect([session.listing, removedFrom(session.listing).gone]).toEqual([[], [SELF]]);
    etcd.put(KEY, JSON.stringify(SELF));
    etcd.delete(KEY);
    await clock.advance(0);
    expect(removedFrom(session.listing).gone).toEqual([]);
  });

  const canceled = (fields: object) => ["data", watchResponse({ canceled: true, ...fields })] as const;
  it.each<[readonly [string, unknown?], RegExp]>([
    [["end"], /ended the stream/],
    [["error", NO_LEADER], /no leader.*quorum/],
    [canceled({ compact_revision: "9" }), /before revision 9 .*reads the whole listing again/],
    [canceled({ cancel_reason: "rpc error: code = Unknown desc = too slow" }), /cancelled the watch: too slow/],
    [canceled({}), /no reason/],
  ])("ends after the event %j of its stream", async ([event, value], message) => {
    const { clock, subscribe } = open();
    const session = await subscribe();
    session.stream.emit(event, value);
    await clock.advance(0);
    expect(session.error).toMatchObject({ code: "UNAVAILABLE", message: expect.stringMatching(message) });
    expect([[...session.stream.closedBy], clock.pending]).toEqual([["end", "cancel"], 0]);
  });

  it("requests no watch on a stream that opens after its end", async () => {
    const { clock, discovery, etcd, subscribe } = open();
    const opened = Promise.withResolvers<void>();
    etcd.before = ({ method }) => method === "watch" && opened.promise;
    await subscribe();
    await clock.settle(discovery[Symbol.asyncDispose]());
    opened.resolve();
    await clock.advance(0);
    expect(etcd.watches).toEqual([]);
  });

  it.each([
    [{ keepAliveMs: 3_000 }, 5_000],
    [{ progressMs: 4_000 }, 6_000],
  ])("with %j notices a silent member after %i ms, although it cannot send pings", async (options, afterMs) => {
    const { clock, etcd, subscribe } = open(options);
    const session = await subscribe();
    etcd.before = never;
    await clock.until(() => session.error !== undefined);
    expect([session.error, clock.now(), clock.pending]).toMatchObject([{ code: "TIMED_OUT" }, afterMs, 0]);
  });

  it.each<[string, (etcd: MemoryEtcd) => void]>([
    ["a new value", (etcd) => etcd.put(`${FOLDER}1`, "10.0.0.3:3")],
    ["the deletion of an older key", (etcd) => etcd.delete(`${FOLDER}1`)],
  ])("ends five timeouts after the check that finds that its watch has lost %s", async (_, change) => {
    const { clock, etcd, subscribe } = open({ keepAliveMs: 3_000 });
    for (const id of [1, 2]) etcd.put(FOLDER + id, `10.0.0.${id}:1`);
    const session = await subscribe();
    await clock.advance(30_000);
    etcd.dropsEvents = true;
    change(etcd);
    await clock.until(() => session.error !== undefined);
    expect([session.error, clock.now(), clock.pending]).toMatchObject([{ code: "TIMED_OUT" }, 43_000, 0]);
  });

  it("begins with a stale listing if the members have no leader", async () => {
    const { clock, etcd, subscribe } = open();
    etcd.put(`${FOLDER}1`, "10.0.0.1:1");
    etcd.before = ({ demandsLeader, request }) => (demandsLeader || !request.serializable) && Promise.reject(NO_LEADER);
    const session = await subscribe();
    await clock.until(() => session.error !== undefined);
    expect(session).toMatchObject({ listing: [{ port: 1 }], error: { message: naming("no leader") } });
  });
});

describe("an announcement with the client of the application", () => {
  it("writes its key once, renews its lease, watches only that key, and leaves nothing behind", async () => {
    const { announce, clock, etcd, problems } = open({ ttlMs: 6_000, random: () => 0 });
    const announcement = await announce();
    await clock.advance(6_000);
    expect([etcd.values, [...etcd.leases.values()]]).toEqual([{ [KEY]: JSON.stringify(SELF) }, [6]]);
    expect(etcd.watches.map(({ request }) => request)).toEqual([{ key: Buffer.from(KEY), start_revision: 3 }]);
    expect(etcd.of("keepAlive")).toMatchObject(Array(3).fill({ demandsLeader: true }));
    expect(etcd.of("put")).toHaveLength(1);
    await announcement[Symbol.asyncDispose]();
    expect([etcd.values, etcd.leases.size, problems, clock.pending]).toEqual([{}, 0, [], 0]);
    expect(etcd.of("revoke")).toHaveLength(1);
  });

  it("changes its readiness on the same lease, and gives Go's resolver its address only while it is ready", async () => {
    const { announce, clock, etcd, problems } = open({ grpcNaming: true });
    const announcement = await announce();
    expect(JSON.parse(etcd.values[KEY] ?? "")).toEqual({ ...SELF, Addr: "10.0.0.7:7337", Metadata: null });
    await announcement.setReady?.(false);
    await clock.advance(20_000);
    expect(JSON.parse(etcd.values[KEY] ?? "")).toEqual({ ...SELF, metadata: { ready: "false" }, Metadata: null });
    expect([etcd.of("grant").length, etcd.of("put").length, problems]).toEqual([1, 2, []]);
  });

  it("takes a new lease if a renewal finds that the lease has expired", async () => {
    const { announce, clock, etcd } = open();
    await announce();
    etcd.dropsEvents = true;
    for (const lease of [...etcd.leases.keys()]) etcd.revoke(lease);
    await clock.advance(6_000);
    expect([Object.keys(etcd.values), etcd.of("grant").length]).toEqual([[KEY], 2]);
  });

  it("moves to another member after a failure", async () => {
    const { announce, clock, etcd, problems } = open();
    await announce();
    etcd.watches[0]?.stream.emit("error", NO_LEADER);
    await clock.advance(2_000);
    expect(etcd.of("put").map(({ host }) => host)).toEqual(["a", "b"]);
    expect(problems).toMatchObject([{ message: naming("(a) says: etcdserver: no leader") }]);
  });

  it.each([
    ["lower", "1"],
    ["higher", String(2 ** 48)],
  ])(
    "leaves its key to a replacement with a %s lease id, and takes it back when that one has gone",
    async (_, lease) => {
      const { announce, clock, etcd } = open();
      await announce();
      etcd.leases.set(lease, 15);
      etcd.put(KEY, "10.0.0.8:1", lease);
      etcd.watches[0]?.stream.emit("end");
      await clock.advance(30_000);
      expect([etcd.values, etcd.watches.length]).toEqual([{ [KEY]: "10.0.0.8:1" }, 1]);
      etcd.revoke(lease);
      await clock.advance(6_000);
      expect(etcd.values).toEqual({ [KEY]: JSON.stringify(SELF) });
    },
  );

  it("replaces the key of a predecessor at its start", async () => {
    const { announce, etcd } = open();
    etcd.leases.set("1", 15);
    etcd.put(KEY, "10.0.0.8:1", "1");
    await announce();
    expect(etcd.values).toEqual({ [KEY]: JSON.stringify(SELF) });
  });

  it("keeps its key without a write while the database is full, but cannot change it", async () => {
    const { announce, clock, etcd, problems } = open();
    etcd.put(`${FOLDER}another`, "10.0.0.8:1");
    const announcement = await announce();
    const full = new Error("8 RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
    etcd.before = ({ method }) => method === "put" && Promise.reject(full);
    etcd.watches[0]?.stream.emit("end");
    await clock.advance(30_000);
    expect([problems.length, etcd.of("put").length, etcd.watches.length]).toEqual([1, 2, 2]);
    await expect(announcement.setReady?.(false)).rejects.toThrow("space exceeded");
  });
});

describe("the namespace of a client", () => {
  const inNamespace = (etcd: MemoryEtcd, prefix: unknown) => Object.assign(etcd.client(), { prefix });

  it.each([
    [true, `shop/${KEY}`],
    [false, KEY],
  ])("with useNamespace: %s gives the key %s", async (useNamespace, key) => {
    const etcd = new MemoryEtcd();
    await open({ client: inNamespace(etcd, Buffer.from("shop/")), useNamespace }).announce();
    expect(Object.keys(etcd.values)).toEqual([key]);
  });

  it.each([
    ["needs a choice", Buffer.from("shop/"), {}, /useNamespace must be set.*useNamespace: false.*useNamespace: true/],
    ["has to be UTF-8", Buffer.of(0xff), { useNamespace: true }, /client must be .*UTF-8/],
    ["has to be known", undefined, { useNamespace: true }, /client must be .*UTF-8/],
  ])("%s", (_, prefix, options, message) => {
    expect(() => open({ client: inNamespace(new MemoryEtcd(), prefix), ...options })).toThrow(message);
  });
});
