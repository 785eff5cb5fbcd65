import { describe, expect, it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { allBut, allSeeAll, gone, startCluster } from "./support/cluster.ts";
import { Member } from "./support/member.ts";
import type { Setup } from "./support/setup.ts";

async function startFixture(onTestFinished: Cleanup, setup: Partial<Setup> = {}) {
  const members = await startCluster(3, onTestFinished, setup);
  const paused = members[1] as Member;
  return { members, paused, others: allBut(members, paused) };
}

describe.concurrent("a process", () => {
  it("that pauses for a short time is unreachable, then reachable again, and none goes down", async (context) => {
    const downing = ["noDowning"] as const;
    const { members, paused, others } = await startFixture(context.onTestFinished, { downing });

    paused.signal("SIGSTOP");
    await Promise.all(others.map((one) => one.hasSeen(`${paused.id} unreachable`)));
    paused.signal("SIGCONT");

    await Promise.all(others.map((one) => one.hasSeen(`${paused.id} unreachable`, `${paused.id} reachable`)));
    await allSeeAll(members);
    expect(gone(members)).toEqual([]);
  });

  it.for([
    ["shut down", "shutdown"],
    ["call a function of the user's", "report"],
  ] as const)(
    "that pauses for a long time is downed, and then runs its configured reaction: %s",
    async ([, onDown], context) => {
      const setup = { onDown, onDownDelayMs: 200 };
      const { paused, others } = await startFixture(context.onTestFinished, setup);

      paused.signal("SIGSTOP");
      await Promise.all(
        others.map((one) => one.hasSeen(`${paused.id} unreachable`, `${paused.id} down`, `${paused.id} removed`)),
      );
      paused.signal("SIGCONT");

      expect(await paused.firstEvent("terminated")).toEqual({ kind: "terminated", reason: "downed" });
      await paused.exited;
      expect(paused.events("on-down")).toHaveLength(onDown === "report" ? 1 : 0);
      await allSeeAll(others);
      expect(gone(others)).toEqual([`${paused.address} down`, `${paused.address} removed`]);
    },
  );

  it("whose event loop is blocked for two seconds is not downed, and downs no other member", async (context) => {
    const { members, paused } = await startFixture(context.onTestFinished, { stallMs: 2_000 });

    paused.signal("SIGUSR2");

    await paused.firstEvent("stalled");
    await allSeeAll(members);
    // A new node only becomes up if the leader and all others agree on the members.
    const newNode = await startNewNode(members, context.onTestFinished);
    await allSeeAll([...members, newNode]);
    expect(gone(members)).toEqual([]);
  });
});

function startNewNode(members: readonly Member[], onTestFinished: Cleanup): Promise<Member> {
  return Member.start({ port: 0, contacts: members.map(({ address }) => address) }, { onEnd: onTestFinished });
}
