import { PATTERN_PREFIX } from "./topic-options.js";

/**
 * The topic that carries the messages of all topics whose names begin alike. A node that publishes a matching message
 * also publishes `[name, value]` there, so order, gaps and confirmations work as for any topic.
 */
export function carrierOf(beginning: string): string {
  return PATTERN_PREFIX + beginning;
}

export function isCarrier(name: string): boolean {
  return name.startsWith(PATTERN_PREFIX);
}

/** The patterns that any node subscribes to. A match takes one lookup for each different length of them. */
export class PatternIndex {
  /** Numbers of uses, by the beginning that names must have, and by its length. */
  readonly #beginnings = new Map<string, number>();
  readonly #lengths = new Map<number, number>();
  isEmpty = true;

  /** Counts the uses of a topic, if it carries a pattern. */
  count(name: string, by: 1 | -1): void {
    if (!isCarrier(name)) return;
    add(this.#beginnings, name.slice(PATTERN_PREFIX.length), by);
    add(this.#lengths, name.length - PATTERN_PREFIX.length, by);
    this.isEmpty = this.#beginnings.size === 0;
  }

  /** The carriers of the patterns that match a name. The longest is first, because it has the least room for a value. */
  match(name: string): string[] {
    const carriers: string[] = [];
    for (const length of this.#lengths.keys()) {
      const beginning = name.slice(0, length);
      if (length <= name.length && this.#beginnings.has(beginning)) carriers.push(carrierOf(beginning));
    }
    return carriers.sort((a, b) => b.length - a.length);
  }
}

function add<Key>(counts: Map<Key, number>, key: Key, by: number): void {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
