import { expect, it } from "vitest";
import { allBut, allSeeAll, startCluster } from "./support/cluster.ts";
import type { Member } from "./support/member.ts";

it("all members see a killed process as unreachable, then down, then removed", async ({ onTestFinished }) => {
  const members = await startCluster(5, onTestFinished);
  const victim = members[2] as Member;

  victim.signal("SIGKILL");

  const survivors = allBut(members, victim);
  await Promise.all(
    survivors.map((one) => one.hasSeen(`${victim.id} unreachable`, `${victim.id} down`, `${victim.id} removed`)),
  );
  await allSeeAll(survivors);
  const changes = ["unreachable", "down", "removed"].map((to) => `${victim.address} ${to}`);
  for (const one of survivors) expect(one.changesTo("unreachable", "down", "removed")).toEqual(changes);
});

it.for([
  ["the first, which is the leader and the contact point of all others", 0],
  ["the last", 4],
] as const)("a killed process that restarts on its port is a new member: %s", async ([, which], context) => {
  const members = await startCluster(5, context.onTestFinished);
  const victim = members[which] as Member;
  const others = allBut(members, victim);
  await victim.kill();

  const successor = await victim.startAgain(others.map(({ address }) => address));

  await allSeeAll([...others, successor]);
  for (const one of others) {
    await one.hasSeen(`${victim.id} down`, `${victim.id} removed`);
    await one.hasSeen(`${successor.id} joining`, `${successor.id} up`);
    expect(one.changesTo("down", "removed")).toEqual([`${victim.address} down`, `${victim.address} removed`]);
  }
});
