import { systemClock as clock, sleep } from "@rollcall/core";
import type { Logger } from "@rollcall/membership";
import type { Termination } from "../node/running-node.js";
import { HttpTraffic } from "./http-traffic.js";
import { type Closing, closingOf } from "./servers.js";
import { type CompleteOptions, deadlinesOf } from "./shutdown-options.js";

/** How often the servers are checked for the end of their requests, in milliseconds. */
const CHECK_MS = 10;
/** Time for WebSockets to close, and for a client that has just connected to send its request, in milliseconds. */
const SETTLE_MS = 500;
/** Maximum time to accept the connections that wait in the kernel, as a share of the time that is left. */
const BACKLOG_SHARE = 0.25;
/** Number of cut requests that the log names. */
const NAMED_REQUESTS = 10;
const MORE_TIME = "Raise the platform's grace period and graceMs";

/** How a shutdown ended. */
export interface ShutdownReport extends Termination {
  /** Number of requests that got no complete response. */
  readonly cutRequests: number;
  /** The steps that failed or ran out of time: `servers[0]`, `leave`, `close`. */
  readonly unfinished: readonly string[];
}

/** The node, which may still be starting. */
export interface StoppingNode {
  readonly logger: Logger;
  /** @param withinMs returns the time that is left */
  leave(withinMs: () => number): Promise<Termination>;
}

/** The steps of one shutdown, each with its share of the grace period. */
export class ShutdownSteps {
  readonly #options: CompleteOptions;
  readonly #node: StoppingNode;
  readonly #closings: readonly Closing[];
  readonly #traffic = new HttpTraffic();
  readonly #closing = new AbortController();
  readonly #unfinished = new Set<string>();
  #startedAt = 0;
  /** What the shutdown waits for. */
  step = "the signal";

  constructor(options: CompleteOptions, node: StoppingNode) {
    this.#options = options;
    this.#node = node;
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

  /** @param hurry aborts if there is no reason to wait for a load balancer */
  async run(hurry: AbortSignal): Promise<ShutdownReport> {
    const { close, drainMs, exit, graceMs } = this.#options;
    const deadlines = deadlinesOf(graceMs);
    this.#startedAt = clock.now();

    this.step = "the load balancer";
    this.#traffic.drain(() => this.#servers(), exit);
    await sleep(clock, drainMs ?? (this.#traffic.isListening ? deadlines.drain : 0), hurry);

    this.step = "requests";
    const cutting = this.#closeServers(deadlines.leave);
    await this.#within(deadlines.requests, cutting);
    this.#report("warn", "the node leaves while requests are still running, so their calls to the cluster may fail");

    this.step = "the handover to other nodes";
    let termination: Termination = { reason: "left" };
    const leave = async () => {
      termination = await this.#node.leave(() => this.#until(deadlines.leave));
    };
    // The node keeps its own deadline, and counts the states that it loses.
    const [cutRequests] = await Promise.all([
      cutting,
      this.#attempt("leave", (deadlines.leave + deadlines.close) / 2, leave),
    ]);

    this.step = "the option close";
    await this.#each("afterLeave", deadlines.close);
    await this.#attempt("close", deadlines.close, close);
    return { ...termination, cutRequests, unfinished: [...this.#unfinished] };
  }

  /** @returns the number of requests that were cut at the deadline */
  async #closeServers(deadline: number): Promise<number> {
    const traffic = this.#traffic;
    await this.#stopListening(deadline);
    traffic.close();
    this.#closing.abort();
    const stopped = this.#each("stop", deadline);
    const settledAt = clock.now() + Math.min(SETTLE_MS, this.#until(deadline) / 4);
    const isBusy = () => traffic.running.length > 0 || (traffic.hasConnections && clock.now() < settledAt);
    do {
      await this.#each("dismiss", deadline);
      await sleep(clock, CHECK_MS);
      traffic.close();
    } while (isBusy() && this.#until(deadline) > 0);
    const cut = this.#report("error", "the shutdown has cut requests that took too long");
    traffic.destroy();
    await stopped;
    await this.#each("afterRequests", deadline + CHECK_MS);
    return cut;
  }

  /** Logs the requests that are running, if there are any. @returns their number */
  #report(level: "warn" | "error", message: string): number {
    const { running } = this.#traffic;
    const details = {
      requests: running.length,
      first: running.slice(0, NAMED_REQUESTS),
      graceMs: this.#options.graceMs,
    };
    if (running.length > 0) this.#node.logger[level](details, `${message}. ${MORE_TIME}`);
    return running.length;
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
