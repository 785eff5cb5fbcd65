import { SWIM_MESSAGE_KIND } from "@rollcall/swim";
import { describe, expect, it } from "vitest";
import { ack, Machine } from "./support/machine.js";
import { forEachSeed } from "./support/seeds.js";
import { SwimNetwork } from "./support/swim-network.js";

/** Eight probe intervals of the preset `lan`. */
const NOTICE_MS = 4_000;

const numbers = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at);

/** Counts the pings with which nodes ask all members. */
function countRollCalls(network: SwimNetwork): { pings: number } {
  const counted = { pings: 0 };
  for (const { swim } of network.nodes) {
    const receive = swim.receive.bind(swim);
    swim.receive = (from, message, now) => {
      if (message[0] === SWIM_MESSAGE_KIND.ping && message[6] === 0) counted.pings++;
      receive(from, message, now);
    };
  }
  return counted;
}

describe("the smaller side of a partition", () => {
  it.each([
    [1, 3],
    [1, 200],
    [2, 5],
    [3, 100],
    [9, 20],
    [29, 60],
  ])("each of %i among %i nodes misses the whole other side in time, and no node of its own", (few, size) => {
    forEachSeed(size > 20 ? 2 : 10, (seed) => {
      const network = new SwimNetwork({ size, seed });
      network.run(5_000 + 1_000 * network.random());
      network.cut(numbers(0, few), numbers(few, size));
      network.run(NOTICE_MS);
      const others = numbers(few, size).map((index) => network.node(index).id);
      for (const index of numbers(0, few)) expect(network.node(index).swim.missing().sort()).toEqual(others.toSorted());
    });
  });

  it("a node that is alone tells no member of what it has missed when the network returns", () => {
    const network = new SwimNetwork({ size: 50 });
    network.run(5_000);
    network.cut([0], numbers(1, 50));
    network.run(NOTICE_MS);
    network.heal();
    network.run(5_000);
    expect(network.node(0).swim.missing()).toEqual([]);
    const refuted = network.nodes.filter(({ swim }) => swim.counters.refutations > 0);
    expect(refuted.length).toBeLessThanOrEqual(5);
  });
});

describe("what causes no roll call", () => {
  it("one member that is silent", () => {
    const network = new SwimNetwork({ size: 50 });
    const counted = countRollCalls(network);
    network.run(5_000);
    network.pause(7);
    network.run(30_000);
    expect([counted.pings, network.view(0, 7)]).toEqual([0, "unreachable"]);
  });

  it("a network that loses a fifth of all messages", () => {
    const network = new SwimNetwork({ size: 30, loss: 0.2 });
    const counted = countRollCalls(network);
    network.run(30_000);
    expect(counted.pings).toBe(0);
  });
});

describe("a node that wakes from a pause", () => {
  it("it misses each member until that one has answered a new ping, whatever data has waited", () => {
    const machine = new Machine(["a", "b", "c"]).runAnswered(2_000);
    machine.take();
    machine.now += 5_000;
    machine.swim.wake(machine.now);
    expect(machine.swim.missing().sort()).toEqual(["a", "b", "c"]);
    machine.received.set("b", 1_000);
    const ping = machine.take("ping").find(({ to }) => to === "a");
    machine.receive("a", ack(ping?.message[1] as number)).run(1_000);
    expect(machine.swim.missing().sort()).toEqual(["b", "c"]);
  });
});

it("the verdict of a member that has just returned is only a suspicion", () => {
  const { gossip } = SWIM_MESSAGE_KIND;
  const machine = new Machine(["a", "b", "c", "d"]);
  machine.receive("b", [gossip, [["a", 0, 2]]]);
  machine.receive("b", [gossip, [["a", 1, 0]]]);
  machine.receive("a", [gossip, [["c", 0, 2]]]);
  machine.receive("b", [gossip, [["d", 0, 2]]]);
  expect(["c", "d"].map((id) => machine.swim.reachability(id))).toEqual(["suspect", "unreachable"]);
});
