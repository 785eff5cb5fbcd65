import { once } from "node:events";
import type { Server } from "node:net";
import type { INestApplicationContext } from "@nestjs/common";
import type { HttpAdapterHost } from "@nestjs/core";
import { ClusterError, type ClusterSystem } from "@rollcall/cluster";
import { ActorError } from "@rollcall/cluster/actors";
import { endOf, SHUTDOWN_DEFAULTS } from "@rollcall/cluster/internal";
import {
  type GracefulShutdown,
  gracefulShutdown,
  type ShutdownOptions,
  type ShutdownServer,
} from "@rollcall/cluster/shutdown";
import { sleep, systemClock } from "@rollcall/core";
import { nestLogger } from "./nest-logger.js";
import { ApplicationWork } from "./shutdown/application-work.js";
import { gatewayServers, watchGatewayHooks } from "./shutdown/gateways.js";
import { skipCurrentRequest, watchHandlers } from "./shutdown/handlers.js";
import { Microservices } from "./shutdown/microservices.js";
import { watchShutdownHooks } from "./shutdown/shutdown-hooks.js";
import { onFirstSignal } from "./shutdown/signals.js";

/** The options of `gracefulShutdown`. `servers` adds to those of the application, and `close` is `app.close()`. */
export type NestShutdownOptions = Omit<ShutdownOptions, "close">;

/** The nodes of applications that have not finished their start. */
const unstarted = new Set<ClusterSystem>();
const starting = new Set<Promise<unknown>>();

/** Nest calls no hook after a provider has failed, so {@link closeFailedStart} has to find the node. */
export async function untilStarted(start: Promise<ClusterSystem>): Promise<ClusterSystem> {
  const noted = start.then((system) => {
    unstarted.add(system);
    void endOf(system).then(() => unstarted.delete(system));
    return system;
  });
  starting.add(noted);
  return await noted.finally(() => starting.delete(noted));
}

/**
 * Shuts down the nodes of all applications of this process that have not finished their start. Call it if you catch an
 * error of `NestFactory` or of `compile()`: there is no application to close then, and the node would keep its port and
 * the process.
 */
export async function closeFailedStart(): Promise<void> {
  await Promise.allSettled(starting);
  await Promise.all([...unstarted].map((system) => system.shutdown()));
}

/** The number of modules that call the hooks of {@link Lifecycle}: one before all others, and one after them. */
const OUTER_MODULES = 2;
/** Time from the last hook of the start until `listen()` has opened its port, at most, in milliseconds. */
const LISTEN_MS = 1_000;

/** Fits the start and the end of a node between the lifecycle hooks of an application. */
export class Lifecycle {
  readonly work = new ApplicationWork(nestLogger());
  readonly #system: ClusterSystem;
  readonly #http: HttpAdapterHost;
  readonly #singleProcess: boolean;
  readonly #starts: (() => unknown)[] = [];
  readonly #servers: ShutdownServer[] = [];
  readonly #left = Promise.withResolvers<void>();
  readonly #hooksEnded = Promise.withResolvers<void>();
  /** Resolves when the application has started, or will not. */
  readonly #started = Promise.withResolvers<unknown>();
  #enabled: ShutdownOptions | undefined;
  #microservices: Microservices | undefined;
  #serversOfApp: () => ShutdownServer[] = () => [];
  #releaseSignals = () => {};
  #watchHooks = () => {};
  #shutdown: GracefulShutdown | undefined;
  #isInitialized = false;
  #stopsAfterStart = false;
  /** Which side began Nest's shutdown hooks. `nest` is `app.close()` of the program, or `enableShutdownHooks()`. */
  #closedBy: "nest" | "rollcall" | undefined;
  #bootstrapHooks = 0;
  #shutdownHooks = 0;

