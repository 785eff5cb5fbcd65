import { seededRandom, VirtualClock } from "@rollcall/testkit";
import { expect, test } from "vitest";
import type { OwnershipMessage } from "../../src/sharding/grants/claim.js";
import { OwnershipMachine } from "../../src/sharding/grants/ownership-machine.js";
import { HandoverStates } from "../../src/sharding/handover/handover-states.js";

const IDS = ["n1", "n2", "n3", "n4"];
const RETRY_MS = 500;
const NAME = "numbers";

interface Part {
  readonly id: string;
  readonly machine: OwnershipMachine;
  readonly states: HandoverStates;
  hasInstance: boolean;
}

/** Singleton machines on a simulated network with delay and loss. */
class World {
  readonly clock = new VirtualClock();
  readonly parts: readonly Part[];
  loss = 0;
  /** Highest number of instances at the same time. */
  most = 0;
  readonly started: (readonly [id: string, value: unknown])[] = [];
  /** Of all instances. Each has to exceed the one before. */
  readonly fences: number[] = [];
  readonly #random;
  readonly #chosen = new Map<string, string | undefined>();

  constructor(seed: number, ids: readonly string[] = IDS) {
    this.#random = seededRandom(seed);
    this.parts = ids.map((id) => this.#part(id));
    const wake = () => {
      for (const { machine } of this.parts) machine.wake(this.clock.now());
      this.clock.schedule(50, wake);
    };
    wake();
  }

  part(id: string): Part {
    return this.parts.find((part) => part.id === id) as Part;
  }

  /** Sets the node that the given nodes choose. Default: all nodes. */
  choose(chosen: string | undefined, inTheEyesOf: readonly string[] = IDS): void {
    for (const id of inTheEyesOf) {
      this.#chosen.set(id, chosen);
      this.#review(this.part(id));
    }
  }

  /** A node hands over its states and leaves. */
  async leave(id: string): Promise<void> {
    const { machine, states } = this.part(id);
    this.choose(undefined, [id]);
    await this.clock.until(() => machine.phase === "idle", 60_000, "that the instance has stopped");
    const others = () => this.parts.map((part) => part.id).filter((other) => other !== id);
    await this.clock.settle(states.handOver(() => ({ nodes: others(), isExpected: false })));
    states.stop();
    this.remove(id);
  }

  /** A node is removed on all others, with its state. */
  remove(id: string): void {
    const at = this.parts.findIndex((part) => part.id === id);
    (this.parts as Part[]).splice(at, 1);
    for (const part of this.parts) {
      part.states.gone(id);
      this.#review(part);
    }
  }

  get instances(): string[] {
    return this.parts.filter(({ hasInstance }) => hasInstance).map(({ id }) => id);
  }

  #review({ id, machine }: Part): void {
    const others = new Set(this.parts.map((part) => part.id).filter((other) => other !== id));
    machine.review(this.#chosen.get(id), others, this.clock.now());
  }

  #part(id: string): Part {
    const later = (ms: number, act: () => void) => void this.clock.schedule(this.#random() * ms, act);
    const send = (to: string, deliver: (other: Part) => void) => {
      if (this.#random() < this.loss) return;
      later(30, () => {
        const other = this.parts.find((part) => part.id === to);
        if (other !== undefined && this.parts.some((part) => part.id === id)) deliver(other);
      });
    };
    const states = new HandoverStates({
      clock: this.clock,
      retryMs: RETRY_MS,
      partBytes: 1,
      onProgress: () => {},
      onPulled: (_, isHere, source) => part.machine.pulled(isHere, this.clock.now(), source),
      send: (to, message) => send(to, (other) => other.states.receive(id, message)),
    });
    const part: Part = {
      id,
      hasInstance: false,
      states,
      machine: new OwnershipMachine({
        selfId: id,
        precedes: (other) => other < id,
        retryMs: RETRY_MS,
        restartMs: 1_000,
        floor: () => 1_000,
        send: (to, message) => send(to, ({ machine }) => machine.receive(id, message, this.clock.now())),
        name: NAME,
        states,
        start: () => {
          const state = states.consume(NAME);
          part.hasInstance = true;
          expect(part.machine.fence).toBeGreaterThan(this.fences.at(-1) ?? 1_000);
          this.fences.push(part.machine.fence as number);
          this.started.push([id, state === undefined ? undefined : Number(Buffer.from(state.bytes).toString())]);
          this.most = Math.max(this.most, this.instances.length);
          later(20, () => part.machine.started(this.clock.now()));
        },
        stop: () =>
          later(20, () => {
            part.hasInstance = false;
            const bytes = Buffer.from(String(this.started.length));
            states.keep(NAME, { generation: part.machine.nextGeneration(), bytes });
            part.machine.stopped(true, this.clock.now());
          }),
      }),
    };
    return part;
  }
}

/** For tests without a handover. */
const NO_STATES = { generation: () => undefined, isArriving: () => false, moves: () => 0, pull: () => {} };

test("the chosen node starts an instance when all others have confirmed that they run none", async () => {
  const world = new World(1);
  world.choose("n2");
  expect(world.part("n2").machine.phase).toBe("claiming");
  await world.clock.advance(200);
  expect(world.part("n2").machine.phase).toBe("active");
  expect(world.started).toEqual([["n2", undefined]]);
});

test("the state of an instance goes to its successor only", async () => {
  const world = new World(1);
  world.choose("n2");
  await world.clock.advance(1_000);
  world.choose("n3");
  await world.clock.advance(2_000);
  world.choose("n1");
  await world.clock.advance(2_000);
  expect(world.started).toEqual([
    ["n2", undefined],
    ["n3", 1],
    ["n1", 2],
  ]);
});

test("an old state is not taken for the state of an instance that crashed", async () => {
  const world = new World(1);
  world.choose("n2");
  await world.clock.advance(1_000);
  world.choose("n3");
  await world.clock.advance(2_000);
  world.remove("n3");
  world.choose("n1", ["n1", "n2", "n4"]);
  await world.clock.advance(2_000);
  expect(world.started.at(-1)).toEqual(["n1", undefined]);
});

test("a node that does not answer is asked again, and waited for until it has left", async () => {
  const world = new World(1);
  world.loss = 1;
  world.choose("n1");
  await world.clock.advance(10_000);
  expect(world.part("n1").machine.waitingFor).toEqual(["n2", "n3", "n4"]);
  for (const id of ["n2", "n3"]) world.remove(id);
  world.loss = 0;
  await world.clock.advance(2 * RETRY_MS);
  expect(world.instances).toEqual(["n1"]);
});

test("a node grants a claim only when it knows the same members as the claimant", () => {
  const sent: [to: string, message: OwnershipMessage][] = [];
  const machine = new OwnershipMachine({
    selfId: "between",
    precedes: (other) => other < "between",
    retryMs: RETRY_MS,
    restartMs: 1_000,
    send: (to, message) => sent.push([to, message]),
    name: NAME,
    states: NO_STATES,
    start: () => {},
    stop: () => {},
  });
  const claimant = new OwnershipMachine({
    selfId: "a",
    precedes: () => false,
    retryMs: RETRY_MS,
    restartMs: 1_000,
    send: (to, message) => to === "between" && machine.receive("a", message, 0),
    name: NAME,
    states: NO_STATES,
    start: () => {},
    stop: () => {},
  });
  // This node is a member of two clusters that are about to merge.
  machine.review(undefined, new Set(["a", "b"]), 0);
  claimant.review("a", new Set(["between"]), 0);
  expect(sent).toEqual([]);
  claimant.review("a", new Set(["between", "b"]), 0);
  expect(sent).toMatchObject([["a", { kind: "grant" }]]);
});

test("an instance that stops by itself is replaced after a pause", async () => {
  const world = new World(1);
  world.choose("n1");
  await world.clock.advance(1_000);
  world.part("n1").machine.stopped(true, world.clock.now());
  expect(world.part("n1").machine.phase).toBe("idle");
  await world.clock.advance(2_000);
  expect(world.part("n1").machine.phase).toBe("active");
});

test.each(Array.from({ length: 60 }, (_, seed) => seed))(
  "there are never two instances, even if nodes disagree, and there is one when they agree (seed %i)",
  async (seed) => {
    const world = new World(seed);
    const random = seededRandom(`${seed} play`);
    const pick = <T>(values: readonly T[]): T => values[Math.floor(random() * values.length)] as T;
    for (let step = 0; step < 150; step++) {
      world.loss = pick([0, 0, 0.3, 0.9]);
      world.choose(
        pick([...IDS, undefined]),
        IDS.filter(() => random() < 0.6),
      );
      await world.clock.advance(random() * pick([5, 50, 1_500]));
    }
    world.loss = 0;
    world.choose("n3");
    await world.clock.advance(20_000);
    expect(world.instances).toEqual(["n3"]);
    expect(world.most).toBe(1);
    // No node crashed, so each instance received the state of the previous one.
    const states = world.started.map(([, state]) => state);
    expect(states).toEqual([undefined, ...states.slice(1).map((_, at) => at + 1)]);
  },
);

test.each(Array.from({ length: 40 }, (_, seed) => seed))(
  "the state survives while nodes leave one after the other and others claim, up to the last node (seed %i)",
  async (seed) => {
    const world = new World(seed);
    const random = seededRandom(`${seed} play`);
    world.choose("n1");
    await world.clock.advance(1_000);
    for (const id of ["n1", "n2", "n3"]) {
      const staying = IDS.slice(IDS.indexOf(id) + 1);
      const leaving = world.leave(id);
      await world.clock.advance(random() * 100);
      // Before the node has left, and before all others know that it leaves.
      for (const other of staying) world.choose(staying[0], [other]);
      await leaving;
      await world.clock.advance(random() * 1_000);
    }
    await world.clock.advance(5_000);
    const states = world.started.map(([, state]) => state);
    expect(states).toEqual([undefined, ...states.slice(1).map((_, at) => at + 1)]);
    expect(world.instances).toEqual(["n4"]);
  },
);

test("an instance that moves with many others runs until its next owner has asked all other nodes", () => {
  const machines = new Map<string, OwnershipMachine>();
  const messages: (() => void)[] = [];
  const log: string[] = [];
  let isReady = true;
  for (const id of ["a", "b", "c"]) {
    const machine: OwnershipMachine = new OwnershipMachine({
      ...{ selfId: id, name: NAME, states: NO_STATES, retryMs: RETRY_MS, restartMs: 1_000 },
      precedes: (other) => other < id,
      mayTakeOver: () => isReady,
      send: (to, message) => {
        log.push(`${id} ${message.kind}s to ${to}`);
        messages.push(() => machines.get(to)?.receive(id, message, 0));
      },
      start: () => {
        log.push(`${id} starts`);
        machine.started(0);
      },
      stop: () => {
        log.push(`${id} stops`);
        machine.stopped(true, 0);
      },
    });
    machines.set(id, machine);
  }
  const deliver = () => {
    for (let next = messages.shift(); next !== undefined; next = messages.shift()) next();
    return log.splice(0);
  };
  const choose = (chosen: string) => {
    for (const [id, machine] of machines) {
      machine.review(chosen, new Set([...machines.keys()].filter((other) => other !== id)), 0);
    }
    return deliver();
  };
  expect(choose("a")).toContain("a starts");
  isReady = false;
  expect(choose("b")).toEqual(["b claims to c", "c grants to b"]);
  isReady = true;
  machines.get("b")?.proceed(0);
  expect(deliver()).toEqual(["b claims to a", "a stops", "a grants to b", "b starts"]);
});
