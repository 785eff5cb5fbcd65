import { queueMicrotask } from "@rollcall/core/internal";
import { type ActorServices, afterInterruption } from "../../../kernel/index.js";
import { hostsKey } from "../../../sharding/index.js";

/** A crash counts against the workers that have started within this time before it, in milliseconds. */
export const CRASH_WINDOW_MS = 30_000;
/**
 * A worker that comes to a host within this time after a crash is *watched*: its start is announced. In milliseconds.
 */
export const WATCH_MS = 120_000;
/** How long a count is kept without news after its backoff, in milliseconds. */
const KEPT_MS = 600_000;
/** Number of workers that a host remembers, and that one message names. */
const REMEMBERED = 100_000;
const PER_MESSAGE = 20;

interface Suspect {
  readonly crashes: number;
  /** The id of the node on which the watched worker runs. */
  readonly runsOn: string | null;
  readonly startsAt: number;
}

/** A name alone means that the worker is no longer suspected. */
type Entry = readonly [name: string, crashes?: number, runsOn?: string | null, startsInMs?: number];

interface Message {
  readonly entries: readonly Entry[];
  /** Set in a greeting: the rest of {@link WATCH_MS}. */
  readonly watchMs?: number;
}

/**
 * Counts how often the node of a worker has crashed soon after the worker's start. The surviving hosts keep the counts,
 * because workers need no store. After a crash, each host announces its starts to the other hosts, since it may not
 * live to report their outcome. A cluster without crashes sends nothing.
 *
 * A worker waits for 2 s after its second crash in a row, for 8 to 12 s after the third, and then four times as long
 * each time. The suspicion ends when the worker has run for 30 s, or is restarted or removed. No host can see which
 * code has ended a process, so healthy workers can be suspected until the random part of the waits separates them.
 *
 * If no host survives, the next host counts in the worker's record. Without a store, the worker then does not wait.
 */
export class CrashCounts {
  readonly #services: ActorServices;
  readonly #type: string;
  readonly #send: (nodeId: string, message: Message) => boolean;
  readonly #suspects = new Map<string, Suspect>();
  /** The names whose changes the other hosts do not know yet. */
  readonly #unsent = new Set<string>();
  /** The watched starts whose `run` has thrown. */
  readonly #thrown = new WeakSet<Suspect>();
  #otherHosts = new Set<string>();
  #watchesUntil = -Infinity;

