import type { Clock, Timer } from "@rollcall/core";
import { DeadlineTimer } from "@rollcall/core/internal";
import type { ClaimRequest, RecordId, StoredRecord } from "@rollcall/core/store";
import { BATCH_BYTES, BATCH_ENTRIES } from "./batch-limits.js";
import { isTimeout, type Judge } from "./failed-requests.js";
import { nameOf } from "./identity/record-names.js";
import type { Demand, LiveBytes, Starter } from "./live-bytes.js";
import { RequestWindow } from "./request-window.js";

/** Number of loads in the first request of a collection, whose sizes are still unknown. Later requests adapt. */
const FIRST_LOADS = 32;
/**
 * The lowest value of the limit on the bytes that one request loads. After a timeout, requests get smaller so that they
 * can end in time, but not below this. Each successful request raises the limit by this much again.
 */
const LEAST_BYTES = BATCH_BYTES / 16;
/**
 * A request that begins while others are in flight may load only this share of the usual bytes, so that overlapping
 * takes little further memory.
 */
const OVERLAP_SHARE = 1 / 8;

export interface LoadQueueContext<Found> {
  readonly clock: Clock;
  readonly judge: Judge;
  /** The memory limit for which loads have to wait. Set only if the loaded records become running actors. */
  readonly live?: LiveBytes | undefined;
  /** Makes one request that loads records. The result may end early, once its records have reached `maxBytes`. */
  readonly load: (
    ids: readonly RecordId[],
    maxBytes: number,
    guardOf?: ClaimRequest["guardOf"],
  ) => Promise<readonly Found[]>;
}

interface Load<Found> extends PromiseWithResolvers<Found> {
  readonly id: RecordId;
  readonly guard: RecordId | undefined;
  readonly demand: Demand | undefined;
  hasTimedOut?: boolean;
}

/**
 * The waiting loads of one collection, such as the records of an entity type. Each collection has a queue (lane) of its
 * own, so that the collections can take turns.
 */
interface Lane<Found> {
  waiting: Set<Load<Found>>;
  /** How many loads of this collection fill a request. It adapts to the sizes of the collection's records. */
  atOnce: number;
}

/**
 * Gathers the loads of many records into few requests to the store. One request is in flight at a time, or a few if the
 * store is distant (see `RequestWindow`). The collections take turns, so that a type with large states does not hold up
 * the loads of other types for long.
 */
export class LoadQueue<Found extends StoredRecord | null> {
  readonly #context: LoadQueueContext<Found>;
  readonly #lanes = new Map<string, Lane<Found>>();
  readonly #inFlight = new RequestWindow();
  /** The names of the records that are being loaded. A second load of such a record waits until the first has ended. */
  readonly #names = new Set<string>();
  readonly #opening: DeadlineTimer;
  /**
   * The timer that sends the next request. Set from when the request is scheduled until it is sent, including a wait
   * for memory, so that only one request is prepared at a time.
   */
  #loading: Timer | undefined;
  #maxBytes = BATCH_BYTES;
  #stopped: Error | undefined;

  constructor(context: LoadQueueContext<Found>) {
    this.#context = context;
    this.#opening = new DeadlineTimer(context.clock, () => this.#loadSoon());
  }

