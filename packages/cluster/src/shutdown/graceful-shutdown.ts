import { describeValue, detached } from "@rollcall/core/internal";
import type { ClusterSystem } from "../control/cluster-system.js";
import type { Termination } from "../node/node-ending.js";
import { stderrLogger } from "../stderr-logger.js";
import { surviveEndedWaits } from "./ended-waits.js";
import { receiveNextWork } from "./next-after.js";
import { skipCurrentRequest } from "./outlasting-handlers.js";
import { explainUncaughtErrors, reopenServers, restartNode } from "./restart.js";
import {
  type CompleteOptions,
  invalid,
  readShutdownOptions,
  SHUTDOWN_DEFAULTS,
  type ShutdownOptions,
} from "./shutdown-options.js";
import { type ShutdownReport, ShutdownSteps, type StoppingNode } from "./shutdown-steps.js";

export type { ShutdownReport };

/** Time for the process to end by itself after the last step, in milliseconds. */
const EXIT_MS = 1_000;
/** A Ctrl-C within this time is the same one, which `npm start` has passed on, in milliseconds. */
const ECHO_MS = 500;
/** As a shell reports a process that SIGINT has ended. */
const INTERRUPTED = 130;
/** The signal with which nodemon restarts a program. */
const RESTART = "SIGUSR2";

/** The systems that have a shutdown. */
const served = new WeakSet<object>();

/** The shutdown of a process. Disposing it calls `stop`. */
export interface GracefulShutdown extends AsyncDisposable {
  /** Whether the shutdown has begun. A readiness route of your own has to answer 503 then. */
  readonly isStopping: boolean;
  /** Aborts when the servers stop accepting. End long polls and endless responses then. */
  readonly closing: AbortSignal;
  /** Resolves after the last step. Never rejects. */
  readonly finished: Promise<ShutdownReport>;
  /**
   * Lets the shutdown wait for work that no request waits for, before the node leaves. Can be called at any time. If
   * the promise rejects, the error is logged. If it rejects during the shutdown or does not settle in time, the exit code
   * is 1.
   *
   * @param name for the log and for `unfinished`. Default `waitUntil`
   * @throws ClusterError `INVALID_SETTING` if `work` is not a promise
   */
  waitUntil(work: PromiseLike<unknown>, name?: string): void;
  /**
   * Begins the shutdown as a signal does, unless it has begun. Returns `finished`.
   *
   * If that ends a wait for the cluster whose error the program does not catch, the exit code is 1.
   */
  stop(): Promise<ShutdownReport>;
}

/**
 * Ends the process on `SIGTERM` or `SIGINT` within `graceMs`: turns readiness off, waits for the load balancer, answers the
 * last requests and closes WebSockets, leaves the cluster, calls `close`, and exits. Also does so, without the wait, when
 * the node is downed or has ended for another reason. Call it as early as possible.
 *
 * The exit code is 1 if the node was downed or something was lost, and the log says what. Without a supervisor that
 * restarts the process, pass `restart`.
 *
 * The node leaves as in `system.shutdown()`, but the time that is left for leaving sets the limits:
 *
 * - Tasks can finish first. The node keeps 40 % of the time for the handover, and at most 10 s. Aborted tasks do not
 *   change the exit code. With `settings.development`, the node does not wait for tasks.
 * - While a member is silent, the node stays for 60 % of the time, and at most 30 s.
 * - An actor that still works after nine tenths of the time, or after its `hookTimeoutMs`, is given up. That makes the
 *   exit code 1. So do a job that is cut, and an `onStop` or a function in the options that throws.
 * - Each wait for the registry or for another node takes at most a fifth of the time.
 * - Requests that still run are cut when the time ends. Their calls fail once the node has ended.
 * - The last node first lets its calls end. If all nodes leave, `onPassivate` and `onStop` cannot call entities or
 *   singletons.
 *
 * @param system or the promise of `ClusterSystem.start`, so that a signal during the start is handled too
 * @throws ClusterError `INVALID_SETTING`
 */
export function gracefulShutdown(
  system: ClusterSystem | Promise<ClusterSystem>,
  options: ShutdownOptions = {},
): GracefulShutdown {
  if (typeof Object(system).then !== "function" && typeof Object(system).stopping !== "object") {
    throw invalid(`the first argument is ${describeValue(system)}. Pass the result of ClusterSystem.start(…).`);
  }
  const complete = readShutdownOptions(options);
  if (served.has(system)) throw invalid("it was already called for this system. Name all servers in one call.");
  served.add(system);
  return detached(() => new ProcessShutdown(system, complete));
}

