import { describe, expect, it } from "vitest";
import { A, B, C, SchedulerWorld } from "./support/scheduler-world.js";

/** All listed endpoints lead to this node, or to a member that has another address. */
async function behindAliases(leadsTo: "self" | "member", ...listing: string[]) {
  const world = new SchedulerWorld({ random: () => 0.5, spreadMs: 0 });
  if (leadsTo === "member") world.membership.add("peer", C);
  const outcome = leadsTo === "self" ? ({ kind: "self" } as const) : ({ kind: "joined", nodeId: "peer" } as const);
  world.joiner.behaviour = (_, attempt) => attempt.answer(outcome);
  return await world.start(...listing);
}

const gapsOf = (times: readonly number[]) => times.slice(1).map((at, index) => at - Number(times[index]));

describe("an endpoint that may be a virtual IP", () => {
  it("is dialled by a lone node every 3 s at most, and every 30 s after 32 times", async () => {
    const world = await behindAliases("self", A);
    await world.clock.advance(160_000);
    const gaps = gapsOf(world.joiner.triedAt(A));
    expect([gaps[0], ...gaps.slice(30)]).toEqual([250, 3_000, 3_000, 30_000, 30_000]);
  });

  it("is dialled by a member after 1 s, doubling up to a minute, and only its first success is news", async () => {
    const world = await behindAliases("member", A);
    await world.clock.advance(190_000);
    expect(gapsOf(world.joiner.triedAt(A)).map((ms) => ms / 1_000)).toEqual([1, 2, 4, 8, 16, 32, 60, 60]);
    expect(world.log.filter(({ level }) => level !== "debug")).toHaveLength(1);
  });

  it("takes turns with others of its kind, one at a time", async () => {
    const world = await behindAliases("member", A, B);
    await world.clock.advance(7_000);
    world.joiner.behaviour = () => {};
    await world.clock.advance(100_000);
    expect(world.joiner.tried.slice(2)).toEqual([A, B, A, B]);
  });

  it("starts with the shortest delay again when the node is no longer alone", async () => {
    const world = await behindAliases("self", A);
    await world.clock.advance(200_000);
    world.membership.add("peer", C);
    await world.clock.advance(1_050);
    expect(world.joiner.triedAt(A).at(-1)).toBe(201_000);
  });

  it("starts with the shortest delay again when it is listed again", async () => {
    const world = await behindAliases("member", A);
    await world.clock.advance(100_000);
    await world.list();
    await world.list(A);
    await world.clock.advance(1_000);
    expect(world.joiner.triedAt(A).slice(-2)).toEqual([100_000, 101_000]);
  });

  it.each(["self", "member"] as const)("no longer leads to %s once an attempt has failed", async (leadsTo) => {
    const world = await behindAliases(leadsTo, A);
    world.refuseAll();
    await world.clock.advance(1_000);
    expect(world.stateOf(A)).toBe("backing-off");
  });

  it("is not dialled again if the listing names the member, or the member has that address", async () => {
    const [named, moved] = [await behindAliases("member"), await behindAliases("member", A)];
    named.membership.remove("peer");
    named.joiner.behaviour = (_, attempt) => {
      named.membership.add("peer", C);
      attempt.answer({ kind: "joined", nodeId: "peer" });
    };
    named.discovery.set([{ host: "10.0.0.10", port: 7337, id: "peer" }]);
    moved.membership.add("peer", A);
    for (const world of [named, moved]) {
      await world.clock.advance(100_000);
      expect(world.joiner.tried).toEqual([A]);
    }
  });
});
