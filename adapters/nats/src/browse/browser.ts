import { setMaxListeners } from "node:events";
import { DiscoveryError, type InstanceLike } from "@rollcall/core";
import { DeadlineTimer, RecentRemovals, toDiscoveryError } from "@rollcall/core/adapter";
import { answered, type Bus, type BusMessage } from "../bus/bus.js";
import { openWorkingBus } from "../setup/open-working-bus.js";
import { type Setup, token } from "../setup/setup.js";
import { decodeAlive, decodeBye, encodeQuestion, type Lease } from "../wire/messages.js";
import { AnswerCollector } from "./answer-collector.js";
import { LeaseTable } from "./lease-table.js";
import { checkRoute } from "./route-check.js";

/** After this long without a message the server is checked, because a broken connection may give no error. */
const SILENCE_MS = 10_000;

/** Most reports of unreadable messages in a session. */
const MAX_REPORTS = 100;

export interface BrowserOptions {
  readonly setup: Setup;
  /** Called for unreadable messages. */
  readonly report: (problem: DiscoveryError) => void;
  /** Leases of the last session. They are listed until their TTL has passed without a heartbeat. */
  readonly remembered: readonly Lease[];
  /** Called with all instances: first when the answers are collected, then after each change. */
  readonly onListing: (instances: readonly InstanceLike[]) => void;
  /** Called once, when the session fails. No other call follows. */
  readonly onError: (error: DiscoveryError) => void;
}

/** Queries the announced instances and follows announcements, goodbyes and expired leases. */
export class Browser {
  readonly #options: BrowserOptions;
  readonly #setup: Setup;
  readonly #leaseTable: LeaseTable;
  readonly #removals: RecentRemovals;
  readonly #reported = new Set<string>();
  readonly #timer: DeadlineTimer;
  readonly #stopped = new AbortController();
  #bus: Bus | undefined;
  #collector: AnswerCollector | undefined;
  #heardAt = 0;
  /** The latest unreadable announcement, and its time. */
  #unread: { readonly problem: DiscoveryError; readonly at: number } | undefined;
  #over = false;

  constructor(options: BrowserOptions) {
    this.#options = options;
    this.#setup = options.setup;
    this.#leaseTable = new LeaseTable(options.setup.maxInstances);
    this.#removals = new RecentRemovals(options.setup.clock);
    this.#timer = new DeadlineTimer(options.setup.clock, (now) => void this.#check(now));
    this.#remember();
  }

  get leases(): readonly Lease[] {
    return this.#leaseTable.leases;
  }

