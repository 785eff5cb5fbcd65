import { describe, expect, it } from "vitest";
import { SWIM_PRESETS } from "../src/options/presets.js";
import { noticeMs as swimNoticeMs } from "../src/probing/roll-call.js";
import { ack, Machine } from "./support/machine.js";

const OPTIONS = SWIM_PRESETS.lan;
const NOTICE_MS = swimNoticeMs(OPTIONS);

/** Blocks the process. @returns a function that delivers the acks of the pings that the node sends when it wakes up */
function block(machine: Machine, ms: number): () => void {
  machine.take();
  machine.now += ms;
  machine.swim.wake(machine.now);
  const pings = machine.take("ping");
  return () => {
    for (const { message, to } of pings) machine.receive(to, ack(message[1] as number));
  };
}

const start = () => new Machine(["a", "b"], OPTIONS).runAnswered(2_000);

describe("a node that pauses again and again", () => {
  it("counts an ack that it reads only after its next pause", () => {
    const machine = start();
    const answer = block(machine, 3_000);
    block(machine, 3_000);
    expect(machine.swim.missing()).toHaveLength(2);
    answer();
    expect(machine.swim.missing()).toEqual([]);
  });

  it("does not count an ack of a ping that is older than the time to notice a partition", () => {
    const machine = start();
    const answer = block(machine, 3_000);
    block(machine, NOTICE_MS);
    answer();
    expect(machine.swim.missing()).toHaveLength(2);
  });

  it("misses no member that has answered just before the pause", () => {
    const machine = start();
    block(machine, 3_000)();
    block(machine, 3_000);
    expect(machine.swim.missing()).toEqual([]);
  });

  it.each([2_000, 3_000, 3_600, 3_999, 4_000, 60_000])(
    "misses silent members within the time to notice from the last ping that they answered, after a pause of %i ms",
    (ms) => {
      const machine = start();
      block(machine, 3_000)();
      block(machine, ms);
      machine.run(Math.max(0, NOTICE_MS - ms));
      expect(machine.swim.missing()).toHaveLength(2);
    },
  );

  it("asks a member again over a new connection, without waiting for a timer", () => {
    const machine = start();
    block(machine, 3_000);
    machine.swim.evidence("a", "connected", machine.now);
    for (const { message, to } of machine.take("ping")) machine.receive(to, ack(message[1] as number));
    expect(machine.swim.missing()).toEqual(["b"]);
  });
});
