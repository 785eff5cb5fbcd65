import { parseEndpoint } from "@rollcall/core/adapter";
import { describe, expect, it, vi } from "vitest";
import { seededRandom } from "../../testkit/src/seeded-random.js";
import { randomOrder, spreadDelayMs } from "../src/candidate-policy.js";
import { type CandidatePolicy, JOIN_DEFAULTS, REJECTION_PACE } from "../src/index.js";
import { A, B, C, SchedulerWorld } from "./support/scheduler-world.js";

const many = (count: number) => Array.from({ length: count }, (_, n) => `10.1.${n >> 8}.${n & 255}:7337`);

describe("the options of a scheduler", () => {
  it.each<[string, unknown[], unknown, string]>([
    ["maxConcurrentJoins", [1, 1_000], 1_001, "1000, not 1001"],
    ["maxEndpoints", [1], 0, "not 0"],
    ["spreadMs", [0, 0.5], "2s", "milliseconds"],
    ["permanentCodes", [[]], "X", "an array of codes"],
    ["joiner", [], null, "join()"],
    ["joiner", [], undefined, "join()"],
    ["membership", [], {}, "memberAt()"],
    ["discovery", [undefined], "dns://orders", "defineDiscovery()"],
  ])("take as %s the values %j, and refuse %j with the words %s", (name, accepted, refused, words) => {
    for (const value of accepted) new SchedulerWorld({ [name]: value });
    expect(() => new SchedulerWorld({ [name]: refused })).toThrow(words);
  });

  it("have stable defaults, and four rejections with the usual backoff", () => {
    expect(JOIN_DEFAULTS).toMatchObject({ maxEndpoints: 10_000, spreadMs: 2_000, coalesceMs: 50 });
    expect(Object.groupBy(Object.keys(REJECTION_PACE), (code) => String(REJECTION_PACE[code]))).toEqual({
      backoff: ["NODE_LEAVING", "NODE_DOWN", "TOO_MANY_HANDSHAKES", "UNVERIFIED"],
      permanent: expect.any(Array),
    });
  });
});

describe("a policy", () => {
  it("is asked again after policyRetryMs if it leaves room unused, and gets the room that is left", async () => {
    const asked: string[] = [];
    const choose: CandidatePolicy["choose"] = (candidates, room) => {
      asked.push(`${candidates.length} for ${room} at ${world.clock.now()}`);
      return candidates.slice(0, 1);
    };
    const world: SchedulerWorld = new SchedulerWorld({ policy: { choose }, policyRetryMs: 70, maxConcurrentJoins: 4 });
    await world.start(A, B, C);
    await world.clock.advance(140);
    expect([asked, world.clock.pending]).toEqual([["3 for 4 at 0", "2 for 3 at 70", "1 for 2 at 140"], 0]);
  });

  it("is not asked without room, and is asked for each attempt of a long listing", async () => {
    const choose = vi.fn<CandidatePolicy["choose"]>((candidates) => candidates);
    const listing = many(300);
    const world = await new SchedulerWorld({ policy: { choose }, maxConcurrentJoins: 1 }).start(...listing);
    world.scheduler.tryAll();
    await world.refuse(String(listing[0]));
    expect(choose.mock.calls.map(([candidates, room]) => [candidates.length, room])).toEqual([
      [300, 1],
      [299, 1],
    ]);
  });

  it("chooses by default each order of the candidates equally often", () => {
    const policy = randomOrder(seededRandom(1));
    const candidates = ["a", "b", "c"].map((host) => ({ host, port: 1 }));
    const orders = Array.from({ length: 3_000 }, () => policy.choose(candidates, 5).map(({ host }) => host));
    const shares = Array.from(Map.groupBy(orders, String).values(), ({ length }) => length / orders.length);
    expect(shares).toEqual(Array(6).fill(expect.closeTo(1 / 6, 1.3)));
  });
});

describe("the delay that lets a new node join by itself", () => {
  it.each([
    [2, 0, 100],
    [16, 0, 400],
    [16, 0.75, 200],
    [16, 0.99, 0],
  ])("is, with %i members, the random number %d and a spreadMs of 100, %i ms", (members, number, ms) => {
    expect(spreadDelayMs(members, 100, () => number)).toBe(ms);
  });

  async function inCluster() {
    const world = new SchedulerWorld({ random: () => 0, spreadMs: 700, backoff: { delayMs: () => 10 } });
    world.membership.add("peer", B);
    world.refuseAll();
    return await world.start(A, B);
  }

  it("comes before each attempt of a member, and does not begin again with each listing", async () => {
    const world = await inCluster();
    await world.clock.advance(300);
    await world.list(A);
    await world.clock.advance(1_200);
    expect(world.joiner.triedAt(A)).toEqual([700, 1_400]);
  });

  it("ends when the node is left alone", async () => {
    const world = await inCluster();
    await world.clock.advance(300);
    world.membership.remove("peer");
    await world.clock.advance(5);
    expect(world.joiner.triedAt(A)).toEqual([300]);
  });

  it.each([
    ["me", [B], 700],
    [undefined, [B], 0],
    [undefined, [B, "10.0.0.1:7337"], 700],
    ["me", ["10.0.0.1:7337"], 0],
  ])("is, without memberCount, with the selfId %s and the listed members %j, %i ms", async (selfId, members, ms) => {
    const world = new SchedulerWorld({ random: () => 0, spreadMs: 700, selfId });
    Object.assign(world.membership, { memberCount: undefined });
    world.membership.add("peer", B);
    await world.start(A, ...members);
    await world.clock.advance(2_000);
    expect([world.joiner.triedAt(A), world.scheduler.explain().members]).toEqual([[ms], ms === 0 ? 1 : 2]);
  });
});

describe("the failed attempts of a listing", () => {
  it.each([
    [256, "refuse", 256],
    [257, "refuse", 0],
    [257, "reject", 0],
  ] as const)("of %i endpoints that %s cost %i lookups in the membership", async (count, how, lookups) => {
    const world = await new SchedulerWorld({ maxConcurrentJoins: 1 }).start(...many(count));
    const before = world.membership.lookups;
    await world[how](String(world.joiner.tried[0]), "BUSY");
    expect([world.membership.lookups - before, world.joiner.open.length]).toEqual([lookups, 1]);
  });

  it("of 500 endpoints are repeated after 100 ms, however short the backoff is", async () => {
    const world = new SchedulerWorld({ backoff: { delayMs: () => 1 } });
    world.refuseAll();
    await world.start(...many(500));
    await world.clock.advance(150);
    expect(world.joiner.triedAt("10.1.0.0:7337")).toEqual([0, 100]);
  });

  it("of 300 endpoints do not delay the retry of an explicit request", async () => {
    const world = new SchedulerWorld({ backoff: { delayMs: () => 10 }, maxConcurrentJoins: 1_000 });
    await world.start(...many(300));
    void world.scheduler.join(parseEndpoint(A)).catch(() => {});
    for (const { fail } of world.joiner.open) fail(new Error("refused"));
    await world.clock.advance(10);
    expect(world.joiner.triedAt(A)).toEqual([0, 10]);
  });
});
