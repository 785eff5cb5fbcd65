import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { SIDE_RULES } from "./rules.ts";
import type { SupervisedWorld } from "./supervised-world.ts";

const KEYS = ["a", "b", "c", "d", "e", "f"];
const CALL_EVERY_MS = 400;
/** In a large cluster, about so many nodes host and call. The time to form one grows with the square of that. */
const BUSY_NODES = 12;
/** A node that wakes from a pause has so long to stop the instances that it still has, in milliseconds. */
const WAKING_MS = 2_100;

interface Instance {
  readonly system: ClusterSystem;
  readonly startedAt: number;
}

/** Whether a node hosts and calls. */
export const isBusy = (number: number, size: number) => number <= 2 || number % Math.ceil(size / BUSY_NODES) === 0;

/** A singleton, entities and a job on the nodes, which report when they run. */
export class OwnersProgram {
  readonly #world: SupervisedWorld;
  /** By what they are, such as `the singleton`. */
  readonly #instances = new Map<string, Set<Instance>>();
  readonly #pausedUntil = new WeakMap<ClusterSystem, number>();

  constructor(world: SupervisedWorld) {
    this.#world = world;
  }

  /** The running nodes with an instance of the singleton. */
  get singletonHosts(): ClusterSystem[] {
    return this.#running("the singleton").map(({ system }) => system);
  }

  pause(system: ClusterSystem, ms: number): void {
    this.#pausedUntil.set(system, Math.max(this.#world.now + ms, this.#pausedUntil.get(system) ?? 0));
    this.#world.cluster.pause(system, ms);
  }

  start(system: ClusterSystem, number: number): void {
    if (!isBusy(number, this.#world.plan.size)) return;
    const program = this;
    class Owned extends DistributedActor.with("work") {
      #instance: Instance | undefined;
      readonly #what: string;
      constructor(key = "") {
        super();
        this.#what = key === "" ? "the singleton" : `the entity ${key}`;
      }
      onActivate() {
        this.#instance = program.#began(this.#what, system);
      }
      work() {
        program.#works(this.#what, this.#instance as Instance);
      }
      override onStop() {
        program.#ended(this.#what, this.#instance);
      }
    }
    const singleton = system.singleton.host("owned", Owned);
    const keys = entities(system).host("owned", Owned);
    schedule(system, "owned", "*/5 * * * * *", ({ signal }) => {
      const run = this.#began("the job", system);
      this.#works("the job", run);
      return new Promise<void>((resolve) => {
        const end = () => {
          timer.cancel();
          this.#ended("the job", run);
          resolve();
        };
        const timer = this.#world.cluster.clockOf(system).schedule(4_500, end);
        signal.addEventListener("abort", end);
      });
    });
    let turn = number;
    const call = () => {
      if (!this.#world.cluster.isRunning(system)) return;
      // Calls fail during partitions. What matters is where they are handled.
      void Promise.allSettled([singleton.work(), keys.get(KEYS[turn++ % KEYS.length] as string).work()]);
      this.#checkDown(system);
      this.#world.cluster.clockOf(system).schedule(CALL_EVERY_MS, call);
    };
    call();
  }

  #began(what: string, system: ClusterSystem): Instance {
    const world = this.#world;
    world.tell(`${system.cluster.self.host} starts ${what}`);
    for (const { system: other } of this.#running(what)) {
      if (world.now < (this.#pausedUntil.get(other) ?? -Infinity) + WAKING_MS) continue;
      this.#twice(`${system.cluster.self} starts ${what}, which still runs on ${other.cluster.self}`);
    }
    const instance = { system, startedAt: world.now };
    this.#instances.set(what, (this.#instances.get(what) ?? new Set()).add(instance));
    return instance;
  }

  #works(what: string, { startedAt, system }: Instance): void {
    const { self, situation } = system.cluster;
    if (situation.code === "DOWN")
      this.#world.violate(SIDE_RULES.downStops, `${self} is down, and ${what} works there`);
    const later = this.#running(what).find((other) => other.startedAt > startedAt);
    if (later) this.#twice(`${what} works on ${self} after it has started on ${later.system.cluster.self}`);
  }

  #ended(what: string, instance: Instance | undefined): void {
    if (instance === undefined || !this.#instances.get(what)?.delete(instance)) return;
    this.#world.tell(`${instance.system.cluster.self.host} stops ${what}`);
  }

  #checkDown(system: ClusterSystem): void {
    if (system.cluster.situation.code !== "DOWN") return;
    // It may have gone down in this very moment.
    this.#world.cluster.clockOf(system).schedule(10, () => {
      for (const what of this.#instances.keys()) {
        if (!this.#running(what).some((instance) => instance.system === system)) continue;
        this.#world.violate(SIDE_RULES.downStops, `${system.cluster.self} is down, and ${what} still runs there`);
      }
    });
  }

  #twice(what: string): void {
    if (this.#world.plan.strategy !== "timeoutDowning") this.#world.violate(SIDE_RULES.oneInstance, what);
  }

  #running(what: string): Instance[] {
    return [...(this.#instances.get(what) ?? [])].filter(({ system }) => this.#world.cluster.isRunning(system));
  }
}
