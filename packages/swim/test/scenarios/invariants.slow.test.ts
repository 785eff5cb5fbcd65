import { readSwimMessage, SWIM_PRESETS, type SwimMessage } from "@rollcall/swim";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Change, SwimNetwork, updatesIn } from "../support/swim-network.js";

/** Faults affect nodes 0 to 2 only. */
const TROUBLED = 3;
const SIZE = 7;

type Step =
  | { readonly do: "wait"; readonly ms: number }
  | { readonly do: "pause" | "resume" | "kill" | "refuse"; readonly node: number }
  | { readonly do: "cut" | "break"; readonly node: number; readonly other: number; readonly oneWay: boolean }
  | { readonly do: "heal" };

const troubled = fc.integer({ min: 0, max: TROUBLED - 1 });
const anyNode = fc.integer({ min: 0, max: SIZE - 1 });
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 4, arbitrary: fc.record({ do: fc.constant("wait" as const), ms: fc.integer({ min: 1, max: 6000 }) }) },
  {
    weight: 3,
    arbitrary: fc.record({
      do: fc.constantFrom("pause" as const, "resume" as const, "refuse" as const),
      node: troubled,
    }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("kill" as const), node: troubled }) },
  {
    weight: 3,
    arbitrary: fc.record({
      do: fc.constantFrom("cut" as const, "break" as const),
      node: troubled,
      other: anyNode,
      oneWay: fc.boolean(),
    }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("heal" as const) }) },
);

function perform(network: SwimNetwork, what: Step): void {
  switch (what.do) {
    case "wait":
      network.run(what.ms);
      break;
    case "heal":
      mend(network);
      break;
    case "break":
      if (what.node !== what.other) network.breakConnection(what.node, what.other);
      break;
    case "cut":
      if (what.node !== what.other) network.cut([what.node], [what.other], what.oneWay ? "one-way" : "both");
      break;
    case "refuse":
      network.refuse(what.node);
      break;
    case "kill":
      network.kill(what.node);
      break;
    case "pause":
      if (network.node(what.node).state === "running") network.pause(what.node);
      break;
    case "resume":
      if (network.node(what.node).state !== "paused") break;
      network.resume(what.node, what.node === 0 ? "messages" : "timers");
  }
}

function mend(network: SwimNetwork): void {
  network.heal();
  network.accept();
}

/** Checks all messages and all changes. */
class Watch {
  readonly problems: string[] = [];
  readonly trace: string[] = [];
  readonly #incarnations = new Map<string, number>();

  constructor(network: SwimNetwork) {
    network.onChange = (change) => this.#seeChange(change);
    for (const { id, index, swim } of network.nodes) {
      const receive = swim.receive.bind(swim);
      swim.receive = (from, message, now) => {
        this.#seeMessage(message);
        receive(from, message, now);
        this.#rises(`${id} about itself`, swim.incarnation);
        for (const suspicion of swim.explain().doubts)
          this.#rises(`${index} of ${suspicion.id}`, suspicion.incarnation);
        if (swim.explain().news > SIZE) this.problems.push(`${id} has more updates than there are nodes`);
      };
    }
  }

  #seeChange({ at, because, from, observer, subject, to }: Change): void {
    this.trace.push(`${at} ${observer} ${subject} ${to} ${because}`);
    const nothingHappened = observer >= TROUBLED && subject >= TROUBLED;
    if (nothingHappened && to !== "reachable")
      this.problems.push(`${observer} suspects ${subject}, which had no fault`);
    if (from === to) this.problems.push(`${observer} reports ${subject} without a change`);
  }

  #seeMessage(message: SwimMessage): void {
    if (readSwimMessage(JSON.parse(JSON.stringify(message))) === undefined) {
      this.problems.push(`invalid message: ${JSON.stringify(message)}`);
    }
    if (updatesIn(message).length > SWIM_PRESETS.lan.maxUpdatesPerMessage) {
      this.problems.push("a message with too many updates");
    }
  }

  #rises(what: string, incarnation: number): void {
    if (incarnation < (this.#incarnations.get(what) ?? 0)) this.problems.push(`the incarnation known to ${what} fell`);
    this.#incarnations.set(what, incarnation);
  }
}

/** Applies the faults to a network, repairs it and lets it settle. */
function play(steps: readonly Step[], seed: number): { network: SwimNetwork; watch: Watch } {
  const network = new SwimNetwork({ size: SIZE, seed });
  const watch = new Watch(network);
  for (const what of steps) perform(network, what);
  mend(network);
  for (const { index, state } of network.nodes) if (state === "paused") network.resume(index);
  network.run(90_000);
  return { network, watch };
}

const story = fc.tuple(fc.array(step, { maxLength: 40 }), fc.integer({ min: 1, max: 1e6 }));

describe("arbitrary faults of three among seven nodes", () => {
  it("incarnations only rise, messages are valid and bounded, and healthy nodes do not suspect each other", async () => {
    await fc.assert(
      fc.property(story, ([steps, seed]) => {
        expect(play(steps, seed).watch.problems).toEqual([]);
      }),
      { numRuns: 150 },
    );
  });

  it("after the faults, all running nodes see each other as reachable and the killed ones as unreachable", async () => {
    await fc.assert(
      fc.property(story, ([steps, seed]) => {
        const { network } = play(steps, seed);
        const running = network.nodes.filter(({ state }) => state === "running").map(({ index }) => index);
        const views = running.flatMap((observer) =>
          network.nodes.filter(({ index }) => index !== observer).map(({ index }) => [observer, index] as const),
        );
        const wrong = views.filter(
          ([observer, subject]) =>
            network.view(observer, subject) !== (running.includes(subject) ? "reachable" : "unreachable"),
        );
        expect(wrong).toEqual([]);
      }),
      { numRuns: 150 },
    );
  });

  it("two runs with the same seed are identical", async () => {
    await fc.assert(
      fc.property(story, ([steps, seed]) => {
        expect(play(steps, seed).watch.trace).toEqual(play(steps, seed).watch.trace);
      }),
      { numRuns: 10 },
    );
  });
});
