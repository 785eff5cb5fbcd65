import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, startTask, type TaskRun } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { leaveWithin } from "../../../cluster/test/sides/leave-within.js";

/** What `gracefulShutdown` leaves to the node of a grace period of 120 s, in milliseconds. */
const WITHIN_MS = 115_000;

class Session extends DistributedActor.with("ask", "remind", "where") {
  readonly #events: string[];
  readonly #node: number;

  constructor(_key: string, events: string[], node: number) {
    super();
    this.#events = events;
    this.#node = node;
  }

  ask(): void {
    startTask(this.context.storage, "answer");
  }

  remind(): void {
    this.context.storage.setAlarm("answer", this.context.now());
  }

  async where(afterMs = 0): Promise<number> {
    if (afterMs > 0) await sleep(this.context.clock, afterMs);
    return this.#node;
  }

  async onAlarm(): Promise<void> {
    this.#events.push("began");
    await sleep(this.context.clock, 45_000);
  }

  async onTask(_name: string, { signal }: TaskRun): Promise<void> {
    this.#events.push("began");
    await sleep(this.context.clock, 90_000, signal);
    this.#events.push(signal.aborted ? "aborted" : "ended");
  }
}

/** Eight entities and a singleton, which are called from the last node. */
async function setUp(nodes: number, reentrant = false) {
  const [events, failures, errors]: [string[], unknown[], string[]] = [[], [], []];
  const logger = { debug() {}, info() {}, warn() {}, error: (_: object, message: string) => void errors.push(message) };
  const world = new SimulatedCluster({
    backend: true,
    configure: (settings) => void Object.assign(settings, { logger }),
  });
  const spec = { actor: Session, store: true, reentrant } as const;
  const add = async () => {
    const node = world.systems.length;
    const system = await world.start();
    const single = system.singleton.host("single", spec, "", events, node);
    return { system, single, type: entities(system).host("session", spec, events, node) };
  };
  for (let node = 1; node < nodes; node++) await add();
  const { single, type } = await add();
  await world.clock.advance(5_000);
  const some = (prefix: string) => Array.from({ length: 8 }, (_, key) => type.get(prefix + key));
  const all = [...some("s"), single];
  const call = (method: "ask" | "remind" | "where", sessions = all) =>
    world.clock.settle(Promise.all(sessions.map((session) => session[method]())));
  const poll = async (seconds: number, callMs = 0) => {
    for (let second = 0; second < seconds; second++) {
      for (const session of all) session.where(callMs).catch((error) => failures.push(error));
      await world.clock.advance(1_000);
    }
  };
  const count = (event: string) => events.filter((each) => each === event).length;
  const first = world.systems[0] as ClusterSystem;
  return Object.assign(world, { add, call, count, errors, failures, first, poll, some });
}

describe("a task", () => {
  it("keeps its shard when a node joins, is no problem meanwhile, and lets the shard move afterwards", async () => {
    await using world = await setUp(1);
    await world.call("ask");
    await world.add();
    await world.poll(80);
    const waitingMoves = expect.arrayContaining([expect.stringContaining("the move waits for onTask of")]);
    expect(world.first.cluster.explain().actors?.extensions).toMatchObject({
      entities: { session: { host: { problems: [], waitingMoves } } },
    });
    await world.poll(15);
    expect([world.count("began"), world.count("ended"), world.failures]).toEqual([9, 9, []]);
    expect(await world.call("where")).toContain(1);
  });

  it("is aborted if its node is downed while it waits to leave", async () => {
    await using world = await setUp(2);
    await world.call("ask");
    await world.poll(1);
    const left = leaveWithin(world.first, WITHIN_MS);
    await world.poll(5);
    world.systems[1]?.cluster.down(world.first.cluster.self);
    await world.clock.settle(left, 10_000);
    expect(world.count("aborted")).toBeGreaterThan(0);
  });

  it.each([1, 2])("ends before the first of %i nodes leaves, while another node joins", async (nodes) => {
    await using world = await setUp(nodes);
    await world.call("ask");
    await world.poll(1);
    const left = leaveWithin(world.first, WITHIN_MS);
    await world.poll(20);
    const { system } = await world.add();
    await world.poll(10);
    expect(system.cluster.membership.size).toBe(nodes + 1);
    await world.call("ask", world.some("new"));
    await world.poll(1);
    expect(world.count("began")).toBe(17);
    await world.poll(50);
    await world.clock.settle(left, 12_000);
    await world.clock.advance(40_000);
    expect([world.count("began"), world.count("ended"), world.failures, world.errors]).toEqual([17, 17, [], []]);
  });

  it.each([1, 2])("ends, and other keys can be called, if all %i nodes leave at once", async (nodes) => {
    await using world = await setUp(nodes);
    await world.call("ask");
    await world.poll(1);
    const left = Promise.all(world.systems.map((system) => leaveWithin(system, WITHIN_MS)));
    await world.poll(80);
    await world.call("where", world.some("new"));
    await world.clock.settle(left, 20_000);
    expect([world.count("began"), world.count("ended"), world.failures, world.errors]).toEqual([9, 9, [], []]);
  });

  it.each([
    [30_000, 19],
    [Infinity, 1],
  ])("is aborted in time for a clean handover within %d ms", async (withinMs, seconds) => {
    await using world = await setUp(2);
    await world.call("ask");
    await world.poll(1);
    void leaveWithin(world.first, withinMs);
    await world.poll(seconds);
    expect(world.count("aborted")).toBe(0);
    expect(await world.clock.settle(world.first.terminated, 3_000)).toEqual({ reason: "left" });
    await world.poll(100);
    expect([world.count("ended"), world.failures, world.errors]).toEqual([9, [], []]);
  });
});

describe("a reentrant actor", () => {
  it("serves during a long alarm when a node joins, and moves afterwards", async () => {
    await using world = await setUp(1, true);
    await world.call("remind");
    await world.add();
    await world.poll(50);
    expect([world.count("began"), world.failures, world.errors]).toEqual([9, [], []]);
    expect(await world.call("where")).toContain(1);
  });

  it.each([
    [WITHIN_MS, false],
    [30_000, true],
    [Infinity, true],
  ])("serves during a long alarm until its node has left within %d ms", async (withinMs, isGivenUp) => {
    await using world = await setUp(2, true);
    await world.call("remind");
    await world.poll(1);
    void leaveWithin(world.first, withinMs);
    await world.poll(50);
    expect([world.running.length, world.failures, world.errors.length > 0]).toEqual([1, [], isGivenUp]);
  });

  it.each(["joins", "leaves"])("moves although its calls always overlap, when a node %s", async (change) => {
    await using world = await setUp(change === "joins" ? 1 : 2, true);
    await world.poll(2, 2_000);
    if (change === "joins") await world.add();
    else void world.first.shutdown();
    await world.poll(15, 2_000);
    expect(await world.call("where")).toContain(1);
    expect([world.running.length, world.failures, world.errors]).toEqual([change === "joins" ? 2 : 1, [], []]);
  });
});
