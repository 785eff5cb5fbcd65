import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { patientClock } from "../../src/failure/patient-clock.js";

/** After how long a timer of two seconds rings. */
async function rangAfter(overloadMs: number, cancelMs = 60_000): Promise<number | undefined> {
  const clock = new VirtualClock();
  const begunAt = clock.now();
  let afterMs: number | undefined;
  const timer = patientClock(clock, () => clock.now() < begunAt + overloadMs).schedule(2_000, () => {
    afterMs = clock.now() - begunAt;
  });
  clock.schedule(cancelMs, () => timer.cancel());
  await clock.advance(60_000);
  return afterMs;
}

describe("the timeout of a connection", () => {
  it.each([
    [2_000, 0],
    [4_000, 3_000],
    [10_000, Infinity],
  ])("ends after %d ms if the node is overloaded for %d ms", async (afterMs, overloadMs) => {
    expect(await rangAfter(overloadMs)).toBe(afterMs);
  });

  it("can be cancelled after it has started again", async () => {
    expect(await rangAfter(Infinity, 5_000)).toBeUndefined();
  });
});
