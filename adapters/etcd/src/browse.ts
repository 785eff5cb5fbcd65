import {
  type Clock,
  type InstanceLike,
  type ListingChannel,
  listingChannel,
  type SessionRequest,
  systemClock,
  type Timer,
} from "@rollcall/core";
import { RecentRemovals, removed, scheduleTimeout, untraced } from "@rollcall/core/adapter";
import type { EtcdApi, Watch } from "./api/etcd-api.js";
import { type KeyValue, prefixEnd, type RangeAnswer, type Summary, type WatchAnswer } from "./api/messages.js";
import { GrpcError, STATUS } from "./grpc/grpc-error.js";
import type { CheckedOptions } from "./options.js";
import type { Reader } from "./read-connection.js";
import { entriesOfKey, WITHDRAWN } from "./records.js";

/** A watch may have a backlog of events. It has this many request time-outs to deliver a missing change. */
const WATCH_TIMEOUTS = 5;

/** Sends the first request of a lookup or a session. */
export type Read = (signal: AbortSignal, ask: (etcd: EtcdApi) => Promise<RangeAnswer>) => Promise<Reader<RangeAnswer>>;

interface Entry {
  readonly instances: readonly InstanceLike[];
  readonly isWithdrawn: boolean;
  /** The revision of the key's latest put. */
  readonly since: number;
}

const readEntry = (pair: Pick<KeyValue, "key" | "value" | "since">, { parse }: CheckedOptions): Entry => ({
  instances: entriesOfKey(pair, parse),
  isWithdrawn: pair.key.endsWith(WITHDRAWN),
  since: pair.since,
});

/** After a crash and restart, the old record at the same address lasts until its lease ends. The first one counts. */
function latestFirst(entries: readonly Entry[]): InstanceLike[] {
  const listed: InstanceLike[] = [];
  for (const { instances, isWithdrawn } of entries.toSorted((a, b) => b.since - a.since)) {
    for (const instance of instances) listed.push(isWithdrawn ? removed(instance) : instance);
  }
  return listed;
}

/** The current listing. */
export async function lookUp(
  read: Read,
  options: CheckedOptions,
  signal: AbortSignal,
  mayBeStale = false,
): Promise<InstanceLike[]> {
  const { first, release } = await read(signal, (etcd) => etcd.range(options.folder, mayBeStale));
  release();
  return latestFirst(first.pairs.map((pair) => readEntry(pair, options)));
}

/** One session: the listing, and again after each change, until a failure or until the signal aborts. */
export function browse(
  read: Read,
  options: CheckedOptions,
  { signal }: SessionRequest,
): AsyncIterable<Iterable<InstanceLike>> {
  const channel = listingChannel(signal);
  read(signal, (etcd) => etcd.range(options.folder))
    .then(({ etcd, failure, first, release }) => {
      // A failure ends the session, which aborts the signal.
      const session = new Session(options, etcd, first, channel, (error) => channel.fail(failure(error)));
      const end = () => {
        session.end();
        release();
      };
      signal.addEventListener("abort", end, { once: true });
      if (signal.aborted) end();
      else session.begin();
    })
    .catch(channel.fail);
  return channel;
}

/** A watch on the instances with a periodic check that it works. */
class Session {
  readonly #options: CheckedOptions;
  readonly #clock: Clock;
  readonly #etcd: EtcdApi;
  readonly #channel: ListingChannel;
  readonly #fail: (error: Error) => void;
  readonly #revision: number;
  readonly #removals: RecentRemovals;
  /** By key, in the order of their latest puts, which is fast to sort. */
  readonly #entries: Map<string, Entry>;
  /** Number of answers that the watch has given. */
  #answers = 0;
  /** Timer of the next check of the watch. */
  #pause: Timer | undefined;
  /** Timer for a due answer of the watch. */
  #deadline: Timer | undefined;
  #watch: Watch | undefined;
  #over = false;

  constructor(
    options: CheckedOptions,
    etcd: EtcdApi,
    { revision, pairs }: RangeAnswer,
    channel: ListingChannel,
    fail: (error: Error) => void,
  ) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#removals = new RecentRemovals(this.#clock);
    this.#etcd = etcd;
    this.#channel = channel;
    this.#fail = fail;
    this.#revision = revision;
    this.#entries = new Map(
      pairs.toSorted((a, b) => a.since - b.since).map((pair) => [pair.key, readEntry(pair, options)]),
    );
  }

  begin(): void {
    const { folder, timeoutMs } = this.#options;
    this.#list();
    // The watch starts at the revision after the read, so that no change is missed.
    this.#watch = this.#etcd.watch(folder, prefixEnd(folder), this.#revision + 1, {
      answer: (answer) => this.#take(answer),
      end: this.#fail,
    });
    // The first answer confirms the watch.
    this.#expectAnswer(timeoutMs);
    this.#compareLater();
  }

  end(): void {
    this.#over = true;
    this.#watch?.close();
    this.#pause?.cancel();
    this.#deadline?.cancel();
  }

  #list(): void {
    this.#channel.push(this.#removals.appendTo(latestFirst([...this.#entries.values()])));
  }

  #take({ events }: WatchAnswer): void {
    this.#answers++;
    this.#deadline?.cancel();
    this.#deadline = undefined;
    if (events.length === 0) return;
    for (const { key, value, since } of events) {
      this.#entries.delete(key);
      if (value === undefined) continue;
      const entry = readEntry({ key, value, since }, this.#options);
      this.#entries.set(key, entry);
      for (const instance of entry.instances) {
        if (entry.isWithdrawn) this.#removals.add(instance);
        else this.#removals.delete(instance);
      }
    }
    this.#list();
  }

  /**
   * Compares the listing with the store, because a server that answers pings may have lost the watch. Progress requests
   * would not help: etcd's gRPC proxy ignores them (`recvLoop` in `server/proxy/grpcproxy/watch.go`).
   */
  #compareLater(): void {
    const { folder, keepAliveMs, progressMs, timeoutMs } = this.#options;
    // Without pings, only this request notices a member that hangs.
    const intervalMs = this.#etcd.hasPings ? progressMs : Math.min(keepAliveMs, progressMs);
    const compare = async () => {
      const answers = this.#answers;
      try {
        const summary = await untraced(() => this.#etcd.summary(folder));
        // An answer in the meantime shows that the watch works.
        if (this.#answers === answers && !this.#isAt(summary)) this.#expectAnswer(WATCH_TIMEOUTS * timeoutMs);
      } catch (error) {
        // The server may be slow. Pings detect a dead connection, if there are any.
        const isSlow = this.#etcd.hasPings && error instanceof GrpcError && error.status === STATUS.DEADLINE_EXCEEDED;
        if (!isSlow && !this.#over) this.#fail(error as Error);
      }
      if (!this.#over) this.#compareLater();
    };
    this.#pause = this.#clock.schedule(intervalMs, () => void compare());
  }

  #isAt({ count, newest }: Summary): boolean {
    let known = 0;
    for (const { since } of this.#entries.values()) known = Math.max(known, since);
    return count === this.#entries.size && newest === known;
  }

  #expectAnswer(withinMs: number): void {
    if (this.#over) return;
    // An earlier deadline stays.
    this.#deadline ??= scheduleTimeout(this.#clock, withinMs, () => {
      const what = `the watch did not report a change within ${withinMs} ms`;
      this.#fail(new GrpcError(STATUS.DEADLINE_EXCEEDED, what));
    });
  }
}
