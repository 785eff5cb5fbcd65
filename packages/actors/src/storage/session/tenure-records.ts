import type { RecordId, StoredRecord, WriteResult } from "@rollcall/core/store";
import type { StoreQueue } from "../io/store-queue.js";

/** The version of the stored format of tenures and shard locks; see docs/reference/stored-form.md. */
const FORMAT = 1;

/**
 * Names the node that holds a shard's lock. `tenure` is the key under which that node's tenure is stored. `term` is the
 * number of the term in which the lock was taken, and never repeats for the key.
 */
export interface Holder {
  readonly tenure: string;
  readonly term: number;
}

/** The stored form of a tenure. */
export interface TenureRecord {
  /** The address of the node, for logs and error messages. */
  readonly node: string;
  readonly term: number;
  /** A counter that grows with each renewal, so that other nodes can see that the node is alive. */
  readonly beat: number;
  /**
   * How long this renewal is valid from when it was sent, in milliseconds. Other nodes wait at least so long before
   * they revoke the tenure.
   */
  readonly trustMs: number;
  /**
   * The number of members that the node reaches, itself included. If two clusters want a shard, the larger one gets it.
   */
  readonly side: number;
  /**
   * The keys of the shards that another cluster wants from the holder of this tenure. The holder finds them when it
   * renews, and gives them up.
   */
  readonly asked?: readonly string[];
}

/**
 * The notice that a node has given up its tenure without a request to the store, because its event loop is blocked
 * nearly all the time. The node sends this to the members, so that they can revoke the tenure at once. No renewal of
 * that `term` has a higher `beat`.
 */
export interface EndedTerm extends Holder {
  readonly beat: number;
}

/** The stored form of a shard's lock. It names the node that may run the shard's actors. */
export interface ShardRecord extends Holder {
  /**
   * Set if the holder has got the shard by asking another cluster that uses the same store, such as the other side of a
   * partition. Only a larger cluster can then ask for it back, so that equal clusters do not pass it back and forth.
   */
  readonly isTaken?: true;
}

export interface Change {
  readonly key: string;
  readonly version: number;
  /** The new content of the record. Null removes the record. */
  readonly state: string | null;
}

/**
 * Reads and writes one internal collection of the store: the tenures of nodes, or the locks of shards. The names of
 * both collections contain `$/`, which no name of a type does.
 */
export class Records<Content extends TenureRecord | ShardRecord> {
  readonly #requests: StoreQueue;
  readonly #collection: string;
  readonly #isValid: (content: Content) => boolean;

  static tenures(requests: StoreQueue, system: string): Records<TenureRecord> {
    return new Records<TenureRecord>(requests, `${system}/$/tenures`, ({ asked = [], beat, side, term, trustMs }) => {
      return Array.isArray(asked) && [beat, side, term, trustMs].every(Number.isFinite);
    });
  }

  static shardLocks(requests: StoreQueue, system: string): Records<ShardRecord> {
    return new Records<ShardRecord>(requests, `${system}/$/slots`, ({ tenure, term }) => {
      return typeof tenure === "string" && Number.isFinite(term);
    });
  }

  private constructor(requests: StoreQueue, collection: string, isValid: (content: Content) => boolean) {
    this.#requests = requests;
    this.#collection = collection;
    this.#isValid = isValid;
  }

  /**
   * Whether the store can read a record without changing its version. If not, each {@link read} makes the next commit
   * of the record's writer fail.
   */
  get canPeek(): boolean {
    return this.#requests.canPeek;
  }

  /** Why a renewal of the tenure has not succeeded, as part of a sentence for an error message. */
  get whyLate(): string {
    return this.#requests.problem ?? `${this.#requests.name} does not respond`;
  }

  /**
   * Reports that the store has lost writes, as after a restore: a record is older than the store has confirmed. The
   * node then stops trusting what it has loaded.
   */
  wentBack(key: string): void {
    this.#requests.store.wentBack(this.idOf(key));
  }

  claim(keys: readonly string[]): Promise<readonly StoredRecord[]> {
    return this.#requests.ask((store, request) => store.claim(keys.map(this.idOf), request));
  }

  /**
   * Writes or removes records in one request, each only if it still has the given version.
   *
   * @returns for each change, whether it was applied
   */
  async commit(changes: readonly Change[]): Promise<boolean[]> {
    if (changes.length === 0) return [];
    const writes = changes.map(({ key, state, version }) => {
      return { ...this.idOf(key), version, state, alarms: [], shard: 0, isLast: state === null };
    });
    const results: readonly WriteResult[] = await this.#requests.ask((store, request) => store.commit(writes, request));
    return results.map((result) => result === "ok");
  }

  /**
   * Reads the states of records, with null for a missing one. If the store lacks `peek`, this fences the next commit of
   * each record, whose writer then loads the record again.
   */
  async read(keys: readonly string[]): Promise<readonly (string | null)[]> {
    const ids = keys.map(this.idOf);
    return await this.#requests.ask(async (store, request) => {
      if (store.peek !== undefined) return await store.peek(ids, request);
      const records = await store.claim(ids, request);
      const created = records.flatMap(({ state, version }, at) =>
        state === null ? { key: keys[at] as string, version, state } : [],
      );
      await this.commit(created);
      return records.map(({ state }) => state);
    });
  }

  format(content: Content): string {
    return JSON.stringify({ format: FORMAT, ...content });
  }

  /**
   * Parses the stored state of a tenure or a shard lock. Undefined if the record has no state.
   *
   * @throws Error if the state is damaged, or of a later release
   */
  parse(key: string, state: string | null): Content | undefined {
    if (state === null) return undefined;
    let content: (Content & { format?: unknown }) | undefined;
    try {
      content = Object(JSON.parse(state));
    } catch {
      // Invalid JSON is reported below, like any other damaged state.
    }
    if (content?.format === FORMAT && this.#isValid(content)) return content;
    const what = `the record ${JSON.stringify(key)} in ${this.#collection} of ${this.#requests.name} cannot be read`;
    throw new Error(`${what}. Upgrade Rollcall on this node, or delete the record if it is damaged`);
  }

  /** The id in the store of the record with this key. */
  readonly idOf = (key: string): RecordId => ({ collection: this.#collection, key });
}

/**
 * The id of the node to which a tenure belongs. The key of a tenure is that id, followed by `/1`, `/2` and so on for
 * the node's further store objects.
 */
export function nodeIdOf(tenure: string): string {
  return tenure.replace(/\/\d+$/, "");
}
