import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { TIMELINE_PACE, Timeline } from "../../../src/demo/output/timeline.js";

function setUp() {
  const clock = new VirtualClock();
  const printed: number[][] = [];
  const timeline = new Timeline<{ at: number }>(clock, (entries) => {
    printed.push(entries.map(({ at }) => at));
  });
  return { clock, printed, timeline };
}

describe("Timeline", () => {
  it("sorts entries that arrive out of order", async () => {
    const { clock, printed, timeline } = setUp();
    for (const at of [3, 1, 2]) timeline.add({ at });
    await clock.advance(1_000);
    expect(printed).toEqual([[1, 2, 3]]);
  });

  it("keeps the order of arrival for entries of the same time", async () => {
    const clock = new VirtualClock();
    const printed: string[] = [];
    const timeline = new Timeline<{ at: number; name: string }>(clock, (entries) => {
      printed.push(...entries.map(({ name }) => name));
    });
    for (const name of ["first", "second"]) timeline.add({ at: 1, name });
    await clock.advance(1_000);
    expect(printed).toEqual(["first", "second"]);
  });

  it("holds back recent entries, because an older one may still arrive", async () => {
    const { clock, printed, timeline } = setUp();
    const { settleMs, batchMs } = TIMELINE_PACE;
    timeline.add({ at: 0 });
    await clock.advance(settleMs + batchMs - 1);
    timeline.add({ at: clock.now() });
    await clock.advance(settleMs - 1);
    timeline.add({ at: clock.now() - settleMs });
    expect(printed).toEqual([[0]]);
    await clock.advance(1_000);
    expect(printed).toEqual([[0], [99, 138 - settleMs].toSorted((a, b) => a - b)]);
  });

  it("prints an entry within 100 ms", async () => {
    const { clock, printed, timeline } = setUp();
    timeline.add({ at: 0 });
    await clock.advance(100);
    expect(printed).toEqual([[0]]);
  });

  it("prints all remaining entries on flush and leaves no timer", () => {
    const { clock, printed, timeline } = setUp();
    timeline.add({ at: 5 });
    timeline.add({ at: 4 });
    timeline.flush();
    timeline.flush();
    expect(printed).toEqual([[4, 5]]);
    expect(clock.pending).toBe(0);
  });
});
