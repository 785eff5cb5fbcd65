import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import type { DemoEvent } from "../../../src/demo/output/demo-event.js";
import { NodeView } from "../../../src/demo/scenario/node-view.js";
import { type Step, StepRunner } from "../../../src/demo/scenario/step-runner.js";

/** A step runner whose processes the test controls. */
class Fixture {
  readonly clock = new VirtualClock();
  readonly events: DemoEvent[] = [];
  readonly eventTimes: number[] = [];
  /** Added to the clock's time, as if the process had been busy. */
  busyMs = 0;
  readonly missing: string[] = [];
  readonly unexpectedlyEnded: NodeView[] = [];
  readonly runner = new StepRunner({
    processes: {
      unexpectedlyEnded: this.unexpectedlyEnded,
      stderr: () => "",
      until: (condition, withinMs, signal) => this.#until(condition, withinMs, signal),
    },
    clock: {
      now: () => this.clock.now() + this.busyMs,
      schedule: (delayMs, callback) => this.clock.schedule(delayMs, callback),
    },
    steps: 2,
    stepTimeoutMs: 1_000,
    emit: (event, at = this.clock.now() + this.busyMs) => {
      this.events.push(event);
      this.eventTimes.push(at);
    },
  });
  #look = () => {};

  /** A step that lasts until `missing` is empty. */
  step(act?: () => void): Step {
    return {
      title: () => "the step",
      ...(act ? { act } : {}),
      goals: [
        { text: () => "the first goal", missing: () => [] },
        { text: () => "the second goal", missing: () => this.missing },
      ],
    };
  }

  report(change: () => void): void {
    change();
    this.#look();
  }

  #until(condition: () => boolean, withinMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      this.#look = () => {
        if (condition()) resolve();
      };
      this.clock.schedule(withinMs, resolve);
      signal?.addEventListener("abort", () => resolve());
      this.#look();
    });
  }
}

describe("a step of the demo", () => {
  it("is done when all goals are reached, and reports each goal once", async () => {
    const fixture = new Fixture();
    fixture.missing.push("the second goal");
    const running = fixture.runner.run(fixture.step());
    await fixture.clock.advance(300);
    fixture.report(() => {});
    fixture.report(() => fixture.missing.pop());
    expect(await running).toBe(true);
    expect(fixture.runner.done).toBe(1);
    expect(fixture.events).toEqual([
      { event: "step", step: 1, of: 2, title: "the step" },
      { event: "goal", step: 1, goal: "the first goal" },
      { event: "goal", step: 1, goal: "the second goal" },
      { event: "step-done", step: 1, tookMs: 300 },
    ]);
  });

  it("calls its action before it checks its goals", async () => {
    const fixture = new Fixture();
    fixture.missing.push("the action");
    expect(await fixture.runner.run(fixture.step(() => fixture.missing.pop()))).toBe(true);
  });

  it("reports its title with the time before its action, so that the title comes first", async () => {
    const fixture = new Fixture();
    await fixture.clock.advance(5);
    const slowly = () => {
      fixture.busyMs = 20;
    };
    await fixture.runner.run(fixture.step(slowly));
    expect(fixture.events[0]?.event).toBe("step");
    expect(fixture.eventTimes.slice(0, 2)).toEqual([5, 25]);
  });

  it("fails after its time limit and reports what is missing", async () => {
    const fixture = new Fixture();
    fixture.missing.push("A does not see B");
    const running = fixture.runner.run(fixture.step());
    await fixture.clock.advance(999);
    expect(fixture.events.at(-1)?.event).toBe("goal");
    expect(await fixture.clock.settle(running)).toBe(false);
    expect(fixture.runner.done).toBe(0);
    expect(fixture.events.at(-1)).toEqual({
      event: "step-failed",
      step: 1,
      title: "the step",
      afterMs: 1_000,
      missing: ["A does not see B"],
    });
  });

  it("continues if a goal that was reached no longer holds", async () => {
    const fixture = new Fixture();
    const other: string[] = ["the other goal"];
    const step: Step = {
      title: () => "both goals",
      goals: [
        { text: () => "one", missing: () => fixture.missing },
        { text: () => "other", missing: () => other },
      ],
    };
    const running = fixture.runner.run(step);
    fixture.report(() => fixture.missing.push("the first goal again"));
    fixture.report(() => other.pop());
    expect(await fixture.clock.settle(running)).toBe(false);
    expect(fixture.events.at(-1)).toMatchObject({ event: "step-failed", missing: ["the first goal again"] });
  });

  it("fails at once and says why if a process ends unexpectedly", async () => {
    const fixture = new Fixture();
    fixture.missing.push("A does not see B");
    const running = fixture.runner.run(fixture.step());
    const lost = new NodeView("B", 77);
    lost.exited({ code: null, signal: "SIGKILL" });
    fixture.report(() => fixture.unexpectedlyEnded.push(lost));
    expect(await running).toBe(false);
    expect(fixture.events.at(-1)).toMatchObject({
      afterMs: 0,
      missing: ["B has ended: SIGKILL ended process 77", "A does not see B"],
    });
  });

  it("ignores processes that ended before the step", async () => {
    const fixture = new Fixture();
    fixture.unexpectedlyEnded.push(new NodeView("B", 77));
    expect(await fixture.runner.run(fixture.step())).toBe(true);
  });

  it("reports no failure when it is interrupted", async () => {
    const fixture = new Fixture();
    fixture.missing.push("a goal");
    const interruption = new AbortController();
    const running = fixture.runner.run(fixture.step(), interruption.signal);
    interruption.abort();
    expect(await running).toBe(false);
    expect(fixture.events.map(({ event }) => event)).toEqual(["step", "goal"]);
  });
});