/** Decides when the steps run, and ends the process after them. */
class ProcessShutdown implements GracefulShutdown {
  readonly #options: CompleteOptions;
  /** Resolves with undefined if the start fails. The program gets that error from its own `await`. */
  readonly #started: Promise<ClusterSystem | undefined>;
  readonly #steps: ShutdownSteps;
  readonly #hurry = new AbortController();
  /** Resolves when a signal or the program has asked for the shutdown, or the node has ended. */
  readonly #requested = Promise.withResolvers<void>();
  readonly #finished = Promise.withResolvers<ShutdownReport>();
  #system: ClusterSystem | undefined;
  #stoppedAt: number | undefined;
  #isSignalled = false;
  /** Why the process continues after the steps: a development server starts a new node, or the option `restart` does. */
  #successor: "reload" | "restart" | undefined;

  constructor(system: ClusterSystem | Promise<ClusterSystem>, options: CompleteOptions) {
    this.#options = options;
    const logger = () => this.#system?.stopping.logger ?? stderrLogger;
    const node: StoppingNode = {
      get logger() {
        return logger();
      },
      // A downed node keeps its `onDown.delayMs`.
      mayLeave: () => Promise.all([this.#started, this.#requested.promise]),
      leave: (withinMs) => this.#leave(withinMs),
      beginDraining: () => this.#system?.stopping.beginDraining?.(),
    };
    this.#steps = new ShutdownSteps(this.#options, node);
    if ("then" in system) {
      this.#started = system.then(
        (started) => this.#watch(started),
        () => this.#startFailed(),
      );
    } else this.#started = Promise.resolve(this.#watch(system));
    for (const signal of options.signals) process.on(signal, this.#signalled);
    if (options.exit && options.signals === SHUTDOWN_DEFAULTS.signals)
      process.prependListener(RESTART, this.#restarted);
    if (options.exit || (options.restart ?? options.close) !== undefined) this.#handleEnd();
    if (options.exit) receiveNextWork(this.waitUntil);
  }

  get isStopping(): boolean {
    return this.#stoppedAt !== undefined;
  }

  get closing(): AbortSignal {
    return this.#steps.closing;
  }

  get finished(): Promise<ShutdownReport> {
    this.#handleEnd();
    return this.#finished.promise;
  }

  readonly waitUntil = (work: PromiseLike<unknown>, name = "waitUntil"): void => {
    if (typeof Object(work).then !== "function") {
      throw invalid(`the first argument of waitUntil is ${describeValue(work)}. Pass a promise.`);
    }
    this.#steps.work.add(work, String(name));
  };

  readonly stop = (): Promise<ShutdownReport> => {
    skipCurrentRequest();
    if (this.#successor === "restart") this.#successor = undefined;
    if (this.#exits) surviveEndedWaits(this.#waitEnded);
    this.#requested.resolve();
    this.#begin();
    return this.finished;
  };

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  get #exits(): boolean {
    return this.#options.exit && this.#successor === undefined;
  }

  #handleEnd(): void {
    void this.#started.then((system) => {
      if (system !== undefined) system.stopping.isEndHandled = true;
    });
  }

  #begin(): void {
    if (!this.isStopping) this.#finished.resolve(detached(() => this.#run()));
  }

