import { type ActorClass, ActorError, type AnyActor } from "@rollcall/cluster/extension";
import { methodTable } from "@rollcall/cluster/internal";
import { checkOptionNames, checkValues, optionRule } from "@rollcall/core";
import { type EntityHooks, type EntitySpec, type EntityType, RULES } from "./entity-options.js";
import type { WorkerLimits } from "./workers/supervisor.js";

/** What a worker has besides the hooks of entities. */
export interface WorkerHooks<State = unknown> extends EntityHooks<State> {
  /**
   * The work. It begins after `onActivate`, runs beside the calls, and has to last until the signal aborts. The next
   * instance starts after it has ended. If it throws or returns earlier, a new instance follows after a backoff.
   * To end the worker for good, return `FINISHED`.
   */
  run(signal: AbortSignal): Promise<unknown>;
}

/** An actor class for workers, with options. */
export interface WorkerSpec<Class extends ActorClass> extends Omit<EntitySpec<Class>, "placement" | "maxLive"> {
  /**
   * A fixed number of workers, with the keys `"0"`, `"1"` and so on. If hosts differ, the oldest one decides. Without
   * it, `add` and `remove` change the keys, and `store` keeps them.
   */
  readonly count?: number | undefined;
  /** Maximum number of workers that this node starts in a second. May be below 1. Default 1,000. */
  readonly startsPerSecond?: number | undefined;
  /** Delay after the first failure of a worker, in milliseconds. It doubles with each further one. Default 1,000. */
  readonly minBackoffMs?: number | undefined;
  /** Maximum of that delay. A worker that has run for this long begins with the minimum again. Default 30,000. */
  readonly maxBackoffMs?: number | undefined;
}

/** What `host` and `proxy` return. */
export interface WorkerType<Actor extends AnyActor> extends EntityType<Actor> {
  /**
   * From now on, a worker runs for this key. Resolves when that is stored, and does not wait for the start.
   *
   * @returns false if the key had been added before
   * @throws ActorError `INVALID_OPTION` if the type has a `count`, and the errors of a call to a stored entity
   */
  add(key: string): Promise<boolean>;
  /**
   * Ends the worker of a key for good. Resolves when it has stopped. Its stored values stay until `erase`.
   * If the worker's own `run` calls it, it resolves as soon as the key is removed.
   *
   * @returns false if the key was not wanted
   * @throws ActorError like {@link add}
   */
  remove(key: string): Promise<boolean>;
  /** Whether a worker should run for the key. */
  has(key: string): Promise<boolean>;
  /** The keys for which a worker should run, in no particular order. */
  keys(): AsyncIterableIterator<string, undefined>;
}

const MAX_COUNT = 1_000_000;

const { maxLive: _, placement: __, ...INHERITED } = RULES;
const WORKER_RULES = Object.freeze({
  ...INHERITED,
  count: {
    what: "a whole number from 0 to 1,000,000",
    holds: (value: unknown) => Number.isInteger(value) && (value as number) >= 0 && (value as number) <= MAX_COUNT,
  },
  startsPerSecond: optionRule.between(0.001, 1_000_000),
  minBackoffMs: optionRule.atLeast(1, "a number of milliseconds"),
  maxBackoffMs: optionRule.atLeast(1, "a number of milliseconds"),
});

/** @throws ActorError `INVALID_OPTION` or `INVALID_ACTOR` */
export function limitsOf(type: string, spec: WorkerSpec<ActorClass>): WorkerLimits {
  const invalid = (message: string) => new ActorError("INVALID_OPTION", message);
  const needsKeys = `The workers ${type} need count for a fixed number, or store for keys that change`;
  if (typeof spec !== "object" || spec === null) throw invalid(`${needsKeys}: pass { actor, count }.`);
  checkOptionNames("workers().host", spec, [...Object.keys(WORKER_RULES), "actor"], invalid);
  const { actor, ...options } = spec;
  checkValues(options, WORKER_RULES, (name, what, shown) => invalid(`${name} is ${shown}; it has to be ${what}.`));
  const { count, maxBackoffMs = Math.max(30_000, spec.minBackoffMs ?? 0), startsPerSecond = 1_000, store } = spec;
  const { minBackoffMs = Math.min(1_000, maxBackoffMs) } = spec;
  if (count === undefined && store === undefined) throw invalid(`${needsKeys}.`);
  if (minBackoffMs > maxBackoffMs) throw invalid(`minBackoffMs is ${minBackoffMs}, which is above maxBackoffMs.`);
  if (typeof actor === "function" && typeof actor.prototype?.run !== "function") {
    throw new ActorError("INVALID_ACTOR", `${actor.name} is no worker: give it the method async run(signal).`);
  }
  if (methodTable(actor).methods.has("run")) {
    throw new ActorError(
      "INVALID_ACTOR",
      `${actor.name} has run among its distributed methods. Only its host may call that: remove it there.`,
    );
  }
  return { count, startsPerSecond, minBackoffMs, maxBackoffMs };
}
