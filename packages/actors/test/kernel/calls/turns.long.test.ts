import { CLUSTER_TOKENS, type ClusterSystem } from "@rollcall/cluster";
import { entities } from "@rollcall/entities";
import { topic } from "@rollcall/topics";
import { describe, expect, it } from "vitest";
import { BusyClock } from "../../../../core/test/support/busy-clock.js";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { type ActorRef, DistributedActor, deadLetters, withOptions } from "../../../src/index.js";

const MANY = 1_000;
/**
 * Maximum duration of a turn of the event loop if each piece of work takes one millisecond, in milliseconds. After 10 ms,
 * two batches of 32 steps can be under way if the work follows an `await`.
 */
const TURN_MS = 74;

class Worker extends DistributedActor.with("work", "workLater", "answer", "hang", "values") {
  readonly #work: () => void;

  constructor(work: () => void) {
    super();
    this.#work = work;
  }

  work(): void {
    this.#work();
  }

  async workLater(): Promise<void> {
    await undefined;
    this.#work();
  }

  answer(): void {}

  hang(): Promise<void> {
    return new Promise(() => {});
  }

  async *values(count: number, isWork: boolean): AsyncGenerator<number> {
    for (let at = 0; at < count; at++) {
      if (isWork) this.#work();
      yield at;
    }
  }
}

/** Works in one of its hooks. */
function workingIn(hook: "onActivate" | "onPassivate" | "onStop", work: () => void) {
  class Hooked extends DistributedActor.with("answer") {
    answer(): void {}
  }
  Object.assign(Hooked.prototype, { [hook]: work });
  return Hooked;
}

async function read(values: AsyncIterable<unknown>, count: number, use = () => {}): Promise<void> {
  let left = count;
  for await (const _ of values) {
    use();
    if (--left === 0) return;
  }
  throw new Error(`${left} values are missing`);
}

/** Two nodes whose clocks advance with each piece of work, and actors of one of them as both see them. */
async function scene() {
  const simulation = new Simulation();
  const start = async () => {
    const clock = new BusyClock(simulation.clock);
    const system = await simulation.start({
      configure: (settings) => {
        settings.actors.mailboxSize = 10;
        settings.register = (container) => container.registerInstance(CLUSTER_TOKENS.clock, clock);
      },
    });
    return { clock, system };
  };
  const [there, here] = [await start(), await start()];
  await simulation.join([here.system], there.system);
  await simulation.united([here.system, there.system]);
  const local = repeat(() => there.system.spawn(Worker, () => there.clock.work(1)));
  return {
    here: here.system,
    there: there.system,
    local,
    remote: local.map((worker) => here.system.resolve(Worker, String(worker))),
    /** Simulates the caller's work for each answer. */
    use: () => here.clock.work(1),
    settle: (promises: readonly Promise<unknown>[]) => simulation.clock.settle(Promise.all(promises)),
    advance: (ms: number) => simulation.clock.advance(ms),
    longest: () => Math.max(here.clock.longestTurnMs, there.clock.longestTurnMs),
    [Symbol.asyncDispose]: () => simulation[Symbol.asyncDispose](),
  };
}

type Scene = Awaited<ReturnType<typeof scene>>;

function repeat<T>(make: (at: number) => T): T[] {
  return Array.from({ length: MANY }, (_, at) => make(at));
}

/** Makes a thousand calls to one actor, or to several. */
function calls(actorsOf: (scene: Scene) => readonly ActorRef<Worker>[], method: "work" | "workLater") {
  return (scene: Scene) => {
    const workers = actorsOf(scene);
    return scene.settle(repeat((at) => (workers[at % workers.length] as ActorRef<Worker>)[method]()));
  };
}

/** Calls without an answer, and the work of their callers after that. */
function failures({ remote, use }: Scene, options: { timeoutMs?: number; signal?: AbortSignal } = {}) {
  return remote.map((worker) => withOptions(worker, options).hang().catch(use));
}

function watchers({ remote, use }: Scene, system: ClusterSystem) {
  return remote.map((worker) => {
    return new Promise<void>((resolve) => {
      system.watchTermination(worker, () => {
        use();
        resolve();
      });
    });
  });
}

