import type { DrainingStreams } from "@rollcall/actors/internal";
import { systemClock as clock, sleep } from "@rollcall/core";
import type { Logger } from "@rollcall/membership/internal";
import type { Termination } from "../node/node-ending.js";
import { HttpTraffic } from "./http-traffic.js";
import { PendingWork } from "./pending-work.js";
import { type Closing, closingOf } from "./servers.js";
import { type CompleteOptions, type Deadlines, deadlinesOf } from "./shutdown-options.js";

/** How often the servers are checked for the end of their requests, in milliseconds. */
const CHECK_MS = 10;
/** Time for WebSockets to close, and for a client that has just connected to send its request, in milliseconds. */
const SETTLE_MS = 500;
/** Maximum time to accept the connections that wait in the kernel, as a share of the time that is left. */
const BACKLOG_SHARE = 0.25;
/** The default of `streamsMs`, as a share of `graceMs`. */
const STREAMS_SHARE = 0.3;
/** Number of cut requests or promises that the log names. */
const NAMED = 10;
const MORE_TIME = "Raise the platform's grace period and graceMs";
const MORE_TIME_FOR_STREAMS = "Raise streamsMs and graceMs, or set streamsMs to 0 if they never end";

/** How a shutdown ended. */
export interface ShutdownReport extends Termination {
  /** Number of requests that got no complete response, or whose handler was cut. */
  readonly cutRequests: number;
  /** Number of event streams, and of streams of this node's actors, that were ended while they had a reader. Missing if 0. */
  readonly cutStreams?: number;
  /** What failed or ran out of time: the steps `servers[0]`, `leave` and `close`, calls or hooks of `actors`, and the names given to `waitUntil`. */
  readonly unfinished: readonly string[];
}

/** The node, which may still be starting. */
export interface StoppingNode {
  readonly logger: Logger;
  /** Tells pools to avoid the node. Returns undefined if the node has no actors. */
  beginDraining(): DrainingStreams | undefined;
  /** Resolves when the node may begin to leave. */
  mayLeave(): Promise<unknown>;
  /** @param withinMs returns the time that is left */
  leave(withinMs: () => number): Promise<Termination>;
}

/** The steps of one shutdown, each with its share of the grace period. */
export class ShutdownSteps {
  readonly work: PendingWork;
  readonly #options: CompleteOptions;
  readonly #node: StoppingNode;
  readonly #closings: readonly Closing[];
  readonly #traffic: HttpTraffic;
  readonly #closing = new AbortController();
  readonly #unfinished = new Set<string>();
  readonly #cutEventStreams: string[] = [];
  /** Streams have a limit of their own, because a subscription never ends. Set after the drain. */
  #haveStreamsTime = () => true;
  #startedAt = 0;
  #cutRequests = 0;
  /** What the shutdown waits for. */
  step = "the signal";

