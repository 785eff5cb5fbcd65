import { DistributedActor } from "../../../kernel/index.js";
import type { Shard, ShardGroup } from "../../../sharding/index.js";
import { keyOf, SHARDS } from "./entity-name.js";

/** Maximum total length of the names in one response. Far below the size of a message. */
const PAGE_CHARACTERS = 32 * 1024;
/** Number of stored keys in one response. */
const STORED_PAGE = 1_000;
/** Requests for keys that are in flight at the same time. */
const ASKED_AT_ONCE = 32;
const ALL_SHARDS = Array.from({ length: SHARDS }, (_, shard) => shard);

export interface Page {
  readonly names: readonly string[];
  readonly isLast: boolean;
  /** Whether the type has further keys in a store. */
  readonly hasStore?: boolean;
  /** Those of the further shards in the request whose names are not in `names`. If it is absent, that is all of them. */
  readonly uncovered?: readonly number[];
}

/** Calls a method of {@link ShardKeys} on the owner of a shard. */
export type AskShard = (shard: number, method: "has" | "page" | "stored", ...args: unknown[]) => Promise<unknown>;

/** Calls to a shard itself have names that begin with this, and end with its number. */
export function shardPrefixOf(type: string): string {
  return `$shard.${type}.`;
}

/** The entities of one shard that run or have a state. It is called like an actor, and is never spawned. */
export class ShardKeys extends DistributedActor.with("has", "page", "stored") {
  readonly #group: ShardGroup;
  readonly #shard: Shard;

  constructor(group: ShardGroup, shard: Shard) {
    super();
    this.#group = group;
    this.#shard = shard;
    shard.states.expire(shard.activations);
  }

  async has(name: string): Promise<boolean> {
    const { activations, states } = this.#shard;
    if (activations.has(name) || states.has(name) || states.alarms.of(name) !== undefined) return true;
    return (await this.#group.storage?.has(keyOf(this.#group.type.name, name))) === true;
  }

  /** A page of the stored keys of all shards, beginning at `from`. The caller may have no store of its own. */
  async stored(from: string): Promise<readonly string[]> {
    return (await this.#group.storage?.keys(from, STORED_PAGE)) ?? [];
  }

  /**
   * The next names in alphabetical order. So a listing can go on when the shard has moved.
   *
   * @param others further shards. The response covers those that could take this call now, as far as they fit
   */
  page(after: string, others: readonly number[] = []): Page {
    const own = pageOf(namesOf(this.#shard), after);
    const names = [...own.names];
    const uncovered: number[] = [];
    let room = own.isLast ? PAGE_CHARACTERS - lengthOf(names) : -1;
    // Unused shards share one object.
    for (const [shard, numbers] of Map.groupBy(others, (number) => this.#group.shards[number])) {
      const more = room >= 0 && shard?.acceptsCalls && shard.isReady("", false) ? [...namesOf(shard)] : undefined;
      room -= lengthOf(more ?? []);
      if (more === undefined || room < 0) uncovered.push(...numbers);
      else names.push(...more);
    }
    return { names, isLast: own.isLast, uncovered, hasStore: this.#group.type.storage?.store !== undefined };
  }
}

function namesOf({ activations, states }: Shard): Set<string> {
  states.expire(activations);
  return new Set([...activations.keys(), ...states.names, ...(states.alarms.packed?.keys() ?? [])]);
}

const lengthOf = (names: readonly string[]) => names.reduce((sum, { length }) => sum + length, 0);

export function pageOf(names: Iterable<string>, after: string): Page {
  const all = [...names].filter((name) => name > after).sort();
  let end = 0;
  for (let left = PAGE_CHARACTERS; left > 0 && end < all.length; end++) left -= all[end]?.length ?? 0;
  return { names: all.slice(0, end), isLast: end === all.length };
}

/**
 * The keys of all shards, on whichever nodes, and then those that are only in the store.
 *
 * Each request goes to the owner of one shard, like any call, and names the other shards that this node takes to have
 * the same owner. Those that the response does not cover are asked for again in two halves. So few keys take one request
 * for each node, and each shard is listed once by its owner, however shards move.
 *
 * @param groupOf has the same result for the shards that may share a request
 */
export async function* listKeys(
  type: string,
  ask: AskShard,
  groupOf: (shard: number) => unknown,
): AsyncGenerator<string, undefined> {
  const page = (shard: number, after: string, others: readonly number[] = []) =>
    ask(shard, "page", after, others) as Promise<Page>;
  const groups = [...Map.groupBy(ALL_SHARDS, groupOf).values()];
  /** Undefined without a store. */
  let listed: Set<string> | undefined;
  while (groups.length > 0) {
    const asked = groups.splice(0, ASKED_AT_ONCE).map((group) => ({ shard: group[0] ?? 0, others: group.slice(1) }));
    const pages = await Promise.all(asked.map(({ others, shard }) => page(shard, "", others)));
    for (const [at, { others, shard }] of asked.entries()) {
      let next = pages[at] as Page;
      groups.push(...halvesOf(next.uncovered ?? others));
      for (;;) {
        if (next.hasStore) listed ??= new Set();
        for (const key of next.names.map((name) => keyOf(type, name))) {
          listed?.add(key);
          yield key;
        }
        if (next.isLast) break;
        next = await page(shard, next.names.at(-1) ?? "");
      }
    }
  }
  for (let from = ""; listed !== undefined;) {
    const keys = (await ask(0, "stored", from)) as readonly string[];
    for (const key of keys) if (key !== from && !listed.has(key)) yield key;
    if (keys.length < STORED_PAGE) return;
    from = keys.at(-1) as string;
  }
}

function halvesOf(shards: readonly number[]): number[][] {
  const middle = shards.length >> 1;
  return [shards.slice(0, middle), shards.slice(middle)].filter(({ length }) => length > 0);
}
