import { count } from "@rollcall/core/internal";
import type { RecordWrite, StoredAlarm, StoredRecord } from "@rollcall/core/store";
import type { Stored } from "../../values/stored-values.js";
import { costOf } from "../io/writer.js";
import {
  alarmOf,
  formatAttempts,
  formatState,
  LaterState,
  parseState,
  type SetAlarm,
  type StoredState,
} from "./stored-state.js";

export interface StoredValue {
  readonly stored: Stored;
  /** Its size as JSON, with its name. */
  readonly bytes: number;
  /** Its JSON, until it is written for the first time. */
  json: string | undefined;
}

export function storedValue(name: string, stored: Stored): StoredValue {
  const json = JSON.stringify(stored);
  return { stored, bytes: Buffer.byteLength(name) + Buffer.byteLength(json), json };
}

/** Shared, because most actors have either no alarms or no values, and an empty map takes 184 bytes. */
const NONE: ReadonlyMap<string, never> = new Map<string, never>();

/** A map whose latest changes can be undone. */
class DraftMap<Value> {
  #now: Map<string, Value> | undefined;
  /** What the draft has replaced. Undefined without a draft. */
  before: Map<string, Value | undefined> | undefined;

  /** With the changes of the draft. */
  get now(): ReadonlyMap<string, Value> {
    return this.#now ?? NONE;
  }

  /** Changes the map outside the draft. */
  load(name: string, value: Value | undefined): void {
    this.#now ??= new Map();
    putInto(this.#now, name, value);
  }

  put(name: string, value: Value | undefined): void {
    this.before ??= new Map();
    if (!this.before.has(name)) this.before.set(name, this.now.get(name));
    this.load(name, value);
  }

  /** Begins a draft that has no changes yet. */
  touch(): void {
    this.before ??= new Map();
  }

  seal(): void {
    this.before = undefined;
  }

  /** Without the changes of the draft. */
  get sealed(): ReadonlyMap<string, Value> {
    if (this.before === undefined) return this.now;
    const sealed = new Map(this.now);
    for (const [name, value] of this.before) putInto(sealed, name, value);
    return sealed;
  }

  undo(): void {
    for (const [name, value] of this.before ?? []) this.load(name, value);
    this.before = undefined;
  }
}

function putInto<Value>(map: Map<string, Value>, name: string, value: Value | undefined): void {
  if (value === undefined) map.delete(name);
  else map.set(name, value);
}

/**
 * The values and alarms of one actor. A change is first part of the *draft*, which can be undone. Sealing the draft makes
 * it part of the next write.
 */
export class Contents {
  /** Size of all values. */
  bytes = 0;
  /** Number of migrations that the values have been through. */
  migrations: number;
  /** Whether the sealed changes are only those of migrations, which wait for the first write of the actor. */
  isDeferred = false;
  readonly #ownMigrations: number;
  readonly #values = new DraftMap<StoredValue>();
  readonly #alarms = new DraftMap<SetAlarm>();
  #sealedBytes = 0;
  #areValuesChanged = false;
  #changedAlarms: Set<string> | undefined;
  /** The attempts in the state of the record. Undefined while it has no state. */
  #storedAttempts: string | undefined;

  /**
   * @param migrations the number that the program has
   * @param readable the highest number whose results the program reads
   * @throws Error if the state cannot be read, or a later program has written it
   */
  constructor({ alarms, state }: Omit<StoredRecord, "version">, migrations: number, readable = migrations) {
    const parsed: StoredState = state === null ? { migrations, values: {} } : parseState(state);
    const { attempts, migrations: done, values } = parsed;
    const isEmpty = alarms.length === 0 && Object.keys(values).length === 0;
    this.migrations = isEmpty ? migrations : done;
    this.#ownMigrations = migrations;
    if (this.migrations > Math.max(migrations, readable)) {
      const advice = `Run the later program, or set readsUpToMigration: ${done} if this one reads that shape`;
      throw new LaterState(
        `it has been through ${count(done, "migration")}, and this node has ${migrations}. ${advice}`,
      );
    }
    for (const alarm of alarms) this.#alarms.load(alarm.name, alarmOf(alarm, attempts));
    this.#storedAttempts = state === null ? undefined : attempts === undefined ? "" : "unknown";
    this.#areValuesChanged = isEmpty && state !== null;
    for (const [name, stored] of Object.entries(values)) {
      const value = storedValue(name, stored);
      value.json = undefined;
      this.#values.load(name, value);
      this.bytes += value.bytes;
    }
    this.#sealedBytes = this.bytes;
  }

  get values(): ReadonlyMap<string, StoredValue> {
    return this.#values.now;
  }