  async start(signal: AbortSignal): Promise<void> {
    const onFailure = (error: DiscoveryError) => this.#fail(error);
    try {
      const events = { lost: onFailure, denied: onFailure };
      const wanted = AbortSignal.any([signal, this.#stopped.signal]);
      const bus = await openWorkingBus(this.#setup, wanted, events, (bus) => this.#query(bus), true);
      this.#collector?.begin();
      this.#checkRoutes(bus);
      this.#checkLater();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Idempotent. */
  async stop(): Promise<void> {
    this.#over = true;
    this.#stopped.abort();
    this.#collector?.stop();
    this.#timer.stop();
    await this.#bus?.close();
  }

  async #query(bus: Bus): Promise<void> {
    this.#stopped.signal.throwIfAborted();
    this.#bus = bus;
    this.#remember();
    const caughtUp = () => this.#ask(bus).catch((error) => this.#fail(error));
    this.#collector?.stop();
    this.#collector = new AnswerCollector({ ...this.#setup, caughtUp }, () => this.#gathered());
    this.#listen(bus);
    await this.#ask(bus);
  }

  #listen(bus: Bus): void {
    const { subjects, random } = this.#setup;
    const answers = subjects.answers(token(random));
    const subscribe = (subject: string, receive: (message: BusMessage) => void) =>
      bus.subscribe(subject, (message) => {
        // Messages from other servers do not show that the session's own server responds.
        if (bus === this.#bus) this.#heardAt = this.#setup.clock.now();
        receive(message);
      });
    // The query comes last, so that an announcement between query and subscription is not missed.
    subscribe(subjects.alive, (message) => this.#received(message));
    subscribe(subjects.bye, (message) => this.#receivedBye(message));
    subscribe(answers, (message) => this.#answered(message));
    bus.publish(subjects.who, encodeQuestion(), answers);
  }

  #checkRoutes(home: Bus): void {
    const setup = this.#setup;
    if (setup.servers.length < 2) return;
    const { signal } = this.#stopped;
    setMaxListeners(0, signal);
    for (const server of setup.servers) {
      if (server !== home.server) void checkRoute({ setup, home, server, listen: (bus) => this.#listen(bus) }, signal);
    }
  }

  #fail(error: unknown): void {
    if (this.#over) return;
    void this.stop();
    this.#options.onError(toDiscoveryError(error, this.#setup.name));
  }

  /** The TTL of these leases starts with the connection, because heartbeats were lost before. */
  #remember(): void {
    for (const lease of this.#options.remembered) this.#leaseTable.heard(lease, this.#setup.clock.now());
  }

  #answered(message: BusMessage): void {
    if (message.noSubscribers) this.#collector?.noResponders();
    else {
      this.#collector?.answer();
      this.#received(message, true);
    }
  }

  #received({ data }: BusMessage, isAnswer = false): void {
    if (this.#over) return;
    const now = this.#setup.clock.now();
    try {
      const lease = decodeAlive(data);
      // Answers have no order. If processes with one endpoint each listed themselves, none would notice the conflict.
      const isOldest = isAnswer && this.#setup.ownLeases.has(lease.lease);
      const heard = this.#leaseTable.heard(lease, now, isOldest);
      if (heard === "full") this.#report(overflow(this.#setup));
      if (heard === "changed") {
        this.#removals.delete(lease.instance);
        this.#list();
      }
      if (heard === "changed" || heard === "renewed") this.#timer.ringBy(now + lease.ttlMs);
    } catch (cause) {
      const problem = unreadable(this.#setup.name, this.#setup.subjects.alive, cause);
      this.#unread = { problem, at: now };
      this.#report(problem);
    }
  }

  #receivedBye({ data }: BusMessage): void {
    if (this.#over) return;
    const now = this.#setup.clock.now();
    try {
      const lease = decodeBye(data);
      const instance = this.#leaseTable.instanceOf(lease);
      if (instance) this.#removals.add(instance);
      if (this.#leaseTable.left(lease, now)) this.#list();
    } catch (cause) {
      this.#report(unreadable(this.#setup.name, this.#setup.subjects.bye, cause));
    }
  }

  #gathered(): void {
    this.#collector = undefined;
    this.#list();
  }

  #list(): void {
    if (this.#collector || this.#over) return;
    const { instances } = this.#leaseTable;
    const { name, clock, ttlMs } = this.#setup;
    // Unreadable announcements mean that there are instances, so an empty listing would be wrong.
    if (instances.length === 0 && this.#unread && clock.now() - this.#unread.at <= ttlMs) {
      const { problem } = this.#unread;
      const what = `${name}: all announced instances are unreadable: ${problem.message.slice(name.length + 2)}`;
      this.#fail(new DiscoveryError("INVALID_RESPONSE", what, { adapter: name, cause: problem }));
    } else this.#options.onListing(this.#removals.appendTo(instances));
  }

  #report(problem: DiscoveryError): void {
    if (this.#reported.has(problem.message) || this.#reported.size >= MAX_REPORTS) return;
    this.#reported.add(problem.message);
    this.#options.report(problem);
  }

  async #ask(bus: Bus): Promise<void> {
    await answered(bus, this.#setup);
    this.#heardAt = this.#setup.clock.now();
  }

  #checkLater(): void {
    this.#timer.ringAt(Math.min(this.#leaseTable.expiresAt, this.#heardAt + SILENCE_MS));
  }

  /**
   * Checks the server before leases expire. After its answer all earlier messages have arrived, so missing heartbeats
   * are the announcer's. Without an answer the cause may be the server, the connection, or a stop of this process.
   */
  async #check(now: number): Promise<void> {
    try {
      if (this.#bus && (this.#leaseTable.expiresAt <= now || this.#heardAt + SILENCE_MS <= now)) {
        await this.#ask(this.#bus);
        if (this.#leaseTable.expire(this.#setup.clock.now())) this.#list();
      }
      if (this.#unread) this.#list();
      this.#checkLater();
    } catch (error) {
      this.#fail(error);
    }
  }
}

function unreadable(adapter: string, subject: string, cause: unknown): DiscoveryError {
  const message =
    `${adapter}: left out a message on ${subject}: ${(cause as Error).message}. Find the client that sends it; the ` +
    'page "NATS in detail" of the guides describes the format.';
  return new DiscoveryError("MALFORMED_RECORD", message, { adapter, cause });
}

function overflow({ name, maxInstances }: Setup): DiscoveryError {
  const message =
    `${name}: more than ${maxInstances} instances are announced; the others are left out. Raise maxInstances, or ` +
    "find the client that announces them.";
  return new DiscoveryError("INVALID_RESPONSE", message, { adapter: name });
}
