import { count } from "@rollcall/core/internal";
import type { RecordWrite, StoredAlarm, StoredRecord } from "@rollcall/core/store";
import type { Attempts, Stored } from "../../kernel/index.js";
import { costOf } from "../io/writer.js";
import { copyOf, DraftMap } from "./draft-map.js";
import type { Item } from "./item.js";
import { isAttempts, type ListHead } from "./section-forms.js";
import { BACKGROUND_ALARM, Sections } from "./sections.js";
import {
  alarmOf,
  contextOf,
  formatAttempts,
  formatState,
  NewerFormatError,
  parseState,
  type SetAlarm,
  type StoredState,
  taskOfAlarm,
} from "./stored-state.js";
import type { TaskInProgress } from "./task-writes.js";

export interface StoredValue {
  readonly stored: Stored;
  /** Its size as JSON, with its name. */
  readonly bytes: number;
  /** Its JSON, until it is written for the first time. */
  json: string | undefined;
}

/** The values, alarms and lists of one actor at one moment. */
export interface ContentsView {
  readonly values: ReadonlyMap<string, StoredValue>;
  readonly alarms: ReadonlyMap<string, Pick<SetAlarm, "at">>;
  readonly lists: ReadonlyMap<string, ListHead>;
}

export function storedValue(name: string, stored: Stored): StoredValue {
  const json = JSON.stringify(stored);
  return { stored, bytes: Buffer.byteLength(name) + Buffer.byteLength(json), json };
}

/**
 * The values and alarms of one actor. A change is first part of the *draft*, which can be undone. Sealing the draft
 * makes it part of the next write.
 */
