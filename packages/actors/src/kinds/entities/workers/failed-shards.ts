import { backoffMs } from "@rollcall/core/internal";
import type { ActorServices } from "../../../kernel/index.js";
import { hostsKey } from "../../../sharding/index.js";
import { SHARDS } from "../shards/entity-name.js";
import type { ShardFailure } from "./balance.js";
import { GossipedTable } from "./gossiped-table.js";

/** How long a host asks for a shard to be moved, in milliseconds. */
const REQUEST_MS = 10_000;
/**
 * How long a host remembers a shard that no longer fails anywhere, in milliseconds. Only another attempt shows whether
 * the host was to blame, so the time begins short, and doubles with each relapse.
 */
const FIRST_MEMORY_MS = 300_000;
const MAX_MEMORY_MS = 3_600_000;

interface OwnFailure extends ShardFailure {
  readonly at: number;
  /** When any host last asked for a move of the shard. */
  lastAt: number;
}

/**
 * The shards whose workers have kept failing on a host. Each host advertises its own, so a new process has none.
 *
 * A host can be the cause, for example if it lacks a network route. A shard moves only if all its workers keep failing,
 * and failures of the store do not count. A worker that fails everywhere visits the hosts in turn, and keeps its
 * backoff. No healthy worker moves in exchange.
 *
 * So the shares stay uneven while a host remembers a shard: for 5 minutes after the shard's last move, and for up to an
 * hour after relapses. Meanwhile, the host still gets new keys and the workers of lost nodes.
 */
export class FailedShards {
  readonly #services: ActorServices;
  /**
   * The failed shards of all hosts. An entry has the position in place of a seat, and the failures in place of a
   * weight.
   */
  readonly #table: GossipedTable;
  readonly #own = new Map<number, OwnFailure>();
  /** By node id, and then by shard. */
  #byHost = new Map<string, Map<number, ShardFailure>>();
  #relapses = 0;
  #forgotAt = -Infinity;

  constructor(services: ActorServices, type: string, onChange: () => void) {
    this.#services = services;
    this.#table = new GossipedTable(services, `${hostsKey(type)}/failed`, onChange);
  }

  on(nodeId: string): ReadonlyMap<number, ShardFailure> | undefined {
    return this.#byHost.get(nodeId);
  }

  /** The failures in a row with which a shard is being passed on. Otherwise 0. */
  failuresOf(shard: number): number {
    return this.#highest(shard, "failures");
  }

  /** Asks for a move with the next {@link update}. @returns false if this node has just done so */
  add(shard: number, failures: number): boolean {
    const at = this.#services.node.clock.now();
    if (at < (this.#own.get(shard)?.at ?? -Infinity) + REQUEST_MS) return false;
    if (this.#forgotAt > -Infinity) this.#relapses = at - this.#forgotAt < MAX_MEMORY_MS ? this.#relapses + 1 : 0;
    this.#forgotAt = -Infinity;
    this.#own.set(shard, { position: this.#highest(shard, "position") + 1, failures, at, lastAt: at });
    return true;
  }

  /** Advertises the shards of this node, and reads those of all hosts. @returns when the next call is due */
  update(now: number): number {
    const nextAt = this.#publish(now);
    this.#byHost = new Map();
    this.#table.readAll((nodeId, shard, { seat, weight }) => {
      const shards = this.#byHost.getOrInsertComputed(nodeId, () => new Map<number, ShardFailure>());
      shards.set(shard, { position: seat, failures: weight });
    });
    return nextAt;
  }

  #publish(now: number): number {
    let nextAt = Infinity;
    if (this.#own.size === 0) return nextAt;
    const memoryMs = backoffMs(this.#relapses, FIRST_MEMORY_MS, MAX_MEMORY_MS);
    for (const [shard, own] of this.#own) {
      if (this.failuresOf(shard) > 0) own.lastAt = now;
      if (now < own.lastAt + memoryMs) continue;
      this.#own.delete(shard);
      this.#forgotAt = now;
    }
    const entries = Array.from({ length: SHARDS }, (_, shard) => {
      const own = this.#own.get(shard);
      if (own === undefined) return undefined;
      const isRequest = now < own.at + REQUEST_MS;
      nextAt = Math.min(nextAt, isRequest ? own.at + REQUEST_MS : own.lastAt + memoryMs);
      return { seat: own.position, weight: isRequest ? own.failures : 0 };
    });
    this.#table.publish(entries, false);
    return nextAt;
  }

  #highest(shard: number, field: keyof ShardFailure): number {
    return Math.max(0, ...Array.from(this.#byHost.values(), (shards) => shards.get(shard)?.[field] ?? 0));
  }
}
