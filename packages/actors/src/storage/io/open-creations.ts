import { isCreation, type RecordGuard, type RecordId, type RecordWrite } from "@rollcall/core/store";
import { idOf, nameOf } from "./identity/record-names.js";

/**
 * The most commits that the node remembers because they create records and have had no response. Beyond that, the node
 * makes sure that the oldest can no longer succeed, so that it can forget them.
 */
const MAX_OPEN = 64;

/**
 * One commit that creates records, and has had no response, so that it may still arrive. It maps the name of each new
 * record to its guard: the shard's lock, in the version that the write needs to succeed.
 */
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
   * Begins without any commits that wait for a response.
   *
   * @param raise gives these shard locks (guards) new versions, so that the commits that name the old versions fail
   */
  constructor(raise: (guards: readonly RecordId[]) => Promise<unknown>) {
    this.#raise = raise;
  }

  /**
   * Remembers a commit that is being sent, if it creates records, so that {@link fence} can stop it if it gets no
   * response.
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
   * Makes sure that earlier commits without a response can no longer create these records, by changing the versions of
   * their shards' locks. Returns undefined instead of a promise if there is nothing to fence.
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