  get alarms(): ReadonlyMap<string, SetAlarm> {
    return this.#alarms.now;
  }

  get sealedAlarms(): StoredAlarm[] {
    return Array.from(this.#alarms.sealed, ([name, { at }]) => ({ name, at }));
  }

  /** The sealed alarm that fires first. */
  get nextAlarm(): readonly [name: string, alarm: SetAlarm] | undefined {
    let next: [string, SetAlarm] | undefined;
    for (const entry of this.#alarms.sealed) if (next === undefined || entry[1].nextAt < next[1].nextAt) next = entry;
    return next;
  }

  hasDraft(): boolean {
    return this.#values.before !== undefined || this.#alarms.before !== undefined;
  }

  putValue(name: string, value: StoredValue | undefined): void {
    this.bytes += (value?.bytes ?? 0) - (this.values.get(name)?.bytes ?? 0);
    this.#values.put(name, value);
  }

  putAlarm(name: string, alarm: SetAlarm | undefined): void {
    this.#alarms.put(name, alarm);
  }

  /** Begins a draft that changes nothing. Its write only checks the version of the record. */
  touch(): void {
    this.#alarms.touch();
  }

  /** Counts a migration as done, in the next write. */
  migrated(): void {
    this.migrations++;
    this.#values.touch();
  }

  /** @internal @param done the number of migrations before the draft */
  undoMigrations(done: number): void {
    this.undo();
    this.migrations = done;
  }

  /** @internal Keeps the sealed changes back until the next draft is sealed. */
  defer(): void {
    this.isDeferred = true;
  }

  undo(): void {
    this.#values.undo();
    this.#alarms.undo();
    this.bytes = this.#sealedBytes;
  }

  seal(): void {
    this.isDeferred = false;
    this.#areValuesChanged ||= this.#values.before !== undefined;
    for (const name of this.#alarms.before?.keys() ?? []) {
      this.#changedAlarms ??= new Set();
      this.#changedAlarms.add(name);
    }
    this.#values.seal();
    this.#alarms.seal();
    this.#sealedBytes = this.bytes;
    // What the program writes next has its own shape, and not a later one.
    if (this.values.size === 0 && this.alarms.size === 0) this.migrations = this.#ownMigrations;
  }

  /** @internal About what the next write will cost, with the draft. */
  get nextCost(): number {
    const alarms = (this.#changedAlarms?.size ?? 0) + (this.#alarms.before?.size ?? 0);
    return costOf(this.#areValuesChanged || this.#values.before !== undefined ? this.bytes : 0, alarms);
  }

  /** @internal The sealed contents in the form of a record. */
  toRecord(): Omit<StoredRecord, "version"> {
    const alarms = Array.from(this.#alarms.sealed, ([name, { nextAt }]) => ({ name, at: nextAt }));
    return { state: this.#state(this.#attempts()), alarms };
  }

  /** @internal Returns a function that tells whether a state has the values that are sealed now. */
  rememberValues(): (state: string | null) => boolean {
    const known = [...this.#values.sealed];
    return (state) => {
      const values = state === null ? {} : parseState(state).values;
      const isSame = ([name, { stored }]: [string, StoredValue]) =>
        JSON.stringify(values[name]) === JSON.stringify(stored);
      return Object.keys(values).length === known.length && known.every(isSame);
    };
  }

  /** What was sealed since the last call. */
  takeChanges(): Pick<RecordWrite, "alarms" | "state"> {
    if (this.isDeferred || !(this.#areValuesChanged || this.#changedAlarms)) return { state: undefined, alarms: [] };
    const sealed = this.#alarms.sealed;
    const attempts = this.#attempts();
    const state = this.#areValuesChanged || attempts !== this.#storedAttempts ? this.#state(attempts) : undefined;
    const alarms = [...(this.#changedAlarms ?? [])].map((name) => ({ name, at: sealed.get(name)?.nextAt ?? null }));
    this.#storedAttempts = attempts;
    this.#areValuesChanged = false;
    this.#changedAlarms = undefined;
    return { state, alarms };
  }

  /** Undefined if the record needs no state. With alarms alone, a state still has to say which migrations have run. */
  #attempts(): string | undefined {
    const { sealed } = this.#alarms;
    return sealed.size > 0 ? formatAttempts(sealed) : this.#values.sealed.size > 0 ? "" : undefined;
  }

  #state(attempts: string | undefined): string | null {
    if (attempts === undefined) return null;
    let values = "";
    for (const [name, value] of this.#values.sealed) {
      values += `${values === "" ? "" : ","}${JSON.stringify(name)}:${value.json ?? JSON.stringify(value.stored)}`;
      value.json = undefined;
    }
    return formatState(this.migrations, values, attempts);
  }
}