describe("the event loop continues during a thousand of", () => {
  it.each<[string, (scene: Scene) => Promise<unknown>]>([
    ["calls to an actor of another node", calls(({ remote }) => remote.slice(0, 1), "work")],
    [
      "calls to an actor of another node that waits for something first",
      calls(({ remote }) => remote.slice(0, 1), "workLater"),
    ],
    ["calls to as many actors", calls(({ remote }) => remote, "work")],
    ["calls to as many actors that wait for something first", calls(({ remote }) => remote, "workLater")],
    ["calls to an actor of the same node", calls(({ local }) => local.slice(0, 1), "work")],
    ["calls to as many actors of the same node", calls(({ local }) => local, "workLater")],
    ["answers", ({ remote, settle, use }) => settle(remote.map((worker) => worker.answer().then(use)))],
    ["calls that time out", (scene) => scene.settle(failures(scene, {}))],
    ["calls that time out by their options", (scene) => scene.settle(failures(scene, { timeoutMs: 50 }))],
    [
      "calls that are aborted",
      (scene) => {
        const over = new AbortController();
        const failed = failures(scene, { signal: over.signal });
        over.abort();
        return scene.settle(failed);
      },
    ],
    [
      "calls in flight to a node that goes down, and watchers of its actors",
      (scene) => {
        const reported = [...failures(scene), ...watchers(scene, scene.here)];
        scene.here.cluster.down(scene.there.cluster.self);
        return scene.settle(reported);
      },
    ],
    [
      "calls that wait for an actor that is stopped",
      ({ here, settle, use }) => {
        const worker = here.spawn({ actor: Worker, mailboxSize: MANY }, use);
        const held = withOptions(worker, { timeoutMs: 100 }).hang().catch(use);
        const waiting = repeat(() => worker.answer().catch(use));
        void held.then(() => here.stopActor(worker));
        return settle([held, ...waiting]);
      },
    ],
    [
      "dead letters",
      ({ here, settle, use }) => {
        const missing = here.resolve(Worker, { node: here.cluster.self, name: "missing" });
        return settle([read(deadLetters(here), MANY, use), ...repeat(() => missing.answer().catch(() => {}))]);
      },
    ],
    [
      "values that a generator yields",
      ({ remote, settle }) => settle(remote.slice(0, 1).map((worker) => read(worker.values(MANY, true), MANY))),
    ],
    [
      "values that a caller reads",
      ({ remote, settle, use }) =>
        settle(remote.slice(0, 1).map((worker) => read(worker.values(MANY, false), MANY, use))),
    ],
    [
      "subscribers of a topic",
      async ({ here, settle, there, use }) => {
        const subscriptions = repeat(() => topic(here, "news").subscribe());
        const reading = subscriptions.map((subscription) => read(subscription, 2, use));
        await settle(subscriptions.map(({ ready }) => ready));
        await settle([...reading, ...[1, 2].map((value) => topic(there, "news").publish(value))]);
      },
    ],
    [
      "subscribers of the cluster's events",
      ({ here, settle, there, use }) => settle([...repeat(() => read(here.cluster.events, 2, use)), there.shutdown()]),
    ],
    [
      "calls that are aborted while they wait for a singleton",
      ({ here, settle, use }) => {
        const over = new AbortController();
        const missing = withOptions(here.singleton.proxy("missing", Worker), { signal: over.signal });
        const failed = repeat(() => missing.answer().catch(use));
        over.abort();
        return settle(failed);
      },
    ],
    [
      "actors that stop because their node leaves",
      ({ here, settle, use }) => {
        const actor = workingIn("onStop", use);
        repeat(() => here.spawn(actor));
        return settle([here.shutdown()]);
      },
    ],
    ...(["onActivate", "onPassivate", "onStop"] as const).map((hook): [string, (scene: Scene) => Promise<void>] => [
      `entities that work in ${hook}`,
      async ({ advance, here, settle, use }) => {
        const rooms = entities(here).host("room", { actor: workingIn(hook, use), idleMs: 10_000 });
        await settle(repeat((at) => rooms.get(String(at)).answer()));
        await advance(20_000);
      },
    ]),
  ])("%s", async (_, run) => {
    await using world = await scene();
    await run(world);
    expect(world.longest()).toBeGreaterThan(0);
    expect(world.longest()).toBeLessThanOrEqual(TURN_MS);
  });
});

it("an actor with a thousand calls does not delay other actors, and refuses none", async () => {
  await using world = await scene();
  const [busy, other] = world.remote as [ActorRef<Worker>, ActorRef<Worker>];
  const order: string[] = [];
  const long = repeat(() => busy.work().then(() => order.push("busy")));
  const short = other.answer().then(() => order.push("other"));
  await world.settle([...long, short]);
  expect(order).toHaveLength(MANY + 1);
  expect(order.indexOf("other")).toBeLessThan(MANY / 4);
});

it("calls of one turn share a frame, also while the other node acknowledges frames", async () => {
  await using world = await scene();
  const { here, remote, settle } = world;
  const [worker] = remote;
  const sent = () => here.cluster.explain().associations.sentFrames;
  const before = sent();
  const rounds = 200;
  const caller = async () => {
    for (let round = 0; round < rounds; round++) await worker?.answer();
  };
  await settle([caller(), caller(), caller(), caller()]);
  // A few more carry acknowledgements and pings.
  expect(sent() - before).toBeLessThan(rounds * 1.05);
});