  constructor(options: CompleteOptions, node: StoppingNode) {
    this.#options = options;
    this.#node = node;
    this.work = new PendingWork(() => node.logger);
    this.#traffic = new HttpTraffic(options.graceMs);
    this.#closings = (options.servers ?? []).map((server) => closingOf(server) as Closing);
    for (const server of new Set(this.#servers())) this.#traffic.watchSessions(server);
  }

  /** Aborts when the servers stop accepting. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  get runningRequests(): readonly string[] {
    return this.#traffic.running;
  }

  /** The rest of the time for all steps, in milliseconds. */
  get remainingMs(): number {
    return this.#until(deadlinesOf(this.#options.graceMs).close);
  }

  /**
   * @param hurry aborts if there is no reason to wait for a load balancer
   * @param exits whether the process ends afterwards. A signal can change that during the steps
   */
  async run(hurry: AbortSignal, exits: () => boolean): Promise<ShutdownReport> {
    const { close, drainMs, graceMs, streamsMs = STREAMS_SHARE * graceMs } = this.#options;
    const deadlines = deadlinesOf(graceMs);
    this.#startedAt = clock.now();
    this.work.watchFailures();
    const streams = this.#node.beginDraining();

    this.step = "the load balancer";
    this.#traffic.drain(() => this.#servers(), exits);
    await sleep(clock, drainMs ?? (this.#traffic.isListening ? deadlines.drain : 0), hurry);

    this.step = "requests";
    const streamsEnd = Math.min(clock.now() - this.#startedAt + streamsMs, deadlines.requests);
    this.#haveStreamsTime = () => !hurry.aborted && this.#until(streamsEnd) > 0;
    const cutting = this.#closeServers(deadlines);
    while (streams?.hasOpen && this.#haveStreamsTime()) await sleep(clock, CHECK_MS);
    await this.#within(deadlines.requests, Promise.all([cutting, this.#node.mayLeave()]));
    await this.#idle(deadlines.requests);
    this.#endLateEventStreams();
    // Read now, because the end of the node also aborts the signal.
    const hasWaitedForStreams = streamsMs > 0 && !hurry.aborted;
    this.#report(
      "warn",
      "the node leaves while requests are still running, so their calls to the cluster may fail",
      "the node leaves while work is still running, so its calls to the cluster may fail",
    );

    this.step = "the handover to other nodes";
    let termination: Termination = { reason: "left" };
    const leave = async () => {
      termination = await this.#node.leave(() => this.#until(deadlines.leave));
    };
    // The node keeps its own deadline, and counts the states that it loses.
    await Promise.all([cutting, this.#attempt("leave", (deadlines.leave + deadlines.close) / 2, leave)]);
    // Hooks of actors may have added work, which needs what `close` closes.
    await this.#finishLateWork(deadlines.leave);

    this.step = "the option close";
    await this.#each("afterLeave", deadlines.close);
    await this.#attempt("close", deadlines.close, close);
    await this.#finishLateWork(deadlines.close);
    if (!exits()) this.#traffic.stopWatching();
    const unfinished = [...new Set([...this.#unfinished, ...this.work.failed])];
    const cutStreams = this.#reportCutStreams(streams, hasWaitedForStreams);
    return { ...termination, cutRequests: this.#cutRequests, ...(cutStreams > 0 && { cutStreams }), unfinished };
  }

  /** Gives up the requests and the work that are running, and logs them. @returns whether there were any */
  cut(): boolean {
    const requests = this.#traffic.running.length;
    this.#report(
      "error",
      "the shutdown has cut requests that took too long",
      "the shutdown has cut work that took too long",
    );
    this.#cutRequests += requests;
    this.#traffic.cut();
    const work = this.work.cut();
    for (const name of work) this.#unfinished.add(name);
    return requests + work.length > 0;
  }

  get #isBusy(): boolean {
    return this.#traffic.running.length + this.work.running.length > 0;
  }

  async #closeServers({ leave: deadline, requests }: Deadlines): Promise<void> {
    const traffic = this.#traffic;
    await this.#stopListening(deadline);
    this.#closeTraffic();
    this.#closing.abort();
    const stopped = this.#each("stop", deadline);
    const settledAt = clock.now() + Math.min(SETTLE_MS, this.#until(deadline) / 4);
    const isBusy = () =>
      this.#isBusy ||
      (traffic.hasConnections && clock.now() < settledAt) ||
      (traffic.abandoned.length > 0 && this.#until(requests) > 0);
    do {
      await this.#each("dismiss", deadline);
      await sleep(clock, CHECK_MS);
      this.#closeTraffic();
    } while (isBusy() && this.#until(deadline) > 0);
    this.#reportAbandoned();
    this.cut();
    await stopped;
    await this.#each("afterRequests", deadline + CHECK_MS);
    // Listeners for the end of a connection run in a later turn, and may add work.
    await sleep(clock, CHECK_MS);
    await this.#finishLateWork(deadline);
  }

  #closeTraffic(): void {
    this.#traffic.close();
    this.#endLateEventStreams();
  }

  #endLateEventStreams(): void {
    if (this.#haveStreamsTime()) return;
    for (const name of this.#traffic.endEventStreams()) this.#cutEventStreams.push(name);
  }

  /** Not an error: the reader of a subscription opens it again. @returns the number of cut streams */
  #reportCutStreams(streams: DrainingStreams | undefined, hasWaited: boolean): number {
    const log = (count: number, names: object, message: string) => {
      if (count === 0) return;
      const details = { streams: count, ...names };
      if (hasWaited) this.#node.logger.warn(details, `${message}. ${MORE_TIME_FOR_STREAMS}`);
      else this.#node.logger.info(details, message);
    };
    const byMethod = [...(streams?.cut ?? [])];
    const ofActors = byMethod.reduce((sum, [, cut]) => sum + cut, 0);
    const events = this.#cutEventStreams;
    log(ofActors, { methods: Object.fromEntries(byMethod.slice(0, NAMED)) }, "the shutdown has cut streams of actors");
    log(events.length, { first: events.slice(0, NAMED) }, "the shutdown has cut event streams");
    return ofActors + events.length;
  }

  async #finishLateWork(deadline: number): Promise<void> {
    await this.#idle(deadline);
    this.cut();
  }

  /** Waits for work that was added after the last request, and for servers that have begun to listen since. */
  async #idle(deadline: number): Promise<void> {
    while (this.#isBusy && this.#until(deadline) > 0) {
      this.#closeTraffic();
      await sleep(clock, CHECK_MS);
    }
  }

  /** Logs the requests and the work that are running, if there are any. */
  #report(level: "warn" | "error", ofRequests: string, ofWork: string): void {
    const log = (kind: string, names: readonly string[], message: string) => {
      const details = { [kind]: names.length, first: names.slice(0, NAMED), graceMs: this.#options.graceMs };
      if (names.length > 0) this.#node.logger[level](details, `${message}. ${MORE_TIME}`);
    };
    log("requests", this.#traffic.running, ofRequests);
    log("promises", this.work.running, ofWork);
  }

  /** Not an error: a handler that has noticed the hang-up need not end its response. */
  #reportAbandoned(): void {
    const { abandoned } = this.#traffic;
    if (abandoned.length === 0) return;
    this.#node.logger.warn(
      { requests: abandoned.length, first: abandoned.slice(0, NAMED) },
      "handlers whose client has hung up have not ended their response, and may be cut. End it also without a client",
    );
  }

  async #stopListening(deadline: number): Promise<void> {
    if (await this.#traffic.stopListening(BACKLOG_SHARE * this.#until(deadline))) return;
    const advice = "Let the load balancer check readiness, and raise drainMs";
    this.#node.logger.warn(
      {},
      `connections arrive faster than the closing servers accept them, so some may be reset. ${advice}`,
    );
  }

  #each(step: Exclude<keyof Closing, "servers">, deadline: number): Promise<unknown> {
    return Promise.all(this.#closings.map((closing, at) => this.#attempt(`servers[${at}]`, deadline, closing[step])));
  }

  /** Runs code of the program or its libraries, which may throw or hang. Reports each step once. */
  async #attempt(step: string, deadline: number, work: (() => unknown) | undefined): Promise<void> {
    if (work === undefined) return;
    const report = (details: object, message: string) => {
      if (!this.#unfinished.has(step)) this.#node.logger.error({ step, ...details }, message);
      this.#unfinished.add(step);
    };
    try {
      if (await this.#within(deadline, work())) return;
      report({ graceMs: this.#options.graceMs }, `a step of the shutdown did not end in time. ${MORE_TIME}`);
    } catch (error) {
      report({ err: error }, "a step of the shutdown failed");
    }
  }

  /** @returns whether the work has ended before the deadline */
  async #within(deadline: number, work: unknown): Promise<boolean> {
    const ended = new AbortController();
    const done = Promise.resolve(work).then(() => true);
    const late = sleep(clock, this.#until(deadline), ended.signal).then(() => false);
    return await Promise.race([done, late]).finally(() => ended.abort());
  }

  #until(deadline: number): number {
    return Math.max(0, this.#startedAt + deadline - clock.now());
  }

  #servers() {
    return this.#closings.flatMap(({ servers }) => servers?.() ?? []).filter((server) => server !== undefined);
  }
}
