import type { MisbehavingNode, MisbehavingWorld } from "../../misbehaving/misbehaving-world.ts";
import { GUARANTEES } from "../rules.ts";
import type { Conditions } from "./conditions.ts";

/** After a pause, a node is suspended within 4 s, and stops its instances within 3.5 s more. In milliseconds. */
const WAKING_MS = 7_500;

export interface Instance {
  readonly key: string;
  readonly node: MisbehavingNode;
  /** The number of its methods and handlers that await something which can take more than a second. */
  slowWork: number;
  hasStopped?: boolean;
}

/** Where the entities and singletons run, as their hooks report it. */
export class Instances {
  readonly #world: MisbehavingWorld;
  readonly #conditions: Conditions;
  /** By key, in the order of their starts. */
  readonly #started = new Map<string, Instance[]>();

  constructor(world: MisbehavingWorld, conditions: Conditions) {
    this.#world = world;
    this.#conditions = conditions;
  }

  starts(instance: Instance): void {
    const world = this.#world;
    const { key, node } = instance;
    world.tell(`${key} starts on ${node.host}`);
    const running = (this.#started.get(key) ?? []).filter(
      (old) => (!old.hasStopped || old.slowWork > 0) && world.cluster.isRunning(old.node.system),
    );
    for (const old of running) this.#checkOverlap(old, instance);
    this.#started.set(key, [...running, instance]);
  }

  stops(instance: Instance): void {
    this.#world.tell(`${instance.key} stops on ${instance.node.host}`);
    instance.hasStopped = true;
  }

  /** A method or an alarm of a stored actor begins. */
  works(instance: Instance): void {
    if (this.#started.get(instance.key)?.at(-1) === instance) return;
    this.#world.violate(GUARANTEES.owner, `${instance.key} on ${instance.node.host} was replaced`);
  }

  #checkOverlap(old: Instance, { key, node }: Instance): void {
    const world = this.#world;
    const { hasOneCluster, isHealthy } = this.#conditions;
    if (!hasOneCluster || world.now < (old.node.pausedUntil ?? -Infinity) + WAKING_MS) return;
    const message = `${key} starts on ${node.host}, and still runs on ${old.node.host}`;
    if (old.slowWork === 0) world.violate(GUARANTEES.oneInstance, message);
    else if (isHealthy) world.violate(GUARANTEES.oneHandler, message);
  }
}
