import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { TurnScheduler, type Work } from "../src/runtime/turn-scheduler.js";
import { BusyClock } from "./support/busy-clock.js";

/** Work that calls `step` `count` times, each time with the number of previous calls. */
function times(count: number, step: (done: number) => void): Work {
  let done = 0;
  return {
    work: (steps) => {
      for (let left = steps; left > 0; left--) {
        if (done === count) return left;
        step(++done);
      }
      return 0;
    },
  };
}

function setUp() {
  const time = new VirtualClock();
  const clock = new BusyClock(time);
  return { clock, turns: new TurnScheduler(clock), until: (condition: () => boolean) => time.until(condition) };
}

/** The longest expected turn of the event loop with steps of a millisecond, in milliseconds. */
const TURN_MS = 20;

describe("a turn scheduler", () => {
  it("long work continues in later turns, whether it is one item or many", async () => {
    for (const works of [1, 200]) {
      const { clock, turns, until } = setUp();
      let done = 0;
      const step = () => {
        clock.work(1);
        done++;
      };
      for (let work = 0; work < works; work++) turns.act(times(1_000 / works, step));
      expect(done).toBeLessThan(TURN_MS);
      await until(() => done === 1_000);
      expect(clock.longestTurnMs).toBeLessThanOrEqual(TURN_MS);
    }
  });

  it("a single loop that awaits each step continues in later turns", async () => {
    const { clock, turns, until } = setUp();
    let done = 0;
    void (async () => {
      for (; done < 1_000; done++) {
        await turns.step();
        clock.work(1);
      }
    })();
    await until(() => done === 1_000);
    expect(clock.longestTurnMs).toBeLessThanOrEqual(TURN_MS);
  });

  it("the reactions of promises that steps settle count towards the time of a turn", async () => {
    const { clock, turns, until } = setUp();
    let done = 0;
    const answer = async () => {
      await undefined;
      clock.work(1);
      done++;
    };
    turns.take(times(1_000, () => void answer()));
    await until(() => done === 1_000);
    expect(clock.longestTurnMs).toBeLessThanOrEqual(TURN_MS);
  });

  it("work gets a share of the time if other code blocks each turn", async () => {
    const { clock, turns, until } = setUp();
    let [done, blocks] = [0, 0];
    const block = () => {
      clock.work(500);
      blocks++;
      if (done < 500) clock.schedule(1, block);
    };
    clock.schedule(0, block);
    turns.act(
      times(500, (count) => {
        clock.work(1);
        done = count;
      }),
    );
    await until(() => done === 500);
    expect(blocks).toBeLessThan(6);
  });

  it("short work needs no further turn", async () => {
    const { clock, turns } = setUp();
    let done = 0;
    turns.take(times(1_000, () => done++));
    // Only promises run here, no timers.
    for (let reaction = 0; reaction < 1_000; reaction++) await undefined;
    expect([done, clock.now()]).toEqual([1_000, 0]);
  });

  it.each([3, 20])("input does not pile up behind an actor whose calls compute for %d ms", async (callMs) => {
    const { clock, turns, until } = setUp();
    let read = 0;
    let handled = 0;
    const actor: Work = {
      work: (steps) => {
        let left = steps;
        for (; left > 0 && handled < read; left--, handled++) clock.work(callMs);
        return handled < read ? 0 : Math.max(1, left);
      },
    };
    let handledMeanwhile = 0;
    // Slow input first, so that its pace is low.
    turns.take(times(3, () => clock.work(callMs)));
    turns.take(
      times(500, () => {
        handledMeanwhile = handled;
        if (read++ === handled) turns.act(actor);
      }),
    );
    await until(() => read === 500);
    expect(handledMeanwhile).toBeLessThan(30);
  });

  it("slow input gets as much time as actors whose calls each fill a turn", async () => {
    const { clock, turns, until } = setUp();
    let [handled, read] = [0, 0];
    turns.act(
      times(100, (done) => {
        clock.work(50);
        handled = done;
      }),
    );
    turns.take(
      times(500, (done) => {
        clock.work(1);
        read = done;
      }),
    );
    await until(() => read === 500);
    expect(handled).toBeGreaterThan(8);
    expect(handled).toBeLessThan(14);
  });

  // Since https://github.com/libuv/libuv/pull/3696, a server accepts one connection in each turn.
  it.each([
    { requestMs: 0, least: 30, most: 50 },
    { requestMs: 50, least: 1, most: 3 },
  ])("a server whose requests take $requestMs ms gets $least to $most turns for each slow call", async (server) => {
    const { clock, turns, until } = setUp();
    let [handled, accepted] = [0, 0];
    const schedule = clock.schedule.bind(clock);
    clock.schedule = (delayMs, callback) =>
      schedule(delayMs, () => {
        accepted++;
        clock.work(server.requestMs);
        callback();
      });
    turns.act(
      times(50, (done) => {
        clock.work(50);
        if (done === 10) accepted = 0;
        handled = done;
      }),
    );
    await until(() => handled === 50);
    expect(accepted / 40).toBeGreaterThanOrEqual(server.least);
    expect(accepted / 40).toBeLessThanOrEqual(server.most);
  });

  it("many actors with one call each do not run in one turn", async () => {
    const { clock, turns, until } = setUp();
    let handled = 0;
    const work = (steps: number) => {
      clock.work(1);
      handled++;
      return Math.max(1, steps - 1);
    };
    turns.each([0], () => {
      for (let actor = 0; actor < 200; actor++) turns.act({ work });
    });
    await until(() => handled === 200);
    expect(clock.longestTurnMs).toBeLessThanOrEqual(TURN_MS);
  });

  it("quick steps between slow ones do not lead to a batch of slow steps", async () => {
    const { clock, turns, until } = setUp();
    let handled = 0;
    turns.act(
      times(150, (done) => {
        if (done < 10 || done > 100) clock.work(50);
        handled = done;
      }),
    );
    await until(() => handled === 150);
    expect(clock.longestTurnMs).toBeLessThanOrEqual(100);
  });

  it("input is processed while an actor has much to do", async () => {
    const { clock, turns, until } = setUp();
    let handled = 0;
    let read = 0;
    turns.act(
      times(2_000, () => {
        clock.work(1);
        handled++;
      }),
    );
    turns.take(
      times(2_000, () => {
        clock.work(0.003);
        read++;
      }),
    );
    await until(() => read === 2_000);
    expect(handled).toBeLessThan(200);
    await until(() => handled === 2_000);
  });

  it("actors alternate, so that one with little to do does not wait for the others", async () => {
    const { clock, turns, until } = setUp();
    const order: string[] = [];
    for (const [name, calls] of Object.entries({ busy: 500, other: 1 })) {
      turns.act(
        times(calls, () => {
          clock.work(1);
          order.push(name);
        }),
      );
    }
    await until(() => order.length === 501);
    expect(order.indexOf("other")).toBeLessThan(20);
  });

  it("hasTime returns false when the time for undivided work is over", async () => {
    const { clock, turns, until } = setUp();
    let read = 0;
    const loop = async () => {
      for (; read < 500; read++) {
        if (!turns.hasTime()) await turns.next();
        clock.work(1);
      }
    };
    await Promise.all([loop(), until(() => read === 500)]);
    expect(clock.longestTurnMs).toBeLessThanOrEqual(TURN_MS);
  });

  it("the remaining steps run after one has thrown", async () => {
    const { turns, until } = setUp();
    const done: number[] = [];
    const throws = () =>
      turns.each([1, 2, 3], (item) => {
        done.push(item);
        if (item === 1) throw new Error("the first");
      });
    expect(throws).toThrow("the first");
    await until(() => done.length === 3);
    expect(done).toEqual([1, 2, 3]);
  });
});
