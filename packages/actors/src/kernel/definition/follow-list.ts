import type { StoredList } from "./durable-storage.js";

/**
 * Yields each confirmed entry of a list once and in order, and then waits for new entries. Call it once in a stream of
 * the list's actor: `yield* followList(list, from)`. After a move, a crash or an outage of the store, the reader calls
 * the method again by itself, and this function continues where the reader was.
 *
 * @param list a result of `storage.list`
 * @param from the first position. By default, or if it is lower, `list.start`
 * @throws ActorError `INVALID_ARGUMENTS` if `from` is beyond the end, the list is deleted, or a trim overtakes the
 * reader; `INVALID_ACTOR` outside a stream, and for a second call in one stream
 */
export function followList<Entry>(
  list: StoredList<Entry>,
  from = 0,
): AsyncGenerator<[position: number, entry: Entry], void> {
  // `StoredList` cannot get a further method, because the test doubles of programs implement it.
  return (list as StoredList<Entry> & { follow(from: number): AsyncGenerator<[number, Entry]> }).follow(from);
}
