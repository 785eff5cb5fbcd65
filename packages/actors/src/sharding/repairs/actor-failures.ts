import type { Clock } from "@rollcall/core";
import { describeThrown, excerpt, MAX_MESSAGE, withoutSecrets } from "@rollcall/core/internal";
import { describeCauses, type GroupWatcher, isStoreRefusal, movingWork } from "../../kernel/index.js";
import { NewerFormatError } from "../../storage/index.js";
import type { EntityFailure } from "./entity-operations.js";

/** Bounds the memory for failures: the last error is kept for this many actors, and so is each kind of trouble. */
const REMEMBERED = 1_000;
/** How many actors `explain()` names for each kind of trouble, such as failed starts or overload. */
const NAMED = 4;

/** An entity that has had trouble lately, as `explain()` reports it. */
export interface TroubledKey {
  readonly key: string;
  /**
   * - `start`: the entity cannot start. `laterState`: that is because a later program has written its state
   * - `overloaded`: it gets more calls than it can handle. `slow`: calls time out because one takes long
   * - `alarm`: its `onAlarm` throws
   */
  readonly kind: "start" | "laterState" | "overloaded" | "slow" | "alarm";
  /** The method or hook in which the trouble occurred. `message` is the message of its error, or empty without one. */
  readonly during: string;
  readonly message: string;
  /** How often this kind of trouble has happened to this key. `keys` is how many keys have it, up to 1,000. */
  readonly times: number;
  readonly keys: number;
}

type Kind = TroubledKey["kind"];

/**
 * How long each kind of trouble is still reported after it was last seen, in milliseconds. A failing alarm is kept
 * longest, because the pauses between its attempts reach a minute.
 */
const LASTS_MS: Readonly<Record<Kind, number>> = {
  laterState: 60_000,
  start: 60_000,
  overloaded: 15_000,
  slow: 15_000,
  alarm: 120_000,
};

interface Entry {
  readonly during: string;
  readonly message: string;
  readonly at: number;
  readonly times: number;
}

/**
 * Records what goes wrong with single actors of one type on this node, in bounded memory: the last error of each actor
 * for `inspect`, and *troubles* such as failed starts or overload for `explain()`.
 */
export class ActorFailures implements GroupWatcher {
  readonly #clock: Clock;
  /** The last error of each actor. This map and the maps of `#troubles` are ordered from oldest to latest. */
  readonly #errors = new Map<string, Entry>();
  readonly #troubles = new Map<Kind, Map<string, Entry>>();
  readonly #isStored: boolean;
  readonly #workOf: ((name: string) => string | undefined) | undefined;
  readonly blocked: (name: string) => void;

  constructor(
    clock: Clock,
    isStored: boolean,
    onBlocked: (name: string) => void = () => {},
    workOf?: (name: string) => string | undefined,
  ) {
    this.#workOf = workOf;
    this.blocked = onBlocked;
    this.#isStored = isStored;
    this.#clock = clock;
  }

  failed(name: string, during: string, error: unknown): void {
    const message = excerpt(withoutSecrets(withCauses(error)).slice(0, 2 * MAX_MESSAGE), MAX_MESSAGE).toWellFormed();
    this.#note(this.#errors, name, during, message);
    // Do not count a failure of the store as a trouble of the actor. The store has its own report.
    if (isStoreRefusal(error)) return;
    if (during === "onAlarm") this.#note(this.#of("alarm"), name, during, message);
    if (during !== "start") return;
    const isLater = error instanceof Error && error.cause instanceof NewerFormatError;
    this.#note(
      this.#of(isLater ? "laterState" : "start"),
      name,
      during,
      isLater ? describeThrown(error.cause) : message,
    );
  }

  keptWaiting(cell: Parameters<GroupWatcher["keptWaiting"]>[0]): void {
    const { isOverloaded, name } = cell;
    this.end(name, [isOverloaded ? "slow" : "overloaded"]);
    this.#note(
      this.#of(isOverloaded ? "overloaded" : "slow"),
      name,
      this.#workOf?.(name) ?? movingWork(cell, this.#isStored),
      "",
    );
  }

  /** Stops reporting troubles of an actor, because they are over. @param kinds the kinds that are over. Default: all */
  end(name: string, kinds: Iterable<Kind> = this.#troubles.keys()): void {
    for (const kind of kinds) this.#troubles.get(kind)?.delete(name);
  }

  /** Deletes the troubles of an actor, and its last error. */
  forget(name: string): void {
    this.end(name);
    this.#errors.delete(name);
  }

  lastErrorOf(name: string): EntityFailure | undefined {
    const entry = this.#errors.get(name);
    return entry && { during: entry.during, message: entry.message, agoMs: Math.round(this.#clock.now() - entry.at) };
  }

  /**
   * Lists, for each kind of trouble, the actors that have had it most often.
   *
   * @param keyOf returns the key of an actor, or undefined for an actor that has moved away
   */
  explain(keyOf: (name: string) => string | undefined): TroubledKey[] {
    const now = this.#clock.now();
    return [...this.#troubles].flatMap(([kind, entries]) => {
      for (const [name, { at }] of entries) if (now - at > LASTS_MS[kind]) entries.delete(name);
      const own = [...entries].flatMap(([name, { at: _, ...entry }]) => {
        const key = keyOf(name);
        return key === undefined ? [] : { ...entry, key, kind };
      });
      const named = own.sort((one, other) => other.times - one.times).slice(0, NAMED);
      return named.map((entry) => ({ ...entry, keys: own.length }));
    });
  }

  #of(kind: Kind): Map<string, Entry> {
    if (!this.#troubles.has(kind)) this.#troubles.set(kind, new Map());
    return this.#troubles.get(kind) as Map<string, Entry>;
  }

  #note(entries: Map<string, Entry>, name: string, during: string, message: string): void {
    const times = (entries.get(name)?.times ?? 0) + 1;
    entries.delete(name);
    entries.set(name, { during, message, at: this.#clock.now(), times });
    if (entries.size > REMEMBERED) entries.delete(entries.keys().next().value as string);
  }
}

/** The message of an error, and the messages of its causes that it does not already contain. */
function withCauses(error: unknown): string {
  const causes = describeCauses(error, false) as [name: unknown, message: string][];
  return causes.reduce(
    (text, [, cause]) => (text.includes(cause) ? text : `${text}; caused by: ${cause}`),
    describeThrown(error),
  );
}
