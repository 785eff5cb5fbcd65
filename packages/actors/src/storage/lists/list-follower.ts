import { describeValue } from "@rollcall/core/internal";
import { type ListCursor, Refusal, type Stored, streamProgress, titleOf } from "../../kernel/index.js";
import { OutputGate } from "../gate/output-gate.js";
import type { ListHead } from "../gate/section-forms.js";
import { ListFeed } from "./list-feed.js";
import type { Pages } from "./pages.js";

interface FollowedList<Entry> {
  readonly actor: string;
  readonly name: string;
  readonly pages: Pages;
  /** The end of the list at the call of `followList`. It may include entries that are not durable yet. */
  readonly end: number;
  readonly decode: (entry: Stored) => Entry;
}

type Place = Omit<ListCursor, "taken">;

/**
 * Implements `followList`: yields the durable entries of a list from a position on, and then waits for new entries. It
 * holds one page at most, however far it is behind.
 *
 * The *method* below is the actor's generator that calls `followList`, and the *reader* is the caller that iterates
 * over its stream. After a move, a crash or an outage of the store, Rollcall on the reader's side calls the method
 * again by itself, and passes the position that the reader has reached. So neither a move nor a shutdown waits for the
 * stream.
 *
 * - In such a repeated call, `from` is ignored. So the method can compute it, such as `list.end - 50`.
 * - If the method maps or filters the entries, each value arrives once, provided that it depends only on its entry.
 *   Values that the method yields before `followList` arrive only the first time.
 * - If the method runs again and returns without `followList`, the stream fails with `INVALID_ACTOR`.
 * - If `replaceEntry` changes an entry that the reader has got already, the reader does not get the new entry.
 * - After `erase`, the repeated call starts the entity again, and the stream fails with `INVALID_ARGUMENTS`.
 */
export async function* follow<Entry>(list: FollowedList<Entry>, from: number): AsyncGenerator<[number, Entry], never> {
  const progress = streamProgress();
  const gate = progress?.storage;
  if (progress === undefined || !(gate instanceof OutputGate) || gate.name !== list.actor) {
    const where = `a stream of ${titleOf(list.actor)}: call it in a distributed method that is written as async *`;
    throw new Refusal("INVALID_ACTOR", `followList works only in ${where}.`);
  }
  const { signal } = progress;
  const resumed = progress.begin();
  if (resumed === undefined) checkFrom(list, from);
  let changed: PromiseWithResolvers<void> | undefined;
  const wake = () => changed?.resolve();
  const feed = ListFeed.join(gate, list.name, list.pages, wake);
  signal.addEventListener("abort", wake);
  try {
    await feed.refresh();
    if (resumed === undefined && from > feed.head.end) {
      // `from` is beyond the durable entries, so it counts appends of a running call that are not committed yet. Wait
      // for their commit. If that call throws instead, the stream begins at the end that the list has then.
      await Promise.allSettled([gate.pass(undefined)]);
      await feed.refresh();
    }
    let { generation, position } = resumed ?? firstPlace(feed.head, from);
    for (;;) {
      if (gate.failure !== undefined) throw gate.failure;
      generation ||= feed.head.generation;
      progress.reach(generation, position);
      signal.throwIfAborted();
      checkPlace(list, feed.head, { generation, position });
      if (position === feed.head.end) {
        changed = Promise.withResolvers();
        await changed.promise;
        continue;
      }
      for (const stored of await feed.read(position)) {
        const entry: [number, Entry] = [position, list.decode(stored)];
        progress.entry = entry;
        yield entry;
        progress.reach(generation, ++position);
      }
    }
  } finally {
    signal.removeEventListener("abort", wake);
    feed.leave(wake);
  }
}

function firstPlace({ end, generation, start }: ListHead, from: number): Place {
  return { generation, position: Math.min(Math.max(from, start), end) };
}

function checkFrom(list: FollowedList<unknown>, from: number): void {
  if (Number.isInteger(from) && from <= list.end) return;
  throw refusal(list, `cannot be followed from ${describeValue(from)}. Pass a whole number up to its end, ${list.end}`);
}

function checkPlace(list: FollowedList<unknown>, head: ListHead, { generation, position }: Place): void {
  if (generation !== head.generation || position > head.end)
    throw refusal(list, "was deleted or replaced while a reader followed it. Follow it again from its start");
  if (position < head.start)
    throw refusal(
      list,
      `was trimmed to ${head.start} while a reader was at ${position}. Follow it again, or keep more entries`,
    );
}

function refusal({ actor, name }: FollowedList<unknown>, what: string): Refusal {
  return new Refusal("INVALID_ARGUMENTS", `The list "${name}" of ${titleOf(actor)} ${what}.`);
}
