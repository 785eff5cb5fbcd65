import type { ActorStorage, TypedStorage } from "./actor-storage.js";
import type { AnyActorRef } from "./reference.js";

/**
 * A list that can grow without limit, such as the messages of a chat. Its cost does not depend on its length, because
 * only the latest entries are in memory. Changes are synchronous, and commit with the call. Reads return copies, and can
 * ask the store; they reject with `STORE_UNAVAILABLE` if it does not respond.
 *
 * Each entry has a *position*, which counts from 0 and stays the same when earlier entries are trimmed.
 *
 * A read includes the earlier changes of the same call, and does not commit them. A loop ends with the entry that was
 * the last one when the loop began. If another call trims the list meanwhile, the loop can skip the trimmed entries. It
 * can also yield an entry that another call has replaced meanwhile.
 */
export interface StoredList<Entry = unknown> extends AsyncIterable<Entry> {
  /** The number of entries. */
  readonly length: number;
  /** The position of the first entry, which is the number of entries that were trimmed. */
  readonly start: number;
  /** The position that the next entry will get. */
  readonly end: number;
  /**
   * Stores copies of the entries at the end of the list. An entry can be whatever a call can carry.
   *
   * @returns the position of the last entry
   * @throws ActorError `NOT_SENDABLE`; `TOO_LARGE` for an entry above `maxStorageBytes`, or for more than 8 MiB in one commit
   */
  append(...entries: Entry[]): number;
  /** Works like `slice` of an array: `slice(0, 10)` loads the first ten entries, and `slice(-50)` the last fifty. */
  slice(start?: number, end?: number): Promise<Entry[]>;
  /**
   * Yields the entries with their positions, and loads a few pages at a time. Entries that are appended after this call
   * are not included.
   *
   * @param options `from` is the position to begin with. The default is the first entry, or the last one with `reverse`
   */
  entries(options?: {
    readonly from?: number | undefined;
    readonly reverse?: boolean | undefined;
  }): AsyncIterableIterator<[position: number, entry: Entry]>;
  /**
   * Keeps only the last `keep` entries.
   *
   * Older entries are in pages of up to 12 kB or 64 entries. The owner deletes a page about ten seconds after all of
   * its entries were trimmed or deleted. If the owner crashes first, an alarm starts the entity on the next owner.
   */
  trim(keep: number): void;
  /** Deletes the list. The next entry gets the position 0. */
  delete(): void;
}

/**
 * Stores a copy of an entry in place of the one at a position. The change commits with the call, and the old entry leaves
 * the database within seconds, also if it was trimmed.
 *
 * That takes about five requests for each page. If the owner crashes first, the next owner does it within 30 s, as long
 * as the store works. A late write of the old owner cannot bring the entry back. After a rollback within that time, a
 * release without this function shows the earlier entry.
 *
 * @param list a result of `storage.list`
 * @throws ActorError `INVALID_OPTION` for a position that no entry has had; the errors of `append`
 */
export function replaceEntry<Entry>(list: StoredList<Entry>, position: number, entry: Entry): void {
  // `StoredList` cannot get a further method, because the test doubles of programs implement it.
  (list as StoredList<Entry> & { replace(position: number, entry: Entry): void }).replace(position, entry);
}

/** The methods of a receiver, as `storage.send` offers them. They return nothing, because they run later. */
export type Sender<Ref> = {
  readonly [Name in keyof Ref & string as Ref[Name] extends (...args: never) => Promise<unknown>
    ? Name
    : never]: Ref[Name] extends (...args: infer Args) => unknown ? (...args: Args) => void : never;
};

/**
 * The argument of `onSendFailed`. `Args` are the parameters of the method that was sent.
 *
 * The writes of `onSendFailed` are stored once. The hook runs without a context, like `onAlarm`.
 *
 * Keep `onSendFailed` free of early commits. If it has committed writes and then throws or crashes, a second run could
 * refund twice. So Rollcall calls the hook `onCompensationInterrupted` instead, with the same argument, until that hook
 * returns. Without that hook, the send stays stored and is reported as stuck.
 */
export interface FailedSend<Args extends readonly unknown[] = readonly unknown[]> {
  /** The type of the receiver, or the name of a singleton, which has no key. */
  readonly type: string;
  readonly key: string | undefined;
  readonly method: string;
  readonly args: Args;
  /**
   * The error that the receiver has thrown. The error keeps its class only if the class is in `settings.actors.types`.
   */
  readonly error: unknown;
  /**
   * Whether the receiver has kept some of its writes, because its method had committed early. That never happens to a
   * method without `await`.
   */
  readonly isPartial: boolean;
}

/** What a storage has besides values and alarms. These methods throw `INVALID_OPTION` if the type has no store. */
export interface ListsAndSends {
  /** The list with this name. It is empty until the first `append`. An actor can have 1,000 lists. */
  list<Entry = unknown>(name: string): StoredList<Entry>;
  /** The names of all lists, sorted. */
  lists(): string[];
  /**
   * Stores a call to an entity or a singleton that has a store: `storage.send(wallet).credit(10)`. The send is
   * committed with the current call, and is delivered afterwards. The send takes effect once, after this actor's
   * earlier sends to the same receiver. If the receiver rejects it, the node calls this actor's `onSendFailed`.
   *
   * The returned methods throw `NOT_SENDABLE` if an argument cannot be sent. They throw `TOO_LARGE` if the arguments
   * exceed `maxStorageBytes`, if one commit would have 8 MiB more than that, or if a million earlier sends wait.
   *
   * A send takes the size of its arguments and about 50 bytes. An interceptor adds strings to it in `prepareSend`. Its
   * `call` and `handle` run for each delivery, and find the stored strings in the context.
   *
   * Put what the receiver needs to know about the sender into the arguments. Two actors that look each other up with
   * `readOnly` calls at the same time wait until a timeout.
   */
  send<Ref extends AnyActorRef>(receiver: Ref): Sender<Ref>;
}

/** `this.context.storage`: values, alarms, lists and sends. */
export interface DurableStorage extends ActorStorage, ListsAndSends {
  /** The same object, with the names and types of its values checked by the compiler. */
  as<Values extends object>(): TypedStorage<Values> & ListsAndSends;
}
