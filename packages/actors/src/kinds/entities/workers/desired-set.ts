import { describeThrown, detached } from "@rollcall/core/internal";
import { Refusal } from "../../../kernel/index.js";
import type { ShardGroup } from "../../../sharding/index.js";
import { formatState, parseState } from "../../../storage/index.js";
import { keyOf, nameOf } from "../shards/entity-name.js";

/** Maximum number of keys in one shard. A type reaches that with more than a million. */
const MAX_KEYS = 2_000;
/** Pause after a failed load, in milliseconds. */
const RETRY_MS = 1_000;

interface Change extends PromiseWithResolvers<boolean> {
  readonly name: string;
  readonly isWanted: boolean;
}

/** The stored keys of one shard, while this node owns it. Changes that wait for one write share the next. */
export class DesiredSet {
  /** The names of the wanted workers. Undefined until they are loaded. */
  names: ReadonlySet<string> | undefined;
  /** Why the last load has failed. */
  problem: string | undefined;
  /** The record's state when it was last seen. */
  state: string | null = null;
  readonly #group: ShardGroup;
  readonly #shard: number;
  readonly #onChange: () => void;
  /** The changes that wait for the next write. */
  readonly #changes: Change[] = [];
  /** The workers whose last run began after the last change of their key. */
  readonly #begun = new Set<string>();
  #isWriting = false;
  #isRetryDue = false;
  #isEnded = false;

  /** @param onChange is called after each successful load or write */
  constructor(group: ShardGroup, shard: number, onChange: () => void) {
    this.#group = group;
    this.#shard = shard;
    this.#onChange = onChange;
  }

  /** Whether the shard has no key, and no change waits for the next write. */
  get isEmpty(): boolean {
    return this.state === null && this.names?.size === 0 && this.#changes.length === 0;
  }

  load(): void {
    if (!this.#isWriting && !this.#isEnded) detached(() => void this.#write());
  }

  /** @returns whether the keys have changed */
  change(name: string, isWanted: boolean): Promise<boolean> {
    const change = { name, isWanted, ...Promise.withResolvers<boolean>() };
    this.#begun.delete(name);
    this.#changes.push(change);
    this.load();
    return change.promise;
  }

  /** A run begins, which does the work of each `add` so far. */
  began(name: string): void {
    this.#begun.add(name);
  }

  /** Removes a key after the last writes of its worker, unless the key was added again since its run began. */
  async finish(name: string, written: Promise<void> | undefined): Promise<void> {
    await written;
    if (this.#begun.has(name) && !this.#isEnded) await this.change(name, false);
  }

  /** Resolves with {@link names} once they are known. */
  async known(): Promise<ReadonlySet<string>> {
    if (this.names === undefined) await this.change("", false);
    return this.names as ReadonlySet<string>;
  }

  /**
   * Fails the waiting changes at once, because the shard has moved. The fencing load of their write could wait for
   * seconds, since the next owner has the shard.
   */
  end(): void {
    this.#isEnded = true;
    for (const { reject } of this.#changes.splice(0)) reject(new Error("the shard has moved"));
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    let changes: Change[] | undefined;
    const outcomes: (boolean | Refusal)[] = [];
    try {
      let names = new Set<string>();
      let state: string | null = null;
      await this.#group.storage?.rewriteDesiredWorkers(this.#shard, (record) => {
        // Do not write after a move: the next owner may already have read the keys.
        if (this.#isEnded) throw new Error("the shard has moved");
        changes = this.#changes.splice(0);
        names = this.#parse(record.state);
        outcomes.push(...changes.map((change) => this.#apply(change, names)));
        state = outcomes.includes(true) ? this.#format(names) : record.state;
        return state === record.state ? undefined : { state, alarms: [], isLast: state === null };
      });
      [this.names, this.state, this.problem] = [names, state, undefined];
      this.#onChange();
      for (const [at, { reject, resolve }] of (changes ?? []).entries()) {
        const outcome = outcomes[at] as boolean | Refusal;
        if (typeof outcome === "boolean") resolve(outcome);
        else reject(outcome);
      }
    } catch (error) {
      for (const { reject } of changes ?? this.#changes.splice(0)) reject(error);
      this.problem = describeThrown(error);
      this.#retryLater();
    }
    this.#isWriting = false;
    if (this.#changes.length > 0) this.load();
  }

  #apply({ isWanted, name }: Change, names: Set<string>): boolean | Refusal {
    if (!isWanted) return names.delete(name);
    if (names.has(name)) return false;
    if (names.size < MAX_KEYS) return names.add(name) === names;
    const { name: type } = this.#group.type;
    return new Refusal(
      "TOO_LARGE",
      `${type} has ${MAX_KEYS} keys in the shard of this one. Divide it into several types.`,
    );
  }

  #format(names: ReadonlySet<string>): string | null {
    const keys = [...names].map((name) => keyOf(this.#group.type.name, name));
    return keys.length === 0 ? null : formatState(0, `"keys":${JSON.stringify(keys)}`, "");
  }

  #parse(state: string | null): Set<string> {
    const { name: type } = this.#group.type;
    try {
      const keys = state === null ? [] : parseState(state).values.keys;
      if (!Array.isArray(keys)) throw new Error("it has no list of keys");
      return new Set(keys.map((key) => nameOf(type, key as string)));
    } catch (cause) {
      const what = `The stored keys of ${type} in shard ${this.#shard} cannot be read, and stay unchanged`;
      throw new Refusal("UNDECODABLE", `${what}: ${describeThrown(cause)}. Correct or restore the record.`, { cause });
    }
  }

  /** Reloads the keys after a pause. A failed write needs that too, because its outcome may be unknown. */
  #retryLater(): void {
    if (this.#isRetryDue) return;
    this.#isRetryDue = true;
    this.#group.later(RETRY_MS, () => {
      this.#isRetryDue = false;
      if (this.problem !== undefined) this.load();
    });
  }
}