  #watch(system: ClusterSystem): ClusterSystem {
    this.#system = system;
    system.stopping.isStopping = this.isStopping;
    if (this.#options.restart !== undefined) {
      system.stopping.whenDowned = "restart";
      explainUncaughtErrors();
      void reopenServers(this.#options.servers ?? [], system.stopping.logger, this.closing);
    } else if (this.#options.exit) system.stopping.whenDowned = "exit";
    system.stopping.makeWay = () => this.#makeWay();
    if (system.stopping.isDevelopment) this.#hurry.abort();
    // With `restart`, no load balancer may have another process, so the servers stay open until the new node can start.
    if (this.#options.restart === undefined) void system.stopping.downed.then(() => this.#refuse(false));
    void system.stopping.terminated.then(({ reason }) => {
      this.#refuse(reason === "downed");
      this.#requested.resolve();
    });
    return system;
  }

  /** Begins the steps without the drain, because requests that call the cluster fail from now on. */
  #refuse(mayRestart: boolean): void {
    if (mayRestart && !this.isStopping && this.#options.restart !== undefined) this.#successor = "restart";
    this.#hurry.abort();
    this.#begin();
  }

  /** With `restart`, releases the servers and the signals, because the next attempt brings its own shutdown. */
  #startFailed(): undefined {
    if (this.#options.restart === undefined) return;
    this.#refuse(true);
    this.#requested.resolve();
  }

  /** The process belongs to a development server, which goes on with a new node. */
  #makeWay(): Promise<ShutdownReport> {
    if (!this.isStopping || this.#successor === "restart") this.#successor = "reload";
    return this.stop();
  }

  /** Without any listener, the signal would kill the process. With another listener, it may mean something else. */
  readonly #restarted = (): void => {
    if (process.listenerCount(RESTART) === 1 || this.#system?.stopping.isDevelopment) this.#signalled(RESTART);
    // Some listeners, such as that of signal-exit, end the process only if they are alone.
    else process.off(RESTART, this.#restarted);
  };

  readonly #signalled = (signal: NodeJS.Signals): void => {
    // On a developer's terminal, no load balancer waits: Ctrl-C, or a watcher that restarts the only process.
    const isAlone = (this.#system?.cluster.membership.size ?? 0) <= 1;
    const isNodemon = signal === RESTART && !this.#options.signals.includes(RESTART);
    const isWatched = isNodemon || (process.stdout.isTTY && (signal === "SIGINT" || isAlone));
    if (isWatched && this.#options.drainMs === undefined) this.#hurry.abort();
    const isRepeated = this.#stoppedAt !== undefined && performance.now() - this.#stoppedAt > ECHO_MS;
    if (isRepeated && signal === "SIGINT" && this.#exits) process.exit(INTERRUPTED);
    this.#isSignalled = true;
    void this.stop();
  };

  readonly #waitEnded = (error: Error): void => {
    // Without a signal, the program has given up its start, and a supervisor has to start it again.
    if (!this.#isSignalled) process.exitCode = 1;
    (this.#system?.stopping.logger ?? stderrLogger).warn(
      { reason: error.message },
      "the shutdown has ended a wait for the cluster, so the code after it does not run. If it has to, catch the error of the wait",
    );
  };

  readonly #exited = (): void => {
    const details = { waitedFor: this.#steps.step, requests: this.#steps.runningRequests.length };
    const work = this.#steps.work.running;
    (this.#system?.stopping.logger ?? stderrLogger).error(
      work.length > 0 ? { ...details, work: [...new Set(work)] } : details,
      "the process exits before its shutdown has ended. Look for an uncaught error, a second Ctrl-C, or another handler of the signal",
    );
  };

  async #run(): Promise<ShutdownReport> {
    this.#stoppedAt = performance.now();
    if (this.#system !== undefined) this.#system.stopping.isStopping = true;
    process.on("exit", this.#exited);
    const steps = await this.#steps.run(this.#hurry.signal, () => this.#exits);
    const report = this.#system?.stopping.hasCutActors()
      ? { ...steps, unfinished: [...steps.unfinished, "actors"] }
      : steps;
    process.off("exit", this.#exited);
    const { restart, signals } = this.#options;
    if (!this.#exits) {
      for (const signal of signals) process.off(signal, this.#signalled);
      process.off(RESTART, this.#restarted);
      if (this.#successor === "restart" && restart && this.#system) {
        // The function may run for as long as the new node, which must not keep the old one in memory.
        const { logger, wasUp } = this.#system.stopping;
        void restartNode(restart, { logger, wasUp });
      }
      return report;
    }
    const { cutRequests, lostStates, reason, unfinished } = report;
    // The last nodes of a cluster lose their states by design.
    const hasLostStates = lostStates !== undefined && this.#system?.stopping.isSurvived();
    if (reason === "downed" || hasLostStates || cutRequests + unfinished.length > 0) process.exitCode = 1;
    process.once("exit", () => {
      if (this.#steps.cut()) process.exitCode = 1;
    });
    // Code after `await finished` runs, and loggers flush. Handles that stay open do not keep the process.
    setTimeout(() => process.exit(), Math.min(EXIT_MS, this.#steps.remainingMs)).unref();
    return report;
  }

  async #leave(withinMs: () => number): Promise<Termination> {
    const system = await this.#started;
    if (system === undefined) return { reason: "left" };
    void system.stopping.leave(withinMs());
    return await system.stopping.terminated;
  }
}
