import { nameOf, shardOf } from "../../../../packages/actors/src/kinds/entities/shards/entity-name.js";
import type { MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { APPLICATION_RULES as RULES } from "./rules.ts";
import { type Call, chainOf, type Host } from "./work.ts";

// These times follow docs/production/deploys.md. They are not imported, so that a fault in the code cannot move them.
/** The least time that `system.shutdown()` gives to calls and hooks. */
const SHUTDOWN_MS = 10_000;
/** The share of a limited leave that calls and hooks get. */
const WORK_SHARE = 0.9;
/** The most time that a node keeps for the steps after its handover. */
const FAREWELL_MS = 500;
/** The default timeout of a call. */
const CALL_MS = 5_000;

const shardOfRoom = (key: string) => shardOf(nameOf("room", key));

/** What an instance of a room notes about itself. */
export interface RoomInstance {
  readonly key: string;
  readonly host: Host;
  count: number;
  /** The number of calls and hooks in progress. */
  working: number;
  /** When the last call or hook ended. */
  workedUntil: number;
  hasPassivated: boolean;
}

interface Leave {
  /** The earliest moment at which the node may give up a key. Tasks and progress delay the real moment. */
  readonly timeIsUp: number;
  endedAt: number;
  /** `terminated.lostStates` */
  counted: number;
  readonly lostKeys: string[];
}

/** Judges what the application observes. */
export class Audit {
  readonly #world: MisbehavingWorld;
  readonly #rooms = new Map<string, RoomInstance>();
  /** The highest count that each account has confirmed. */
  readonly #confirmed = new Map<string, number>();
  readonly #leaves = new Map<Host, Leave>();
  /** By shard: until when one of its rooms has hung, because it waited for a call back. */
  readonly #hungUntil = new Map<number, number>();
  readonly #failures: { readonly call: Call; readonly message: string }[] = [];

  constructor(world: MisbehavingWorld) {
    this.#world = world;
  }

  get now(): number {
    return this.#world.now;
  }

  /** One call for each key that has a state. The calls show whether the states have arrived. */
  get probes(): Call[] {
    return [
      ...Array.from(this.#rooms.keys(), (key) => ({ type: "room", key }) as const),
      ...Array.from(this.#confirmed.keys(), (key) => ({ type: "account", key }) as const),
    ];
  }

  activated(instance: RoomInstance, state: number | undefined): void {
    const { key } = instance;
    const previous = this.#rooms.get(key);
    this.#rooms.set(key, instance);
    if (previous !== undefined && state === undefined) this.#lost(previous);
    else if (state !== previous?.count || previous?.hasPassivated === false) {
      const last = previous?.hasPassivated ? `ended with ${previous.count}` : "handed over nothing";
      this.#world.violate(RULES.rightState, `Room ${key} starts with ${state}. Its last instance ${last}.`);
    }
  }

  /** @param add calls the account, and returns its new count */
  async checkCount(key: string, add: () => Promise<number>): Promise<void> {
    const before = this.#confirmed.get(key) ?? 0;
    const count = await add();
    if (count <= before) this.#world.violate(RULES.rightState, `Account ${key} counts ${count} after ${before}.`);
    this.#confirmed.set(key, Math.max(count, this.#confirmed.get(key) ?? 0));
  }

  failed(call: Call, message: string): void {
    const keys = chainOf(call).map(({ key, type }) => `${type} ${key}`);
    const failure = `A call to ${keys.join(", then ")} failed at ${Math.round(this.now)} ms. ${message}`;
    this.#world.tell(failure);
    const isTimeout = message.includes("did not respond");
    const hasWaitedBehind = ({ key, type }: Call) =>
      type === "room" && this.now < (this.#hungUntil.get(shardOfRoom(key)) ?? -Infinity) + CALL_MS;
    if (isTimeout && this.#callsBackToLeavingNode(call)) this.#hungUntil.set(shardOfRoom(call.key), this.now);
    else if (!(isTimeout && chainOf(call).some(hasWaitedBehind))) this.#failures.push({ call, message: failure });
  }

  /** @param withinMs infinite for `system.shutdown()` */
  leaves(host: Host, withinMs: number): void {
    const workMs = withinMs === Infinity ? SHUTDOWN_MS : WORK_SHARE * (withinMs - FAREWELL_MS);
    this.#leaves.set(host, { timeIsUp: this.now + workMs, endedAt: Infinity, counted: 0, lostKeys: [] });
  }

  /** @param leftMs the rest of the grace period */
  ended(host: Host, lostStates: number, leftMs: number): void {
    const leave = this.#leaves.get(host) as Leave;
    leave.endedAt = this.now;
    leave.counted = lostStates;
    if (leftMs < 0) this.#world.violate(RULES.withinGrace, `${host.name} ends ${Math.round(-leftMs)} ms too late.`);
  }

  /** Call it after the {@link probes}, when all losses are known. A hanging key has lost its state by then. */
  checkAtEnd(): void {
    const stuckShards = new Set<number>();
    for (const [{ name }, { counted, lostKeys }] of this.#leaves) {
      for (const key of lostKeys) stuckShards.add(shardOfRoom(key));
      if (counted >= lostKeys.length) continue;
      this.#world.violate(RULES.countsLoss, `${name} has lost ${lostKeys.length} states, and counted ${counted}.`);
    }
    const isStuck = ({ key, type }: Call) => type === "room" && stuckShards.has(shardOfRoom(key));
    const failures = this.#failures.filter(({ call }) => !chainOf(call).some(isStuck));
    const [first] = failures;
    if (first !== undefined) this.#world.violate(RULES.noFailure, `${failures.length} in all. ${first.message}`);
  }

  /** Whether a room on a leaving node waits for a call back from a node that stays. See docs/internals/sharding.md. */
  #callsBackToLeavingNode(call: Call): boolean {
    const [first, middle, last] = chainOf(call).map(({ key, type }) => type === "room" && this.#rooms.get(key));
    if (!first || !middle || last !== first) return false;
    return first.working > 0 && this.#leaves.has(first.host) && !this.#leaves.has(middle.host);
  }

  #lost({ host, key, workedUntil, working }: RoomInstance): void {
    const loss = `Room ${key} has lost its state on ${host.name}`;
    const leave = this.#leaves.get(host);
    this.#world.tell(loss);
    if (leave === undefined) {
      this.#world.violate(RULES.keepsState, `${loss}, which has not begun to leave.`);
      return;
    }
    leave.lostKeys.push(key);
    // The work of a key that was given up goes on. It counts only until the node ends, or the next instance starts.
    const earlyMs = leave.timeIsUp - Math.min(working > 0 ? this.now : workedUntil, leave.endedAt);
    if (earlyMs <= 0) return;
    const when = `${Math.round(earlyMs)} ms before the time was up`;
    this.#world.violate(RULES.keepsState, `${loss}. It was idle or given up ${when}.`);
  }
}
