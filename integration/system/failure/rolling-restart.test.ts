import { expect, it } from "vitest";
import { allBut, allSeeAll, startCluster } from "./support/cluster.ts";
import { fewestUp, rivalLeaders } from "./support/history.ts";

it("a rolling restart of seven nodes always leaves six up, and never has two leaders", async ({ onTestFinished }) => {
  const members = await startCluster(7, onTestFinished);
  const all = [...members];
  for (const member of [...members]) {
    member.signal("SIGTERM");
    expect(await member.firstEvent("terminated")).toEqual({ kind: "terminated", reason: "left" });
    await member.exited;
    const others = allBut(members, member);
    const successor = await member.startAgain(others.map(({ address }) => address));
    all.push(successor);
    members.splice(0, members.length, ...others, successor);
    await allSeeAll(members);
  }

  expect(all).toHaveLength(14);
  expect(fewestUp(all)).toBe(6);
  expect(rivalLeaders(all)).toEqual([]);
});
