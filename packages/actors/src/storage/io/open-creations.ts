import { isCreation, type RecordGuard, type RecordId, type RecordWrite } from "@rollcall/core/store";
import { idOf, nameOf } from "./identity/record-names.js";

/**
 * The most creating commits without a response that the node remembers. Beyond that, the oldest are fenced, so that
 * they can be forgotten.
 */
const MAX_OPEN = 64;

/** One commit that creates records, and has had no response: the guard of each new record, by the record's name. */
type OpenCommit = ReadonlyMap<string, RecordGuard>;

/**
 * Keeps a delayed commit from creating a record after this node has given that commit up.
 *
 * A missing record has no version that could fence a write. So the write that creates it names a *guard*: the lock of
 * the shard, with its version. If such a commit has had no response, it can arrive at any later time, and succeeds
 * while its record is missing and its guard unchanged. The next owner changes the guard when it locks the shard. This
 * node has to do so itself before it loads that record again, or removes it.
 */
export class OpenCreations {
  readonly #open = new Set<OpenCommit>();
  readonly #raise: (guards: readonly RecordId[]) => Promise<unknown>;

  /**
   * Begins without open commits.
   *
   * @param raise gives the records of guards new versions, which fences the commits that name the old ones
   */
  constructor(raise: (guards: readonly RecordId[]) => Promise<unknown>) {
    this.#raise = raise;
  }

  /**
   * Remembers a commit that is being sent, if it creates records.
   *
   * @returns a function to call when the store has responded. Undefined if the writes create nothing
   */
  sent(writes: readonly RecordWrite[]): (() => void) | undefined {
    if (!writes.some(isCreation)) return undefined;
    const commit = new Map(writes.filter(isCreation).map((write) => [nameOf(write), write.guard as RecordGuard]));
    this.#open.add(commit);
    return () => this.#open.delete(commit);
  }

  /**
   * Fences the earlier commits without a response that could still create these records. Returns undefined instead of a
   * promise if there is nothing to fence.
   */
  fence(ids: readonly RecordId[]): Promise<void> | undefined {
    if (this.#open.size === 0 || ids.length === 0) return undefined;
    const names = ids.map(nameOf);
    const excess = this.#open.size - MAX_OPEN;
    const due = [...this.#open].filter((commit, at) => at < excess || names.some((name) => commit.has(name)));
    return due.length === 0 ? undefined : this.#fenceAll(due);
  }

  async #fenceAll(commits: readonly OpenCommit[]): Promise<void> {
    const raised = new Set<string>();
    for (const commit of commits) {
      const guards = new Map(Array.from(commit.values(), (guard) => [nameOf(guard), idOf(guard)]));
      const due = [...guards].flatMap(([name, guard]) => (raised.has(name) ? [] : guard));
      if (due.length > 0) await this.#raise(due);
      for (const name of guards.keys()) raised.add(name);
      this.#open.delete(commit);
    }
  }
}
