import { SWIM_MESSAGE_KIND, SWIM_PRESETS, SWIM_STATUS } from "@rollcall/swim";
import { describe, expect, it } from "vitest";
import { noticeMs as swimNoticeMs } from "../src/probing/roll-call.js";
import { ack, Machine } from "./support/machine.js";

const MEMBERS = Array.from({ length: 30 }, (_, index) => `m${index}`);
const { suspicionMaxMs } = SWIM_PRESETS.lan;

function node(state: Partial<Pick<Machine, "isOverloaded" | "ownsNothing">> = {}): Machine {
  const machine = new Machine(MEMBERS).runAnswered(3_000);
  machine.take();
  return Object.assign(machine, { isOverloaded: true }, state);
}

function hearSuspicion(machine: Machine, id: string): Machine {
  return machine.receive("m0", [SWIM_MESSAGE_KIND.gossip, [[id, 0, SWIM_STATUS.suspect, ["m0"]]]]);
}

function pause(machine: Machine): Machine {
  machine.now += 3_000;
  return machine.run(0);
}

describe("an overloaded node", () => {
  it("passes a suspicion on at once, and gossips many suspicions in few messages", () => {
    expect(hearSuspicion(node(), "m1").take("gossip")).toHaveLength(3);
    const gossiped = (machine: Machine) => {
      for (const id of MEMBERS.slice(1)) hearSuspicion(machine, id).runAnswered(150);
      return machine.take("gossip").length;
    };
    expect(gossiped(node())).toBeLessThan(gossiped(node({ isOverloaded: false })) / 3);
  });

  it("checks fewer suspicions of others", () => {
    const checks = (machine: Machine) =>
      MEMBERS.slice(1).flatMap((id) => {
        machine.runAnswered(150).take();
        return hearSuspicion(machine, id).take("ping");
      }).length;
    expect(checks(node())).toBeLessThan(checks(node({ isOverloaded: false })) / 2);
  });

  it("gives a suspected member five times as long, and no longer", () => {
    const machine = hearSuspicion(node(), "m1").runAnswered(5 * suspicionMaxMs - 1);
    expect(machine.swim.reachability("m1")).toBe("suspect");
    expect(machine.runAnswered(2).swim.reachability("m1")).toBe("unreachable");
  });

  it("misses all members in time when it is cut off with actors, with fewer pings", () => {
    const [busy, calm] = [node(), node({ isOverloaded: false })] as const;
    for (const machine of [busy, calm]) machine.run(swimNoticeMs(SWIM_PRESETS.lan));
    expect(busy.swim.missing()).toHaveLength(MEMBERS.length);
    expect(busy.take("ping").length).toBeLessThan(calm.take("ping").length / 2);
  });

  it("asks all members after a pause if it has actors, and otherwise three, once", () => {
    expect(pause(node()).swim.missing()).toHaveLength(MEMBERS.length);
    expect(pause(pause(node({ ownsNothing: true }))).swim.missing()).toHaveLength(3);
  });

  it("gives all members up when it is cut off, although it pauses again and again", () => {
    const machine = node();
    for (let left = 6; left > 0; left--) pause(machine).run(2_000);
    expect(MEMBERS.filter((id) => machine.swim.reachability(id) !== "unreachable")).toEqual([]);
  });

  it("waits longer for acks only if it has no actors", () => {
    expect(node().runAnswered(10_000).swim.localHealth).toBe(0);
    expect(node({ ownsNothing: true }).runAnswered(10_000).swim.localHealth).toBeGreaterThan(2);
  });
});

it("a roll call renews no connection while many acks are still coming in", () => {
  const machine = pause(node({ isOverloaded: false }));
  for (const { message, to } of machine.take("ping").slice(0, 10)) machine.receive(to, ack(message[1] as number));
  expect(machine.run(800).renewed).toEqual([]);
  expect(machine.run(1_000).renewed).not.toEqual([]);
});
