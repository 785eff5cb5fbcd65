import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { Counter, hostAll, KEYS, Log } from "../../support/counter.js";

/** Stops itself after each call. */
class Task extends DistributedActor.with("run") {
  readonly #handled: number[];
  readonly #work: () => Promise<void>;

  constructor(_key: string, handled: number[], work: () => Promise<void>) {
    super();
    this.#handled = handled;
    this.#work = work;
  }

  async run(number: number): Promise<void> {
    this.#handled.push(number);
    await this.#work();
    void this.context.stop();
  }

  override onStop(): Promise<void> {
    return this.#work();
  }
}

describe("entities", () => {
  it("each key has one instance in the cluster, which all nodes call", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(3);
    const log = new Log();
    const refs = hostAll(systems, log);
    const counts = KEYS.map((key) => Promise.all(refs.map((counters) => counters.get(key).add())));
    const seen = await simulation.clock.settle(Promise.all(counts));
    expect(seen.map((each) => each.sort())).toEqual(KEYS.map(() => [1, 2, 3]));
    expect(log.most).toBe(1);
    await simulation.clock.advance(1_000);
    const places = await simulation.clock.settle(Promise.all(KEYS.map((key) => refs[0]?.get(key).where())));
    const hosts = new Set(places.map((place) => place));
    expect(hosts.size).toBe(3);
  });

  it("a rolling restart of all nodes loses no state and no call", async () => {
    await using simulation = new Simulation({ discovery: true });
    const log = new Log();
    const systems: ClusterSystem[] = [];
    for (let at = 0; at < 3; at++) systems.push(await simulation.start());
    hostAll(systems, log);
    await simulation.united(systems);
    let rounds = 0;
    const add = async (system: ClusterSystem) => {
      rounds++;
      const refs = entities(system).proxy("counter", Counter);
      const counts = await simulation.clock.settle(Promise.all(KEYS.map((key) => refs.get(key).add())));
      expect(counts).toEqual(KEYS.map(() => rounds));
    };
    for (let at = 0; at < 3; at++) {
      await add(systems[at] as ClusterSystem);
      const left = systems[at]?.shutdown();
      await add(systems[(at + 1) % 3] as ClusterSystem);
      await simulation.clock.settle(left as Promise<void>);
      systems[at] = await simulation.start();
      hostAll([systems[at] as ClusterSystem], log);
      await add(systems[(at + 1) % 3] as ClusterSystem);
      await simulation.united(systems);
    }
    await add(systems[0] as ClusterSystem);
    expect(log.most).toBe(1);
  });

  it("keys have one owner while nodes start together, and pause briefly in restarts under load", async () => {
    await using simulation = new Simulation({ discovery: true });
    const log = new Log();
    const systems: ClusterSystem[] = [];
    for (let at = 0; at < 5; at++) systems.push(await simulation.start());
    hostAll(systems, log);
    const caller = await simulation.start();
    await simulation.united([...systems, caller]);
    const refs = entities(caller).proxy("counter", Counter);
    const failures: unknown[] = [];
    let longestMs = 0;
    let made = 0;
    const call = () => {
      const begunAt = simulation.clock.now();
      const ended = () => {
        longestMs = Math.max(longestMs, simulation.clock.now() - begunAt);
      };
      const key = KEYS[made++ % KEYS.length] as string;
      refs
        .get(key)
        .add()
        .then(ended, (error) => failures.push(error));
      timer = simulation.clock.schedule(2, call);
    };
    let timer = simulation.clock.schedule(0, call);
    await simulation.clock.advance(500);
    longestMs = 0;
    for (const [at, system] of systems.entries()) {
      await simulation.clock.settle(system.shutdown());
      systems[at] = await simulation.start();
      hostAll([systems[at] as ClusterSystem], log);
      await simulation.clock.settle((systems[at] as ClusterSystem).cluster.joined());
      await simulation.clock.advance(300);
    }
    timer.cancel();
    await simulation.clock.advance(100);
    expect(failures).toEqual([]);
    expect(longestMs).toBeLessThan(100);
    expect(log.most).toBe(1);
    const counts = await simulation.clock.settle(Promise.all(KEYS.map((key) => refs.get(key).add())));
    expect(counts.reduce((sum, count) => sum + count, 0)).toBe(made + KEYS.length);
  });

  it("keys move although some members only call the type, and others do not use entities", async () => {
    await using simulation = new Simulation();
    const [a, b, caller] = await simulation.form(4);
    hostAll([a, b]);
    const refs = entities(caller).proxy("counter", Counter);
    const add = () => simulation.clock.settle(Promise.all(KEYS.map((key) => refs.get(key).add())));
    expect(new Set(await add())).toEqual(new Set([1]));
    await simulation.clock.settle(a.shutdown());
    expect(new Set(await add())).toEqual(new Set([2]));
  });

  it("an idle entity is passivated, and has its state when it is called again", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(2);
    const log = new Log();
    const [refs] = hostAll(systems, log, { idleMs: 1_000 });
    await simulation.clock.settle(Promise.all([refs?.get("a").add(), refs?.get("a").add()]));
    expect(log.active.get("a")).toBe(1);
    await simulation.clock.advance(2_000);
    expect(log.active.get("a")).toBe(0);
    expect(await simulation.clock.settle(refs?.get("a").add() as Promise<number>)).toBe(3);
  });

  it("calls that wait for an entity that stops itself go to its next instance, before later calls", async () => {
    await using simulation = new Simulation();
    const [host, caller] = await simulation.form(2);
    const handled: number[] = [];
    const pause = () => new Promise<void>((resolve) => void simulation.clock.schedule(3, resolve));
    entities(host).host("task", Task, handled, pause);
    const task = entities(caller).proxy("task", Task).get("a");
    await simulation.clock.advance(1_000);
    const calls: Promise<void>[] = [];
    for (let number = 1; number <= 30; number++) {
      calls.push(task.run(number));
      await simulation.clock.advance(0.4);
    }
    await simulation.clock.settle(Promise.all(calls));
    expect(handled).toEqual(Array.from({ length: 30 }, (_, at) => at + 1));
  });

  it("after a crash, the keys of the node start elsewhere without their state", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(3);
    const refs = hostAll(systems);
    const add = () => Promise.all(KEYS.map((key) => refs[0]?.get(key).add()));
    await simulation.clock.advance(1_000);
    await simulation.clock.settle(add());
    simulation.kill(systems[2]);
    await simulation.clock.until(() => systems[0].cluster.membership.size === 2, 20_000, "that the node is removed");
    const counts = await simulation.clock.settle(add());
    expect(new Set(counts)).toEqual(new Set([1, 2]));
  });
});
