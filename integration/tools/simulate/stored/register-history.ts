import type { MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { STORE_RULES } from "../misbehaving/rules.ts";
import { type Operation, refute, type Value } from "./linearizability.ts";

type Effect = Pick<Operation, "found" | "written">;

/** What has been done to the registers, as their callers saw it. */
export class RegisterHistory {
  /** The instance of each key that has started last. */
  readonly latest = new Map<string, object>();
  /** The values that were written with an alarm. */
  readonly expiring = new Set<Value>();
  readonly #world: MisbehavingWorld;
  readonly #operations = new Map<string, Set<Operation>>();
  #events = 0;
  #values = 0;

  constructor(world: MisbehavingWorld) {
    this.#world = world;
  }

  newValue(): number {
    return ++this.#values;
  }

  /**
   * @param unknown what the operation does if its outcome stays unknown
   * @returns a function for its known outcome, which is undefined if it has not begun
   */
  begin(key: string, what: string, unknown: Effect): (known: Effect | undefined) => void {
    const world = this.#world;
    const operations = this.#operations.get(key) ?? new Set();
    const about = `${what}, begun at ${Math.round(world.now)} ms`;
    const operation = { about, beganAt: ++this.#events, endedAt: Infinity, ...unknown };
    this.#operations.set(key, operations.add(operation));
    return (known) => {
      operations.delete(operation);
      if (known !== undefined) operations.add({ about, beganAt: operation.beganAt, endedAt: ++this.#events, ...known });
      world.tell(`${key}: ${about}: ${JSON.stringify(known)}`);
    };
  }

  check(): void {
    for (const [key, operations] of this.#operations) {
      const refused = refute([...operations]);
      if (refused === undefined) continue;
      this.#world.violate(STORE_RULES.linearizable, `${refused.about}, cannot have found ${refused.found} in ${key}`);
    }
  }
}
