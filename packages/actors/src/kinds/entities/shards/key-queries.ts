import { DistributedActor } from "../../../kernel/index.js";
import type { Shard, ShardGroup } from "../../../sharding/index.js";
import { keyOf, SHARDS } from "./entity-name.js";

/** Maximum total length of the names in one response. Far below the size of a message. */
const PAGE_CHARACTERS = 32 * 1024;
/** Number of stored keys in one response. */
const STORED_PAGE = 1_000;
/** Shards that are asked for their keys at the same time. */
const ASKED_AT_ONCE = 32;

export interface Page {
  readonly names: readonly string[];
  readonly isLast: boolean;
  /** Whether the type has further keys in a store. */
  readonly hasStore?: boolean;
}

/** Calls a method of {@link ShardKeys} on the owner of a shard. */
export type AskShard = (shard: number, method: "has" | "page" | "stored", name: string) => Promise<unknown>;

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

  /** The next names in alphabetical order. So a listing can go on when the shard has moved. */
  page(after: string): Page {
    const { activations, states } = this.#shard;
    const names = new Set([...activations.keys(), ...states.names, ...(states.alarms.packed?.keys() ?? [])]);
    return { ...pageOf(names, after), hasStore: this.#group.type.storage?.store !== undefined };
  }
}

export function pageOf(names: Iterable<string>, after: string): Page {
  const all = [...names].filter((name) => name > after).sort();
  let end = 0;
  for (let left = PAGE_CHARACTERS; left > 0 && end < all.length; end++) left -= all[end]?.length ?? 0;
  return { names: all.slice(0, end), isLast: end === all.length };
}

/** The keys of all shards, on whichever nodes, and then those that are only in the store. */
export async function* listKeys(type: string, ask: AskShard): AsyncGenerator<string, undefined> {
  const page = (shard: number, after: string) => ask(shard, "page", after) as Promise<Page>;
  /** Undefined without a store. */
  let listed: Set<string> | undefined;
  for (let first = 0; first < SHARDS; first += ASKED_AT_ONCE) {
    const count = Math.min(ASKED_AT_ONCE, SHARDS - first);
    const pages = await Promise.all(Array.from({ length: count }, (_, at) => page(first + at, "")));
    for (let [at, next] of pages.entries()) {
      for (;;) {
        if (next.hasStore) listed ??= new Set();
        for (const key of next.names.map((name) => keyOf(type, name))) {
          listed?.add(key);
          yield key;
        }
        if (next.isLast) break;
        next = await page(first + at, next.names.at(-1) ?? "");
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
