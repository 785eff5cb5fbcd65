import type { Store } from "@rollcall/core/store";
import { checkBasics } from "../../harness.js";
import type { LeaseDoor } from "../../lease/context/harness.js";

type Awaitable<T> = T | PromiseLike<T>;

/** Optional abilities of a harness for stores. It names missing ones in `without` with a reason. */
export const STORE_CAPABILITIES = Object.freeze({
  door: "each store reaches the database through a door of its own, such as a faultProxy()",
  restart: "the fixture has restart()",
  dueOfAll: "the store has dueOfAll()",
  peek: "the store has peek(). The suite finds that out itself",
  read: "the store has read(). The suite finds out this and the next eight itself",
  collections: "the store has collections()",
  snapshot: "the store has snapshot(), and it does not resolve with undefined",
  refuse: "the fixture has refuse(state)",
  vanish: "the fixture has vanish()",
  backUp: "the fixture has backUp()",
  log: "the fixture has log()",
  isPublic: "the fixture has isPublic()",
  withoutDurability: "the fixture has withoutDurability(during)",
  handles: "the suite can count the open handles of the process",
} as const);

export type StoreCapability = keyof typeof STORE_CAPABILITIES;

/** The faults that the suite needs between one store and the database. A `FaultProxy` has them. */
export interface StoreDoor extends LeaseDoor {}

export interface TestedStore {
  readonly store: Store;
  /** Only this store connects to it. The suite disposes it. */
  readonly door?: StoreDoor;
}

/** An empty part of the database for one case, such as a schema or a file. */
export interface StoreBackend {
  /**
   * Creates a store. Cases call it for each node; the results must share nothing but the database. The timeout of its
   * requests must be shorter than `settleMs`. The suite disposes the store.
   */
  create(): Awaitable<TestedStore>;
  /** Kills the database without warning, and starts it with its data. Resolves when it responds. Needs `restart`. */
  restart?(): Awaitable<void>;
  /** Makes the database refuse each write of this state, as a constraint does. */
  refuse?(state: string): Awaitable<void>;
  /** Drops or moves the tables, or deletes the file, while stores are connected. */
  vanish?(): Awaitable<void>;
  /** Copies all records. The result restores them with their versions, while stores are connected. */
  backUp?(): Awaitable<() => Awaitable<void>>;
  /** All that the database has logged of this case, with the statements that it keeps for statistics. */
  log?(): Awaitable<string>;
  /** Whether a user of the database or the machine without special rights can read or change the records. */
  isPublic?(): Awaitable<boolean>;
  /** Runs `during` while the database responds but can make no commit durable, as without its synchronous standby. */
  withoutDurability?(during: () => Promise<void>): Awaitable<void>;
  /** Removes this part of the database. Called once, also after a failed case. */
  dispose?(): Awaitable<void>;
}

/** Describes a database with stores to the suite. */
export interface StoreHarness {
  /** The name of the suite in the test output, such as `postgres`. */
  readonly name: string;
  /** Creates an empty part of the database. Called before each case, so start servers earlier. */
  open(): Awaitable<StoreBackend>;
  /** Missing capabilities with the reasons, which are printed with the skipped cases. */
  readonly without?: Readonly<Partial<Record<StoreCapability, string>>>;
  /** How long a request may take to succeed or fail on a busy machine, in milliseconds. Default: 10,000. */
  readonly settleMs?: number;
  /** Called once after the last case. */
  dispose?(): Awaitable<void>;
}

/** The default time limits of a harness for stores, in milliseconds. */
export const STORE_TIMING_DEFAULTS = Object.freeze({ settleMs: 10_000 });

export type StoreTiming = Readonly<Record<keyof typeof STORE_TIMING_DEFAULTS, number>>;

/** @throws TypeError that names the invalid member */
export function checkStoreHarness(harness: StoreHarness): StoreTiming {
  const wrong = checkBasics("store", harness, STORE_CAPABILITIES, "the reason");
  const { settleMs = STORE_TIMING_DEFAULTS.settleMs } = harness;
  if (!(Number.isFinite(settleMs) && settleMs > 0)) wrong("settleMs must be a number of milliseconds above 0.");
  return { settleMs };
}
