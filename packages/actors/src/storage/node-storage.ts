import { Alarm } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import type { ClusterChange } from "@rollcall/membership";
import type { AlarmsExplanation, StorageExplanation } from "../definition/actor-storage.js";
import { Sightings } from "../identity/sightings.js";
import type { ActorServices } from "../lifecycle/actor-services.js";
import { LiveBytes } from "../requests/live-bytes.js";
import { StoreQueue } from "../requests/store-queue.js";
import { Tenancy } from "../tenure/tenancy.js";
import { Witnesses } from "../tenure/witnesses.js";
import { LoneAttempt } from "./lone-attempt.js";
import { SuspectedAlarms } from "./suspected-alarms.js";

/** How often the node checks whether its process has stood still, and for how long that counts. In milliseconds. */
const TICK_MS = 1_000;
const PAUSE_MS = 2_000;
/** Time in which a node that has stood still learns whether it was downed, in milliseconds. */
const QUIET_MS = 1_000;
/** A process that stands still again and again is quiet only this often, so that its alarms fire. In milliseconds. */
const QUIET_EVERY_MS = 10_000;

/** Default of `maxLiveBytes`. Objects take several times the size of their JSON, and a commit copies them. */
const SHARE_OF_HEAP = 1 / 16;

const TOPIC = "$alarms";

/** An alarm that the store has under another shard than that of its key. */
export interface StrayAlarm {
  readonly collection: string;
  readonly key: string;
  readonly at: number;
}

const known = new WeakMap<ActorServices, NodeStorage>();

/** One store, as one node uses it. */
export interface StoreUse {
  readonly queue: StoreQueue;
  readonly tenancy: Tenancy;
}

/** The alarms of one type. */
export interface NodeAlarms {
  explain(): AlarmsExplanation | undefined;
  /** A member is down without having left. Its last commits may still arrive, or it may go on behind a partition. */
  doubt(): void;
  /** Another node has listed an alarm, perhaps of this type. */
  listed?(alarm: StrayAlarm): void;
}

/** The stores of one node. */
export class NodeStorage {
  /** @deprecated Always 0. */
  doubts = 0;
  readonly alarms = new Set<NodeAlarms>();
  readonly live: LiveBytes;
  readonly lone: LoneAttempt;
  readonly suspected: SuspectedAlarms;
  readonly #services: ActorServices;
  readonly #uses = new Map<Store, StoreUse>();
  /** Tells the owner of a key of its alarm. */
  readonly tell: (nodeId: string, alarm: StrayAlarm) => void;
  readonly #witnesses: Witnesses;
  readonly #sightings: Sightings;
  readonly #tick: Alarm;
  #tickedAt: number;
  #quietSince = -Infinity;

  static of(services: ActorServices): NodeStorage {
    if (!known.has(services)) known.set(services, new NodeStorage(services));
    return known.get(services) as NodeStorage;
  }

  static explain(services: ActorServices): StorageExplanation | undefined {
    const storage = known.get(services);
    if (storage === undefined) return undefined;
    return {
      stores: [...storage.#uses.values()].map(({ queue, tenancy }) => ({ ...queue.explain(), ...tenancy.explain() })),
      alarms: [...storage.alarms].flatMap((alarms) => alarms.explain() ?? []),
      live: { bytes: storage.live.bytes, maxBytes: storage.live.limit },
    };
  }

  private constructor(services: ActorServices) {
    const { clock, heapBytes, settings } = services.node;
    this.#services = services;
    this.live = new LiveBytes(
      services.node,
      settings.maxLiveBytes ?? Math.floor((heapBytes?.() ?? Infinity) * SHARE_OF_HEAP),
    );
    this.lone = new LoneAttempt(clock);
    this.suspected = new SuspectedAlarms(services);
    this.#tickedAt = clock.now();
    this.#witnesses = new Witnesses(services, () => Array.from(this.#uses.values(), ({ tenancy }) => tenancy));
    this.#sightings = new Sightings(services, (tenant) => {
      const uses = [...this.#uses.values()];
      return uses.find(({ tenancy }) => [...tenancy.tenants].some(({ name }) => name === tenant))?.queue;
    });
    const receive = (_: string, alarm: unknown) => {
      for (const alarms of this.alarms) alarms.listed?.(alarm as StrayAlarm);
    };
    // The next listing has the alarm again, so a message may be lost.
    this.tell = services.connect(TOPIC, { receive });
    this.#tick = new Alarm(clock, (now) => {
      this.quietMs();
      this.#tick.ringAt(now + TICK_MS);
    });
    this.#tick.ringAt(clock.now() + TICK_MS);
    services.onChange((change) => this.#changed(change));
    services.onStop(() => {
      this.#tick.stop();
      this.live.stop();
      for (const { queue, tenancy } of this.#uses.values()) {
        queue.stop();
        tenancy.stop();
      }
    });
  }

  /** @deprecated Use {@link use}. */
  queueOf(store: Store): StoreQueue {
    return this.use(store).queue;
  }

  use(store: Store): StoreUse {
    const { node } = this.#services;
    if (!this.#uses.has(store)) {
      const queue = new StoreQueue(store, node, this.live);
      const peers = { services: this.#services, sightings: this.#sightings };
      const tenancy = new Tenancy(peers, queue, this.#uses.size, this.#witnesses);
      queue.store.onDoubt = (hasGoneBack) => {
        if (hasGoneBack) tenancy.tenure.restart();
        for (const alarms of this.alarms) alarms.doubt();
      };
      this.#uses.set(store, { queue, tenancy });
    }
    return this.#uses.get(store) as StoreUse;
  }

  /** How long the node should begin no work of its own, because it has just woken from a pause. */
  quietMs(): number {
    const now = this.#services.node.clock.now();
    if (now - this.#tickedAt > TICK_MS + PAUSE_MS && now >= this.#quietSince + QUIET_EVERY_MS) this.#quietSince = now;
    this.#tickedAt = now;
    return Math.max(0, this.#quietSince + QUIET_MS - now);
  }

  #changed(change: ClusterChange): void {
    if (change.kind === "leadership") return;
    const { node, reachability } = change.member;
    if (change.kind === "reachability") {
      if (reachability === "unreachable") for (const { tenancy } of this.#uses.values()) tenancy.watch(node.id);
    } else if (change.to === "down" && !this.#services.node.hasLeft(node.id)) {
      for (const { tenancy } of this.#uses.values()) tenancy.follow(node.id);
      for (const alarms of this.alarms) alarms.doubt();
    }
  }
}