  load(id: RecordId, starter?: Starter, guard?: RecordId): Promise<Found> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped);
    const load = { ...Promise.withResolvers<Found>(), id, guard, demand: this.#context.live?.demand(starter) };
    this.#laneOf(id).waiting.add(load);
    this.#loadSoon();
    return load.promise;
  }

  stop(reason: Error): void {
    this.#stopped = reason;
    this.#loading?.cancel();
    this.#opening.stop();
    this.#rejectWaiting(reason);
  }

  #laneOf({ collection }: RecordId): Lane<Found> {
    if (!this.#lanes.has(collection)) this.#lanes.set(collection, { waiting: new Set(), atOnce: FIRST_LOADS });
    return this.#lanes.get(collection) as Lane<Found>;
  }

  /** Schedules a request for the end of the event loop's turn, so that the calls of one turn share it. */
  #loadSoon(): void {
    const { clock, live } = this.#context;
    if (this.#loading !== undefined || !this.#mayLoad()) return;
    const load = async () => {
      const mayLoad = this.#mayLoad();
      const only = mayLoad && live?.isFull() ? await live.admit(() => this.#waiting()) : undefined;
      this.#loading = undefined;
      if (mayLoad) await this.#send(only === undefined ? this.#take() : [only]);
    };
    this.#loading = clock.schedule(0, () => void load());
  }

  #mayLoad(): boolean {
    const { clock, live } = this.#context;
    let [waiting, share] = [0, 0];
    for (const lane of this.#lanes.values()) {
      waiting += lane.waiting.size;
      share += lane.waiting.size / lane.atOnce;
    }
    if (waiting === 0 || this.#inFlight.requests === 0) return waiting > 0;
    // Do not overlap requests if enough loads wait to fill a request, requests have recently timed out, or memory is
    // short. The throughput or the memory is the limit then, and overlapping only helps against latency.
    if (share >= 1 || this.#maxBytes < BATCH_BYTES || live?.isCrowded || live?.isFull()) return false;
    const now = clock.now();
    const opensAt = this.#inFlight.opensAt(waiting, now);
    if (opensAt > now) this.#opening.ringBy(opensAt);
    return opensAt <= now;
  }

  async #send(loads: readonly Load<Found>[]): Promise<void> {
    const { clock } = this.#context;
    if (loads.length === 0) return;
    const names = loads.map(({ id }) => nameOf(id));
    const request = this.#inFlight.sent(loads.length, clock.now());
    for (const name of names) this.#names.add(name);
    await this.#load(loads, request.isFirst ? 1 : OVERLAP_SHARE);
    for (const name of names) this.#names.delete(name);
    this.#inFlight.ended(request, clock.now());
    this.#loadSoon();
  }

  #waiting(): Set<Load<Found>>[] {
    return Array.from(this.#lanes.values(), ({ waiting }) => waiting).filter(({ size }) => size > 0);
  }

  #take(): Load<Found>[] {
    const batch = new Map<string, Load<Found>>();
    let room = 1;
    for (const [collection, lane] of [...this.#lanes]) {
      if (lane.waiting.size === 0) continue;
      const fitting = Math.floor(room * lane.atOnce);
      if (fitting === 0) break;
      const before = batch.size;
      for (const load of lane.waiting) {
        // Put each record into only one load at a time. An instance that was given up may still wait for the same
        // record as its replacement.
        const name = nameOf(load.id);
        if (batch.has(name) || this.#names.has(name)) continue;
        lane.waiting.delete(load);
        if (batch.set(name, load).size - before >= fitting) break;
      }
      room -= (batch.size - before) / lane.atOnce;
      this.#lanes.delete(collection);
      this.#lanes.set(collection, lane);
    }
    return [...batch.values()];
  }

  async #load(loads: readonly Load<Found>[], share: number): Promise<void> {
    const { clock, judge, live, load } = this.#context;
    const begunAt = clock.now();
    const ids = loads.map(({ id }) => id);
    const guards = new Map(loads.flatMap(({ guard, id }) => (guard ? [[nameOf(id), guard]] : [])));
    const guardOf = guards.size === 0 ? undefined : (id: RecordId) => guards.get(nameOf(id));
    try {
      const records = await load(
        ids,
        Math.ceil(share * Math.min(this.#maxBytes, (live?.limit ?? Infinity) / 2)),
        guardOf,
      );
      if (records.length === 0) throw new Error("the store has ended its result before maxBytes");
      this.#maxBytes = Math.min(this.#maxBytes + LEAST_BYTES, BATCH_BYTES);
      this.#follow(ids, records);
      for (const [at, record] of records.entries()) loads[at]?.resolve(record);
      this.#putBack(loads.slice(records.length));
    } catch (error) {
      const verdict = await judge(error, loads, ({ id }) => id, begunAt);
      if (isTimeout(error)) this.#shrink(ids);
      // If the request has timed out although the store works, repeat its loads once, in smaller requests. It may just
      // have been too large for the network, and most of its records may load in time.
      const isRepeated = (each: Load<Found>) => verdict.isSlow && loads.length > 1 && !each.hasTimedOut;
      for (const each of verdict.failed) if (!isRepeated(each)) each.reject(error);
      this.#putBack(verdict.failed.filter(isRepeated).map((each) => ({ ...each, hasTimedOut: true })));
      // If the store has stalled, fail the queued loads, too. Otherwise each batch of them would wait for a timeout of
      // its own, one after the other.
      if (isTimeout(error) && !verdict.isSlow) this.#rejectWaiting(error);
      for (const part of verdict.again) await this.#load(part, share);
    }
  }

  #follow(ids: readonly RecordId[], records: readonly Found[]): void {
    for (const [lane, own] of Map.groupBy(records, (_, at) => this.#laneOf(ids[at] as RecordId))) {
      const fitting = Math.ceil((this.#maxBytes * own.length) / own.reduce((sum, each) => sum + sizeOf(each), 1));
      lane.atOnce = Math.min(fitting, Math.max(FIRST_LOADS, 4 * records.length), BATCH_ENTRIES);
    }
  }

  #shrink(ids: readonly RecordId[]): void {
    this.#maxBytes = Math.max(this.#maxBytes / 4, LEAST_BYTES);
    for (const [lane, own] of Map.groupBy(ids, (id) => this.#laneOf(id))) lane.atOnce = Math.ceil(own.length / 4);
  }

  #putBack(loads: readonly Load<Found>[]): void {
    for (const [lane, own] of Map.groupBy(loads, ({ id }) => this.#laneOf(id))) {
      lane.waiting = new Set([...own, ...lane.waiting]);
    }
    if (this.#stopped !== undefined) this.#rejectWaiting(this.#stopped);
  }

  #rejectWaiting(error: unknown): void {
    for (const { waiting } of this.#lanes.values()) {
      for (const { reject } of waiting) reject(error);
      waiting.clear();
    }
  }
}

function sizeOf(record: StoredRecord | null): number {
  return record?.alarms.reduce((sum, { name }) => sum + name.length, record.state?.length ?? 0) ?? 0;
}
