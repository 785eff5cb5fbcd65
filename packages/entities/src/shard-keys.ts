import { type Delivery, DistributedActor, methodTable, type Slot } from "@rollcall/cluster/extension";
import { keyOf, SHARDS } from "./entity-name.js";

/** Maximum total length of the names in one response. Far below the size of a message. */
const PAGE_CHARACTERS = 32 * 1024;
/** Shards that are asked for their keys at the same time. */
const ASKED_AT_ONCE = 32;

interface Page {
  readonly names: readonly string[];
  readonly isLast: boolean;
}

/** Calls a method of {@link ShardKeys} on the owner of a shard. */
export type AskShard = (shard: number, method: "has" | "page", name: string) => Promise<unknown>;

/** Calls to a shard itself have names that begin with this, and end with its number. */
export function shardPrefixOf(type: string): string {
  return `$shard.${type}.`;
}

/** The entities of one shard that run or have a state. It is called like an actor, and is never spawned. */
class ShardKeys extends DistributedActor.with("has", "page") {
  readonly #slot: Slot;

  constructor(slot: Slot) {
    super();
    this.#slot = slot;
    slot.states.expire(slot.residents);
  }

  has(name: string): boolean {
    return this.#slot.residents.has(name) || this.#slot.states.has(name);
  }

  /** The next names in alphabetical order. So a listing can go on when the shard has moved. */
  page(after: string): Page {
    const { residents, states } = this.#slot;
    const all = [...new Set([...residents.keys(), ...states.names])].filter((name) => name > after).sort();
    let end = 0;
    for (let left = PAGE_CHARACTERS; left > 0 && end < all.length; end++) left -= all[end]?.length ?? 0;
    return { names: all.slice(0, end), isLast: end === all.length };
  }
}

/** Handles a call of {@link AskShard}. */
export function answerFor(slot: Slot, name: string, call: Delivery): unknown {
  return call.invoke(new ShardKeys(slot) as never, methodTable(ShardKeys), name);
}

/** The keys of all shards, on whichever nodes. */
export async function* listKeys(type: string, ask: AskShard): AsyncGenerator<string, undefined> {
  const page = (shard: number, after: string) => ask(shard, "page", after) as Promise<Page>;
  for (let first = 0; first < SHARDS; first += ASKED_AT_ONCE) {
    const count = Math.min(ASKED_AT_ONCE, SHARDS - first);
    const pages = await Promise.all(Array.from({ length: count }, (_, at) => page(first + at, "")));
    for (let [at, next] of pages.entries()) {
      for (;;) {
        for (const name of next.names) yield keyOf(type, name);
        if (next.isLast) break;
        next = await page(first + at, next.names.at(-1) ?? "");
      }
    }
  }
}
