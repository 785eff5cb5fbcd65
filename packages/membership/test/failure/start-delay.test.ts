import type { Clock } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { StartDelay, type StartDelayContext } from "../../src/failure/start-delay.js";

/** When probing starts, with a change each second, and with timers that are late by `lateMs`. */
async function startedAt(context: Partial<StartDelayContext>, { changes = 1, lateMs = 0 } = {}): Promise<number> {
  const world = new VirtualClock();
  const clock: Clock = { now: () => world.now(), schedule: (ms, act) => world.schedule(ms + lateMs, act) };
  const begunAt = world.now();
  let at = Infinity;
  const delay = new StartDelay({ clock, random: () => 0, ...context }, () => {
    at = world.now() - begunAt;
  });
  for (let left = changes; left > 0 && at === Infinity; left--) {
    delay.noteChange();
    await world.advance(1_000);
  }
  await world.advance(120_000);
  return at;
}

const yes = () => true;

describe("a new node begins to probe", () => {
  it("only when the formation of its cluster has stood still for five seconds", async () => {
    expect(await startedAt({ isForming: yes }, { changes: 20 })).toBe(24_000);
  });

  it("within five seconds in a cluster that is up, although nodes keep joining", async () => {
    expect(await startedAt({ isFilling: yes }, { changes: 20 })).toBe(5_000);
  });

  it.each([
    ["its cluster is forming", { isForming: yes }],
    ["it has joined among many, and has no actors", { isFilling: yes, ownsNothing: yes }],
  ])("up to a minute later on a crowded machine if %s", async (_, context) => {
    expect(await startedAt(context, { lateMs: 50 })).toBe(13 * 5_050);
  });

  it("on time on a crowded machine if it has actors", async () => {
    expect(await startedAt({ isFilling: yes, ownsNothing: () => false }, { lateMs: 50 })).toBe(5_050);
  });
});
