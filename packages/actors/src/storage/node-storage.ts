import { Alarm } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import type { ClusterChange } from "@rollcall/membership";
import type { AlarmsExplanation, StorageExplanation } from "../definition/actor-storage.js";
import type { ActorServices } from "../lifecycle/actor-services.js";
import { StoreQueue } from "./store-queue.js";

/** How often the node checks whether its process has stood still, and for how long that counts. In milliseconds. */
const TICK_MS = 1_000;
const PAUSE_MS = 2_000;
/** Time in which a node that has stood still learns whether it was downed, in milliseconds. */
const QUIET_MS = 1_000;
/** A process that stands still again and again is quiet only this often, so that its alarms fire. In milliseconds. */
const QUIET_EVERY_MS = 10_000;
/** A downed member that was only paused may load states until about this long afterwards, in milliseconds. */
const THAW_MS = 30_000;

const known = new WeakMap<ActorServices, NodeStorage>();

/** The stores of one node, and the events after which another node may have loaded the states of its actors. */
export class NodeStorage {
  /** Counts those events. An instance that has not been confirmed since the last one is, before its next call. */
  doubts = 0;
  /** The types with alarms. */
  readonly alarms = new Set<{ explain(): AlarmsExplanation | undefined }>();
  readonly #services: ActorServices;
  readonly #queues = new Map<Store, StoreQueue>();
  readonly #tick: Alarm;
  readonly #thaw: Alarm;
  #tickedAt: number;
  #quietSince = -Infinity;
  #hasDowned = false;

  static of(services: ActorServices): NodeStorage {
    if (!known.has(services)) known.set(services, new NodeStorage(services));
    return known.get(services) as NodeStorage;
  }

  static explain(services: ActorServices): StorageExplanation | undefined {
    const storage = known.get(services);
    if (storage === undefined) return undefined;
    return {
      stores: [...storage.#queues.values()].map((queue) => queue.explain()),
      alarms: [...storage.alarms].flatMap((alarms) => alarms.explain() ?? []),
    };
  }

  private constructor(services: ActorServices) {
    const { clock } = services.node;
    this.#services = services;
    this.#tickedAt = clock.now();
    this.#thaw = new Alarm(clock, () => this.doubts++);
    this.#tick = new Alarm(clock, (now) => {
      this.quietMs();
      this.#tick.ringAt(now + TICK_MS);
    });
    this.#tick.ringAt(clock.now() + TICK_MS);
    services.onChange((change) => this.#changed(change));
    services.onStop(() => {
      this.#tick.stop();
      this.#thaw.stop();
      for (const queue of this.#queues.values()) queue.stop();
    });
  }

  queueOf(store: Store): StoreQueue {
    if (!this.#queues.has(store)) this.#queues.set(store, new StoreQueue(store, this.#services.node));
    return this.#queues.get(store) as StoreQueue;
  }

  /** How long the node should begin no work of its own, because it has just woken from a pause. */
  quietMs(): number {
    const now = this.#services.node.clock.now();
    if (now - this.#tickedAt > TICK_MS + PAUSE_MS) {
      this.doubts++;
      if (now >= this.#quietSince + QUIET_EVERY_MS) this.#quietSince = now;
    }
    this.#tickedAt = now;
    return Math.max(0, this.#quietSince + QUIET_MS - now);
  }

  #changed(change: ClusterChange): void {
    if (change.kind !== "membership") return;
    const { from, member, to } = change;
    // A node that leaves by itself has ended its work. Any other one may go on, behind a broken network.
    if (to === "down" && (from !== "leaving" || member.reachability === "unreachable")) {
      this.#hasDowned = true;
      this.doubts++;
      this.#thaw.ringAt(this.#services.node.clock.now() + THAW_MS);
    }
    // The other side of a partition has come back, or two clusters merge.
    if (from === undefined && (this.#hasDowned || to === "up")) this.doubts++;
  }
}