export class Contents {
  /** Size of all values. */
  bytes = 0;
  /** Number of migrations that the values have been through. */
  migrations: number;
  /** Whether the sealed changes are only those of migrations, which wait for the first write of the actor. */
  isDeferred = false;
  /** Undefined until the actor uses lists, receipts or sends. */
  sections: Sections | undefined;
  /** The attempts of a worker after a crash, until a run ends or lasts long enough. Changed outside the draft. */
  run: Attempts | undefined;
  /** @internal The tasks that run, by the names of their alarms. Those alarms do not fire meanwhile. */
  declare runningTasks: Map<string, TaskInProgress> | undefined;
  /** @internal Set while further tasks wait for a move. */
  declare holdsTasks: boolean | undefined;
  /** @internal What queries read, until the sealed contents change. */
  declare private view: ContentsView | undefined;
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
    this.sections = Sections.of(parsed, alarms);
    if (isAttempts(parsed.run)) this.run = parsed.run as Attempts | undefined;
    const own = this.sections === undefined ? alarms : alarms.filter(({ name }) => name !== BACKGROUND_ALARM);
    const isEmpty = own.length === 0 && Object.keys(values).length === 0 && !this.sections?.listNames.length;
    this.migrations = isEmpty ? migrations : done;
    this.#ownMigrations = migrations;
    if (this.migrations > Math.max(migrations, readable)) {
      const advice = `Run the later program, or set readsUpToMigration: ${done} if this one reads that shape`;
      throw new NewerFormatError(
        `it has been through ${count(done, "migration")}, and this node has ${migrations}. ${advice}`,
      );
    }
    for (const stored of own) {
      const [alarm, context] = [alarmOf(stored, attempts), contextOf(parsed, stored.name)];
      this.#alarms.load(stored.name, context ? { ...alarm, context } : alarm);
    }
    this.#storedAttempts = state === null ? undefined : (attempts ?? parsed.hasTasks) === undefined ? "" : "unknown";
    this.#areValuesChanged = isEmpty && state !== null && this.sections === undefined && this.run === undefined;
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
    for (const entry of this.#alarms.sealed) {
      if (this.runningTasks?.has(entry[0]) || (this.holdsTasks && taskOfAlarm(entry[0]) !== undefined)) continue;
      if (next === undefined || entry[1].nextAt < next[1].nextAt) next = entry;
    }
    return next;
  }

  /** The memory that the sections take, roughly. */
  get sectionBytes(): number {
    return this.sections?.heldBytes ?? 0;
  }

  /** Whether the record needs neither a state nor alarms. */
  get isBare(): boolean {
    return this.values.size + this.alarms.size === 0 && this.sections?.isEmpty !== false && this.run === undefined;
  }

  /** Whether the sections have changes that no commit has taken. */
  get hasAmendments(): boolean {
    return this.sections !== undefined && this.#areValuesChanged && !this.isDeferred;
  }

  useSections(): Sections {
    this.sections ??= new Sections();
    return this.sections;
  }

  /**
   * Notes that the sections have changed outside the draft.
   *
   * @param isDue false if the change can wait for another write
   */
  amended(isDue: boolean): void {
    this.view &&= undefined;
    this.#areValuesChanged = true;
    if (isDue) this.isDeferred = false;
  }

  hasDraft(): boolean {
    return this.#values.before !== undefined || this.#alarms.before !== undefined;
  }

  /** @internal Whether the draft has changed an item. */
  isDrafted([part, name]: Item): boolean {
    if (part === "storage") return this.hasDraft();
    if (part === "sends") return this.sections?.hasDraftedSend(name) === true;
    const members = part === "list" ? this.sections?.lists : part === "value" ? this.#values : this.#alarms;
    return members?.isDrafted(name) === true;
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

  /** @param done the number of migrations before the draft */
  undoMigrations(done: number): void {
    this.undo();
    this.migrations = done;
  }

  /** Keeps the sealed changes back until the next draft is sealed. */
  defer(): void {
    this.isDeferred = true;
  }

  undo(): void {
    this.#values.undo();
    this.#alarms.undo();
    this.sections?.undo();
    this.bytes = this.#sealedBytes;
  }

  seal(): void {
    this.#sealChanges();
    this.#sealedBytes = this.bytes;
    // Reset the number of migrations once the record is empty: what this program writes next has its own shape, and not
    // the shape of a later program.
    if (this.migrations === this.#ownMigrations || this.sections?.listNames.length) return;
    if (this.values.size === 0 && this.alarms.size === 0) this.migrations = this.#ownMigrations;
  }

  /** @internal Seals a change, and leaves the draft open. The change must touch no item of the draft. */
  sealBeside(change: () => void): void {
    const { bytes } = this;
    const restorers = [this.#values.setAside(), this.#alarms.setAside(), ...(this.sections?.setAside() ?? [])];
    try {
      change();
    } finally {
      this.#sealChanges();
      this.#sealedBytes += this.bytes - bytes;
      for (const restore of restorers) restore();
    }
  }

  #sealChanges(): void {
    this.view &&= undefined;
    this.isDeferred = false;
    this.#areValuesChanged ||= this.#values.before !== undefined || this.sections?.hasDraft === true;
    this.sections?.seal();
    for (const name of this.#alarms.before?.keys() ?? []) {
      this.#changedAlarms ??= new Set();
      this.#changedAlarms.add(name);
    }
    this.#values.seal();
    this.#alarms.seal();
  }

  /** About what the next write will cost, with the draft. */
  get nextCost(): number {
    const alarms = (this.#changedAlarms?.size ?? 0) + (this.#alarms.before?.size ?? 0);
    const hasState = this.#areValuesChanged || this.#values.before !== undefined || this.sections?.hasDraft;
    return costOf(hasState ? this.bytes + (this.sections?.bytes ?? 0) : 0, alarms);
  }

  /** @internal Copies only the maps, because their entries are replaced and never changed. */
  sealedView(): ContentsView {
    this.view ??= {
      values: copyOf(this.#values.sealed),
      alarms: copyOf(this.#alarms.sealed),
      lists: copyOf(this.sections?.lists.sealed),
    };
    return this.view;
  }

  /** The sealed contents in the form of a record. */
  toRecord(): Omit<StoredRecord, "version"> {
    const alarms = Array.from(this.#alarms.sealed, ([name, { nextAt }]) => ({ name, at: nextAt }));
    return { state: this.#state(this.#attempts()), alarms: [...alarms, ...(this.sections?.storedAlarms ?? [])] };
  }

  /** Returns a function that tells whether a state has the values that are sealed now. */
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
    if (this.#areValuesChanged) this.sections?.writer?.beforeWrite();
    const sealed = this.#alarms.sealed;
    const attempts = this.#attempts();
    const state = this.#areValuesChanged || attempts !== this.#storedAttempts ? this.#state(attempts) : undefined;
    const alarms = [...(this.#changedAlarms ?? [])].map((name) => ({ name, at: sealed.get(name)?.nextAt ?? null }));
    if (this.sections !== undefined) alarms.push(...this.sections.takeAlarms());
    this.#storedAttempts = attempts;
    this.#areValuesChanged = false;
    this.#changedAlarms = undefined;
    return { state, alarms };
  }

  /**
   * The attempts of the alarms and of the worker, as JSON for the state. Undefined if the record needs no state. With
   * alarms alone, a state still has to say which migrations have run.
   */
  #attempts(): string | undefined {
    const { sealed } = this.#alarms;
    if (this.run !== undefined) return `${formatAttempts(sealed)},"run":${JSON.stringify(this.run)}`;
    if (sealed.size > 0) return formatAttempts(sealed);
    return this.#values.sealed.size > 0 || this.sections?.isEmpty === false ? "" : undefined;
  }

  #state(attempts: string | undefined): string | null {
    if (attempts === undefined) return null;
    let values = "";
    for (const [name, value] of this.#values.sealed) {
      values += `${values === "" ? "" : ","}${JSON.stringify(name)}:${value.json ?? JSON.stringify(value.stored)}`;
      value.json = undefined;
    }
    return formatState(this.migrations, values, attempts, this.sections?.format(), this.sections?.hasBacklogs);
  }
}
