import type { RecordId } from "@rollcall/core/store";
import type { SimulatedStore } from "@rollcall/testkit";
import type { Value } from "../linearizability.ts";
import { KEYS, SINGLETON, typeOf } from "../program/keys.ts";
import type { Register, Values } from "../program/values.ts";

interface State {
  readonly values?: Partial<Values>;
  readonly attempts?: readonly { readonly nextAt: number }[];
}

export function recordOf(key: string): RecordId {
  return { collection: `simulated/${key === SINGLETON ? `singleton/${key}` : typeOf(key)}`, key };
}

/** Reads the ledgers as a program can with SQL, which starts no actor. See docs/reference/stored-form.md. */
export class Database {
  readonly #store: SimulatedStore;

  constructor(store: SimulatedStore) {
    this.#store = store;
  }

  read(key: string, register: Register): Value {
    const { values = {} } = this.#stateOf(key);
    return values[register] ?? (register === "head" ? values.migratedHead : null) ?? null;
  }

  /** Describes the alarms and tasks that still have to run. */
  pendingWork(): string[] {
    return KEYS.flatMap((key) => {
      const { isCounting, pending = {} } = this.#stateOf(key).values ?? {};
      const alarms = Object.keys(pending).map((name) => `the alarm ${name} of ${key}`);
      return isCounting ? [...alarms, `the task of ${key}`] : alarms;
    });
  }

  /** The calendar time at which the last backoff of an alarm or a task ends. */
  backoffsEndAt(): number {
    return Math.max(...KEYS.flatMap((key) => this.#stateOf(key).attempts ?? []).map(({ nextAt }) => nextAt));
  }

  #stateOf(key: string): State {
    return JSON.parse(this.#store.read(recordOf(key))?.state ?? "{}") as State;
  }
}