  constructor(system: ClusterSystem, http: HttpAdapterHost, singleProcess: boolean) {
    this.#system = system;
    this.#http = http;
    this.#singleProcess = singleProcess;
    void endOf(system).then(() => this.#releaseSignals());
  }

  /**
   * Runs `start` after every `onModuleInit` and before any `onApplicationBootstrap`.
   *
   * @throws ActorError `INVALID_OPTION` if that moment has passed
   */
  whenInitialized(name: string, start: () => unknown): void {
    if (this.#isInitialized) {
      const advice = "Provide it in a module that is not loaded lazily";
      throw new ActorError("INVALID_OPTION", `${name} is provided after the application has started. ${advice}.`);
    }
    this.#starts.push(start);
  }

  /** Nest creates the servers of gateways before it calls the first hook. */
  addServer(server: ShutdownServer): void {
    this.#servers.push(server);
  }

  enable(app: INestApplicationContext, options: NestShutdownOptions): void {
    if (this.#enabled !== undefined || this.#shutdown !== undefined) {
      throw new ClusterError("INVALID_SETTING", "enableGracefulShutdown: call it once, before listen() and init().");
    }
    const drainMs = this.#singleProcess ? 0 : options.drainMs;
    this.#enabled = { ...options, drainMs, close: () => this.#close(app) };
    const microservices = new Microservices(app, nestLogger(), options.graceMs);
    this.#microservices = microservices;
    watchHandlers(app, (work, name, type) => {
      this.work.add(work, name);
      if (type === "rpc") microservices.add(work);
    });
    watchGatewayHooks(app, (work, name) => this.work.add(work, name));
    this.#watchHooks = () => watchShutdownHooks(app, (work, name) => this.work.add(work, name));
    const stopMicroservices = () => this.#started.promise.then(() => microservices.stop());
    this.#serversOfApp = () => [...gatewayServers(app), stopMicroservices];
    // A standalone application is initialized when it is created.
    if (this.#isInitialized) this.#watch();
    else this.#releaseSignals = onFirstSignal(options.signals, () => this.stop());
  }

  /** Begins the shutdown. An application that is starting finishes that first, so that its hooks run in order. */
  stop(): void {
    this.#stopsAfterStart = true;
    void this.#watch().stop();
  }

  async initialized(): Promise<void> {
    if (++this.#bootstrapHooks === OUTER_MODULES)
      this.#started.resolve(this.#shutdown?.isStopping && this.#listening());
    if (this.#isInitialized) return;
    this.#isInitialized = true;
    unstarted.delete(this.#system);
    try {
      for (const start of this.#starts) start();
      if (this.#enabled !== undefined || this.#http.httpAdapter) this.#watch();
    } catch (error) {
      // Nest 10 calls no shutdown hook after a failed start.
      await this.#system.shutdown();
      throw error;
    }
  }

  /** Holds back the `onModuleDestroy` of all providers until no request and no actor needs them. */
  async beforeDestroy(): Promise<void> {
    if (skipCurrentRequest() && this.#microservices !== undefined) this.#microservices.isClosedByHandler = true;
    this.#closedBy ??= "nest";
    unstarted.delete(this.#system);
    // The listener of `enableShutdownHooks()` may have run before that of the shutdown, for the same signal.
    await Promise.resolve();
    if (!this.#stopsAfterStart) this.#started.resolve(undefined);
    if (this.#shutdown === undefined && this.work.isEmpty) return await this.#system.shutdown();
    await Promise.race([this.#watch().stop(), this.#left.promise]);
  }

  async shutdownHookCalled(): Promise<void> {
    if (++this.#shutdownHooks !== OUTER_MODULES || this.#closedBy !== "nest") return;
    this.#hooksEnded.resolve();
    // Nest may end the process next.
    await this.#shutdown?.finished;
    // After a signal during the start, let the shutdown end the process. Nest 12.8 would reject the pending `listen()`.
    const { exit = SHUTDOWN_DEFAULTS.exit } = this.#enabled ?? {};
    if (this.#stopsAfterStart && exit) await sleep(systemClock, SHUTDOWN_DEFAULTS.graceMs);
  }

  /** `listen()` follows the hooks, and would open a port after the shutdown has closed the servers. */
  async #listening(): Promise<void> {
    const server: Server | undefined = this.#http.httpAdapter?.getHttpServer();
    if (server === undefined) return await sleep(systemClock, LISTEN_MS);
    // `listen()` reports its own error, and an application may only be initialized.
    await once(server, "listening", { signal: AbortSignal.timeout(LISTEN_MS) }).catch(() => {});
  }

  #watch(): GracefulShutdown {
    if (this.#shutdown !== undefined) return this.#shutdown;
    const options = this.#enabled ?? { drainMs: 0, exit: false, signals: [] };
    const { httpAdapter: http } = this.#http;
    const own = http ? [http.getType() === "fastify" ? http.getInstance() : http.getHttpServer()] : [];
    const servers = [...new Set([...(options.servers ?? []), ...own, ...this.#servers, ...this.#serversOfApp()])];
    this.#shutdown = gracefulShutdown(this.#system, { ...options, servers });
    this.#releaseSignals();
    this.work.passTo(this.#shutdown);
    if (this.#enabled !== undefined) this.#shutdown.waitUntil(this.#started.promise, "the start of the application");
    return this.#shutdown;
  }

  /** Nest 10 would run the hooks twice for a second `close()`. */
  async #close(app: INestApplicationContext): Promise<void> {
    this.#watchHooks();
    this.#left.resolve();
    this.#closedBy ??= "rollcall";
    await (this.#closedBy === "nest" ? this.#hooksEnded.promise : app.close());
  }
}