  constructor(services: ActorServices, type: string) {
    this.#services = services;
    this.#type = type;
    this.#send = services.connect(`${hostsKey(type)}/crashes`, {
      receive: (from, message) => {
        if (!this.#otherHosts.has(from)) this.#greet(from);
        this.#receive(message as Message);
      },
      connected: (nodeId) => {
        if (this.#otherHosts.has(nodeId)) this.#greet(nodeId);
      },
    });
    services.onAdvertised(hostsKey(type), () => this.#greetNewHosts());
    services.onChange((change) => {
      if (change.kind !== "membership" || change.from !== "up") return;
      if (this.#hasCrashed(change.member.node.id)) this.#blame(change.member.node.id);
    });
    this.#greetNewHosts();
  }

  /** Undefined if the worker may start now. */
  backoffOf(name: string): { readonly crashes: number; readonly delayMs: number } | undefined {
    const suspect = this.#suspects.get(name);
    const delayMs = suspect === undefined ? 0 : Math.ceil(suspect.startsAt - this.#now);
    return suspect !== undefined && delayMs > 0 ? { crashes: suspect.crashes, delayMs } : undefined;
  }

  /** Whether the start of a worker has to be announced. @param since when the worker began to wait for its start */
  watches(name: string, since: number): boolean {
    return since < this.#watchesUntil || this.#suspects.has(name);
  }

  /**
   * Tells the other hosts that a worker is about to start on this node.
   *
   * @returns a function that must be called after {@link CRASH_WINDOW_MS}
   */
  announce(name: string, onSent: () => void): () => void {
    const before = this.#suspects.get(name);
    const fresh = { crashes: before?.crashes ?? 0, runsOn: this.#services.node.self.id, startsAt: this.#now };
    const suspect = before !== undefined && this.#thrown.delete(before) ? before : fresh;
    this.#publish(name, suspect);
    queueMicrotask(onSent);
    return () => {
      if (this.#suspects.get(name) === suspect) this.forget(name);
    };
  }

  /** Lets the crash window of a run that has thrown go on. A worker that keeps throwing would never reach its end. */
  threw(name: string): void {
    const suspect = this.#suspects.get(name);
    if (suspect?.runsOn === this.#services.node.self.id) this.#thrown.add(suspect);
  }

  /** A worker moves away in good order, and keeps its count. */
  stopped(name: string): void {
    const suspect = this.#suspects.get(name);
    if (suspect?.runsOn === this.#services.node.self.id) this.#publish(name, { ...suspect, runsOn: null });
  }

  forget(name: string): void {
    if (this.#suspects.has(name)) this.#publish(name, undefined);
  }

  get #now(): number {
    return this.#services.node.clock.now();
  }

  #hasCrashed(nodeId: string): boolean {
    const { hasLeft, self, standing } = this.#services.node;
    return nodeId !== self.id && standing(nodeId) === "gone" && !hasLeft(nodeId);
  }

  /**
   * Counts the crash of a node against those of its watched workers that have the most crashes. The other workers have
   * merely run beside them, and start at once.
   */
  #blame(nodeId: string): void {
    const now = this.#now;
    this.#watchesUntil = now + WATCH_MS;
    this.#expire();
    const present = [...this.#suspects].filter(([, { runsOn }]) => runsOn === nodeId);
    const most = present.reduce((highest, [, { crashes }]) => Math.max(highest, crashes), 0);
    for (const [name, { crashes }] of present) {
      const isBlamed = crashes === most;
      const delayMs = isBlamed ? afterInterruption(crashes, this.#services.node.random) : 0;
      this.#note(name, { crashes: crashes + Number(isBlamed), runsOn: null, startsAt: now + delayMs });
    }
  }

  #expire(): void {
    const oldest = this.#now - KEPT_MS;
    for (const [name, { startsAt }] of this.#suspects) if (startsAt < oldest) this.#suspects.delete(name);
  }

  #note(name: string, suspect: Suspect | undefined): void {
    if (suspect === undefined) this.#suspects.delete(name);
    else if (this.#suspects.size < REMEMBERED || this.#suspects.has(name)) this.#suspects.set(name, suspect);
  }

  #publish(name: string, suspect: Suspect | undefined): void {
    this.#note(name, suspect);
    if (this.#unsent.size === 0) {
      queueMicrotask(() => {
        this.#tell(this.#otherHosts, this.#unsent);
        this.#unsent.clear();
      });
    }
    this.#unsent.add(name);
  }

  #greetNewHosts(): void {
    const hosts = new Set(this.#services.advertised(hostsKey(this.#type)).keys());
    hosts.delete(this.#services.node.self.id);
    const newHosts = hosts.difference(this.#otherHosts);
    this.#otherHosts = hosts;
    for (const nodeId of newHosts) this.#greet(nodeId);
  }

  /** Sends the crash counts to a host. The planner does so before it assigns workers to a new host. */
  #greet(nodeId: string): void {
    this.#otherHosts.add(nodeId);
    this.#expire();
    const watchMs = Math.max(0, this.#watchesUntil - this.#now);
    if (watchMs > 0 || this.#suspects.size > 0) this.#tell([nodeId], this.#suspects.keys(), { watchMs });
  }

  #tell(hosts: Iterable<string>, names: Iterable<string>, greeting?: Pick<Message, "watchMs">): void {
    const now = this.#now;
    const entries = Array.from(names, (name): Entry => {
      const suspect = this.#suspects.get(name);
      return suspect === undefined ? [name] : [name, suspect.crashes, suspect.runsOn, suspect.startsAt - now];
    });
    for (let at = 0; at === 0 || at < entries.length; at += PER_MESSAGE) {
      const message = { entries: entries.slice(at, at + PER_MESSAGE), ...greeting };
      for (const peer of hosts) {
        if (this.#send(peer, message)) continue;
        // Do not retry. That host may miscount one crash. The next announcement corrects its count.
        this.#services.node.logger.debug({ type: this.#type, peer }, "cannot tell a host which workers have started");
      }
    }
  }

  #receive({ entries, watchMs }: Message): void {
    const now = this.#now;
    const owners = new Set<string>();
    if (watchMs) this.#watchesUntil = Math.max(this.#watchesUntil, now + watchMs);
    for (const [name, crashes, runsOn = null, startsInMs = 0] of entries) {
      // Take only higher counts from a greeting. Every host greets a new host, which may have newer counts by then.
      if (watchMs !== undefined && (this.#suspects.get(name)?.crashes ?? -1) >= (crashes ?? 0)) continue;
      this.#note(name, crashes === undefined ? undefined : { crashes, runsOn, startsAt: now + startsInMs });
      if (watchMs !== undefined && runsOn !== null) owners.add(runsOn);
    }
    // Count the crashes of which the sender has not learned yet.
    for (const nodeId of owners) if (this.#hasCrashed(nodeId)) this.#blame(nodeId);
  }
}
