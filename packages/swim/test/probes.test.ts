import { describe, expect, it } from "vitest";
import type { SwimMessage } from "../src/index.js";
import { ack, Machine } from "./support/machine.js";

const OPTIONS = { probeIntervalMs: 1000, probesAtOnce: 1, probeTimeoutMs: 300, checkers: 0 };
/** With this node, they are an even number, so that it has one partner in each round. */
const OTHERS = ["a", "b", "c", "d", "e"];

/** The target and the time-out of a ping request. */
const request = (message: SwimMessage) => message.slice(2, 5);
const nack = (sequence: number, refused: 0 | 1 = 0): SwimMessage => [4, sequence, refused, []];

describe("probes", () => {
  it("one member is probed per interval, and each member once per cycle", () => {
    const machine = new Machine(OTHERS, OPTIONS);
    machine.runAnswered(15_000);
    const probed = machine.take("ping").map(({ to }) => to);
    expect(probed.length).toBeGreaterThanOrEqual(14);
    for (const cycle of [0, 5]) expect(new Set(probed.slice(cycle, cycle + 5)).size).toBe(5);
    expect(machine.changes).toEqual([]);
  });

  it("an answered probe causes no ping requests", () => {
    const machine = new Machine(OTHERS, OPTIONS);
    machine.runAnswered(20_000);
    expect(machine.take("pingRequest")).toEqual([]);
  });

  it("after the time-out, three other members are asked to probe for the rest of the interval", () => {
    const machine = new Machine(OTHERS, OPTIONS);
    const probe = machine.untilSent("ping");
    const began = machine.now;
    machine.run(299);
    expect(machine.take("pingRequest")).toEqual([]);
    machine.run(1);
    const requests = machine.take("pingRequest");
    expect(machine.now - began).toBeCloseTo(300);
    expect(requests).toHaveLength(3);
    expect(new Set(requests.map(({ to }) => to)).size).toBe(3);
    for (const { to, message } of requests) {
      expect(to).not.toBe(probe.to);
      expect(request(message)).toEqual([probe.to, 700, 0]);
    }
  });

  it("a member that does not answer within the interval is suspected", () => {
    const machine = new Machine(OTHERS, OPTIONS);
    const { to } = machine.untilSent("ping");
    machine.run(999);
    expect(machine.changes).toEqual([]);
    machine.run(1);
    expect(machine.changes).toEqual([`${to}: reachable → suspect (silent)`]);
    expect(machine.swim.counters.failedProbes).toBe(1);
  });

  it.each([
    ["by its target after the time-out", (sequence: number): SwimMessage => ack(sequence), (to: string) => to],
    [
      "through a helper",
      (sequence: number, to: string): SwimMessage => [3, sequence, to, 0, []],
      (to: string) => OTHERS.find((id) => id !== to) as string,
    ],
  ])("a probe that is answered %s has not failed", (_how, message, from) => {
    const machine = new Machine(OTHERS, OPTIONS);
    const { to, message: probe } = machine.untilSent("ping");
    machine.run(900).receive(from(to), message(probe[1], to)).run(100);
    expect(machine.changes).toEqual([]);
    expect(machine.swim.counters.failedProbes).toBe(0);
  });

  describe("probes that only helpers get an answer to", () => {
    function answeredByHelper() {
      const machine = new Machine(OTHERS, OPTIONS);
      const { to, message } = machine.untilSent("ping");
      machine.run(300);
      const [{ to: helper } = { to: "" }] = machine.take("pingRequest");
      return { machine, to, sequence: message[1], helped: () => machine.receive(helper, [3, message[1], to, 0, []]) };
    }

    it("the connection to the member is renewed", () => {
      const { machine, to, helped } = answeredByHelper();
      helped().run(699);
      expect(machine.renewed).toEqual([]);
      machine.run(1);
      expect(machine.renewed).toEqual([to]);
      expect(machine.swim.counters).toMatchObject({ indirectAnswers: 1, failedProbes: 0 });
    });

    it("the connection is kept if the member answers within the same period", () => {
      const { machine, to, sequence, helped } = answeredByHelper();
      helped().run(600).receive(to, ack(sequence)).run(100);
      expect(machine.renewed).toEqual([]);
      expect(machine.swim.counters.indirectAnswers).toBe(0);
    });

    it("the member is explained as indirect until it answers this node", () => {
      const { machine, to, helped } = answeredByHelper();
      helped().run(700);
      expect(machine.swim.explain().indirect).toEqual([to]);
      machine.runAnswered(10_000);
      expect(machine.swim.explain().indirect).toEqual([]);
    });

    it("answers of several helpers count once", () => {
      const { machine, to, helped } = answeredByHelper();
      helped();
      helped().run(700);
      expect(machine.renewed).toEqual([to]);
      expect(machine.swim.reachability(to)).toBe("reachable");
    });

    it("the connection is not renewed if the member was removed meanwhile", () => {
      const { machine, to, helped } = answeredByHelper();
      helped();
      machine.swim.remove(to, machine.now);
      machine.run(700);
      expect(machine.renewed).toEqual([]);
    });
  });

  it("an ack of another member does not answer a probe", () => {
    const machine = new Machine(OTHERS, OPTIONS);
    const { to, message } = machine.untilSent("ping");
    const other = OTHERS.find((id) => id !== to) as string;
    machine.receive(other, ack(message[1])).run(1000);
    expect(machine.swim.reachability(to)).toBe("suspect");
    expect(machine.swim.counters.lateAnswers).toBe(1);
  });

  it("a probe of a removed member ends without a suspicion", () => {
    const machine = new Machine(OTHERS, OPTIONS);
    const { to } = machine.untilSent("ping");
    machine.swim.remove(to, machine.now);
    machine.take();
    machine.run(1000);
    expect(machine.take("pingRequest")).toEqual([]);
    expect([machine.changes, machine.swim.counters.failedProbes]).toEqual([[], 0]);
  });

  it("a ping tells a suspected member its state", () => {
    const machine = new Machine(["a", "b"], OPTIONS);
    machine.receive("b", [5, [["a", 3, 1, ["b"]]]]).take();
    const probe = () => machine.untilSent("ping");
    let ping = probe();
    while (ping.to !== "a") ping = probe();
    expect(ping.message.slice(3, 5)).toEqual([3, 1]);
  });

  it("without the buddy system, a ping does not tell a suspected member its state", () => {
    const machine = new Machine(["a", "b"], { ...OPTIONS, buddy: false });
    machine.receive("b", [5, [["a", 3, 1, ["b"]]]]).take();
    machine.runAnswered(4000);
    for (const { message } of machine.take("ping")) expect(message.slice(3, 5)).toEqual([0, 0]);
  });
});

