import { describe, expect, it } from "vitest";
import { ack, Machine } from "./support/machine.js";

const OPTIONS = { probeIntervalMs: 1000, probesAtOnce: 1, probeTimeoutMs: 300, stallThresholdMs: 100, checkers: 0 };

/** Time passes, but the machine is not woken, as if the event loop were blocked. */
function stall(machine: Machine, ms: number): void {
  machine.now += ms;
}

describe("stalls of this process", () => {
  it("a stall lowers local health by one for each missed period", () => {
    const machine = new Machine(["a", "b"], OPTIONS);
    machine.untilSent("ping");
    stall(machine, 5000 + 300);
    machine.swim.wake(machine.now);
    expect(machine.swim.counters.stalls).toBe(1);
    expect(machine.swim.localHealth).toBe(5);
  });

  it("a stall is also detected if a message arrives before the timer runs", () => {
    const machine = new Machine(["a", "b"], OPTIONS);
    const { to, message } = machine.untilSent("ping");
    stall(machine, 5300);
    machine.receive(to, ack(message[1]));
    expect(machine.swim.counters.stalls).toBe(1);
  });

  it("the usual delay of timers is not a stall", () => {
    const machine = new Machine(["a", "b"], OPTIONS);
    machine.untilSent("ping");
    stall(machine, 300 + 99);
    machine.swim.wake(machine.now);
    expect(machine.swim.counters.stalls).toBe(0);
    expect(machine.take("pingRequest").length).toBeGreaterThan(0);
  });

  it("an answer that waited in a socket during a stall is not late", () => {
    const machine = new Machine(["a", "b", "c"], OPTIONS);
    const { to, message } = machine.untilSent("ping");
    stall(machine, 10_000);
    machine.swim.wake(machine.now);
    expect(machine.take("pingRequest")).toEqual([]);
    expect(machine.changes).toEqual([]);
    machine.receive(to, ack(message[1]));
    machine.run(250);
    expect([machine.changes, machine.swim.counters.failedProbes]).toEqual([[], 0]);
  });

  it("after a stall, the node waits for one time-out before it sends ping requests", () => {
    const machine = new Machine(["a", "b", "c"], OPTIONS);
    const { to } = machine.untilSent("ping");
    machine.take();
    stall(machine, 1_500);
    machine.swim.wake(machine.now);
    machine.run(299);
    expect(machine.take("pingRequest")).toEqual([]);
    machine.run(2);
    expect(machine.take("pingRequest")).toHaveLength(2);
    machine.run(700);
    expect(machine.changes).toEqual([`${to}: reachable → suspect (silent)`]);
  });

  it("a stall does not shorten the time that a suspected member has to refute", () => {
    const machine = new Machine(["a", "b", "c"], { ...OPTIONS, suspicionMinMs: 2000, suspicionMaxMs: 2000 });
    machine.receive("b", [5, [["a", 0, 1, ["b"]]]]);
    machine.runAnswered(500, (id) => id !== "a");
    // The stall begins when this wake-up is missed.
    const leftMs = 2000 - machine.swim.nextAt;
    stall(machine, 60_000);
    machine.swim.wake(machine.now);
    expect(machine.swim.reachability("a")).toBe("suspect");
    machine.runAnswered(leftMs - 100, (id) => id !== "a");
    expect(machine.swim.reachability("a")).toBe("suspect");
    machine.runAnswered(800, (id) => id !== "a");
    expect(machine.swim.reachability("a")).toBe("unreachable");
  });

  it("the node returns to its usual interval once its probes are answered again", () => {
    const machine = new Machine(["a", "b"], OPTIONS);
    const { to, message } = machine.untilSent("ping");
    stall(machine, 3000);
    machine.swim.wake(machine.now);
    machine.receive(to, ack(message[1]));
    machine.runAnswered(30_000);
    expect(machine.swim.localHealth).toBe(0);
    expect(machine.changes).toEqual([]);
  });
});

describe("wake-ups", () => {
  it("a caller that wakes the machine at `nextAt` makes progress in spite of rounding", () => {
    for (let seed = 1; seed <= 50; seed++) {
      const machine = new Machine(["a", "b"], OPTIONS, seed);
      machine.now = 1 / 3;
      machine.untilSent("ping");
      stall(machine, 1000 / 7 + seed / 11);
      let wakes = 0;
      for (const until = machine.now + 5000; machine.now < until; wakes++) {
        machine.now = Math.max(machine.now, machine.swim.nextAt);
        machine.swim.wake(machine.now);
        expect(wakes).toBeLessThan(1000);
      }
    }
  });
});