describe("rounds", () => {
  const ping = (round: number): SwimMessage => [0, 1, 0, 0, 0, [], round];
  /** A machine at the beginning of round 2, in which its ping was answered. Its partner of round 3 has to ping. */
  function inRound2(options = OPTIONS) {
    const machine = new Machine(OTHERS, options);
    for (const round of [1, 2]) {
      const { to, message } = machine.untilSent("ping");
      expect(message[6]).toBe(round);
      machine.receive(to, ack(message[1])).take();
    }
    return machine;
  }
  const partner = inRound2().run(1150).take("ping")[0]?.to as string;

  it("a member that pings in its turn is not pinged, and the next round follows after an interval", () => {
    const machine = inRound2().run(1000).receive(partner, ping(3));
    // The partner of round 4 has to ping, too.
    expect(machine.run(1149).take("ping")).toEqual([]);
    const [next] = machine.run(1).take("ping");
    expect([next?.message[6], next?.to === partner]).toEqual([4, false]);
  });

  it("a member whose ping is late is pinged after half of the time-out", () => {
    const machine = inRound2().run(1149);
    expect(machine.take("ping")).toEqual([]);
    expect(machine.run(1).take("ping")).toMatchObject([{ to: partner, message: { 6: 3 } }]);
  });

  it("the time for an answer begins when the missing ping was due", () => {
    const machine = inRound2().run(1299);
    expect(machine.take("pingRequest")).toEqual([]);
    expect(machine.run(1).take("pingRequest")).toHaveLength(3);
    machine.run(699);
    expect(machine.changes).toEqual([]);
    expect(machine.run(1).changes).toEqual([`${partner}: reachable → suspect (silent)`]);
  });

  it("a ping of a later round starts that round", () => {
    const machine = inRound2().run(800).receive(partner, ping(3));
    expect(machine.run(1149).take("ping")).toEqual([]);
    expect(machine.run(1).take("ping")).toMatchObject([{ message: { 6: 4 } }]);
  });

  it("a ping of an earlier or the same round changes nothing", () => {
    const machine = inRound2().run(800).receive(partner, ping(2)).receive(partner, ping(4_294_967_295));
    expect(machine.run(350).take("ping")).toMatchObject([{ to: partner, message: { 6: 3 } }]);
  });

  it("a member with far shorter rounds does not shorten those of this node", () => {
    const machine = inRound2();
    for (let round = 3; round < 1000; round++) machine.run(10).receive(partner, ping(round));
    expect(machine.swim.counters.probes).toBeLessThanOrEqual(20);
  });

  it("with `probesAtOnce: 2`, rounds are longer the more members there are", () => {
    const rounds = (members: readonly string[]) => {
      const machine = new Machine(members, { ...OPTIONS, probesAtOnce: 2 });
      const [first, second] = machine.runAnswered(5_000).take("ping");
      return Math.round((second?.at as number) - (first?.at as number));
    };
    expect([rounds(OTHERS), rounds(["a"])]).toEqual([1667, 1000]);
  });

  it("a node in bad health pings a member in each round, without waiting for it", () => {
    const forever = { suspicionMinMs: 1e6, suspicionMaxMs: 1e6 };
    const machine = new Machine(OTHERS, { ...OPTIONS, ...forever, probesAtOnce: 2, maxLocalHealth: 1 });
    const pings: number[] = [];
    // The pings of roll calls are no probes.
    while (machine.now < 20_000) {
      const before = machine.swim.counters.probes;
      if (machine.run(1).swim.counters.probes > before) pings.push(machine.now);
    }
    expect(pings.length).toBeGreaterThanOrEqual(7);
    const pauses = pings.slice(2).map((at, index) => at - (pings[index + 1] as number));
    expect(new Set(pauses)).toEqual(new Set([2000]));
  });
});

describe("own suspicions", () => {
  it("the suspected member is the first to be told", () => {
    const machine = new Machine(OTHERS, OPTIONS);
    const { to } = machine.untilSent("ping");
    machine.run(999).take();
    machine.run(1);
    const [first] = machine.take("gossip");
    expect([first?.to, first?.message]).toEqual([to, [5, [[to, 0, 1, ["self"]]]]]);
  });

  it("a member that becomes unreachable after a suspicion is told so", () => {
    const machine = new Machine(OTHERS, { ...OPTIONS, suspicionMinMs: 100, suspicionMaxMs: 500 });
    const { to } = machine.untilSent("ping");
    machine.run(1000).take();
    machine.run(501);
    expect(machine.changes.at(-1)).toBe(`${to}: suspect → unreachable (silent)`);
    expect(machine.take("gossip")).toContainEqual({ at: expect.any(Number), to, message: [5, [[to, 0, 2]]] });
    expect(machine.swim.counters.verdicts).toBe(1);
  });
});

describe("local health after probes", () => {
  /** A machine with a probe that has just failed. */
  function failed(helpers: (machine: Machine, sequence: number, ids: readonly string[]) => void): Machine {
    const machine = new Machine(OTHERS, OPTIONS);
    const { message } = machine.untilSent("ping");
    machine.take();
    machine.run(300);
    const asked = machine.take("pingRequest").map(({ to }) => to);
    helpers(machine, message[1], asked);
    return machine.run(700);
  }

  it("local health worsens by one if a probe fails and all helpers sent a nack", () => {
    const machine = failed((here, sequence, ids) => {
      for (const id of ids) here.receive(id, nack(sequence));
    });
    expect(machine.swim.localHealth).toBe(1);
  });

  it("local health worsens by one more if a helper sent no nack", () => {
    const machine = failed((here, sequence, [first]) => here.receive(first as string, nack(sequence)));
    expect(machine.swim.localHealth).toBe(2);
  });

  it("bad health lengthens interval and time-out, and each answered probe improves it by one", () => {
    // A node with instances would send further pings, to notice a partition.
    const machine = failed((here) => void Object.assign(here, { ownsNothing: true }));
    expect(machine.swim.explain()).toMatchObject({ localHealth: 2, probeIntervalMs: 3000, probeTimeoutMs: 900 });
    const start = machine.now;
    const next = machine.take("ping").at(-1);
    machine.receive(next?.to as string, ack(next?.message[1] as number));
    // The roll call asks again whom it has just asked.
    machine.runAnswered(500).take();
    machine.runAnswered(2500 + 2000 + 1000 + 999);
    const pings = new Set(machine.take("ping").map(({ at }) => Math.round(at - start)));
    // The period that began with the failure is three times as long, the next one twice. After that, the node is
    // healthy and first waits for the pings of its partners.
    expect([...pings]).toEqual([3000, 5150, 6150]);
    expect(machine.swim.localHealth).toBe(0);
  });

  it("bad health delays the ping requests, and helpers have the rest of the longer interval", () => {
    // Refuting a suspicion lowers local health.
    const machine = new Machine(OTHERS, OPTIONS).receive("a", [5, [["self", 0, 1, ["a"]]]]);
    machine.untilSent("ping");
    machine.take();
    machine.run(599);
    expect(machine.take("pingRequest")).toEqual([]);
    machine.run(1);
    expect(machine.take("pingRequest").map(({ message }) => message[3])).toEqual([1400, 1400, 1400]);
  });

  it("local health does not worsen if another member already suspects the probed one", () => {
    const machine = new Machine(OTHERS, OPTIONS);
    const { to, message } = machine.untilSent("ping");
    machine.take();
    machine.run(300);
    const helpers = machine.take("pingRequest").map((sent) => sent.to);
    for (const id of helpers) machine.receive(id, nack(message[1]));
    machine.receive(helpers[0] as string, [5, [[to, 0, 1, [helpers[0] as string]]]]);
    machine.run(700);
    expect(machine.swim.counters.failedProbes).toBe(1);
    expect(machine.swim.localHealth).toBe(0);
  });

  it("local health improves once when another member confirms an own suspicion", () => {
    const machine = failed(() => {});
    const [suspected] = machine.swim.explain().doubts;
    const [x, y] = OTHERS.filter((id) => id !== suspected?.id) as [string, string];
    machine.receive(x, [5, [[suspected?.id as string, 0, 1, [x]]]]);
    machine.receive(y, [5, [[suspected?.id as string, 0, 1, [y]]]]);
    expect(machine.swim.localHealth).toBe(1);
  });

  it("with `maxLocalHealth: 0`, failed probes change nothing", () => {
    const machine = new Machine(OTHERS, { ...OPTIONS, maxLocalHealth: 0 });
    machine.run(20_000);
    expect(machine.swim.counters.failedProbes).toBeGreaterThan(0);
    expect(machine.swim.explain()).toMatchObject({ localHealth: 0, probeIntervalMs: 1000 });
  });

  it("local health does not exceed its limit", () => {
    const machine = new Machine(["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"], {
      ...OPTIONS,
      suspicionMinMs: 1e6,
      suspicionMaxMs: 1e6,
    });
    machine.run(200_000);
    expect(machine.swim.localHealth).toBe(8);
  });
});
