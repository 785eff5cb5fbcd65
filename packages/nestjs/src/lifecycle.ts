import type { INestApplicationContext } from "@nestjs/common";
import type { HttpAdapterHost } from "@nestjs/core";
import { ClusterError, type ClusterSystem } from "@rollcall/cluster";
import { ActorError } from "@rollcall/cluster/actors";
import {
  type GracefulShutdown,
  gracefulShutdown,
  type ShutdownOptions,
  type ShutdownServer,
} from "@rollcall/cluster/shutdown";

/** The options of `gracefulShutdown`. `servers` adds to those of the application, and `close` is `app.close()`. */
export type NestShutdownOptions = Omit<ShutdownOptions, "close">;

/**
 * Ends the process on `SIGTERM` and `SIGINT`, and when the node is downed, within `graceMs`: turns readiness off, waits
 * for the load balancer, answers the last requests, leaves the cluster, and only then runs Nest's shutdown hooks.
 * `app.close()` does the same from then on. Call it before `app.listen()`.
 *
 * @throws ClusterError `INVALID_SETTING` if it is called twice or too late. `listen()` throws it for invalid options
 */
export function enableGracefulShutdown(app: INestApplicationContext, options: NestShutdownOptions = {}): void {
  app.get(Lifecycle).enable(app, options);
}

/** The nodes of applications that have not finished their start. */
const unstarted = new Set<ClusterSystem>();
const starting = new Set<Promise<unknown>>();

/** Nest calls no hook after a provider has failed, so {@link closeFailedStart} has to find the node. */
export async function untilStarted(start: Promise<ClusterSystem>): Promise<ClusterSystem> {
  const noted = start.then((system) => {
    unstarted.add(system);
    void system.terminated.then(() => unstarted.delete(system));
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

/** Fits the start and the end of a node between the lifecycle hooks of an application. */
export class Lifecycle {
  readonly #system: ClusterSystem;
  readonly #http: HttpAdapterHost;
  readonly #singleProcess: boolean;
  readonly #starts: (() => unknown)[] = [];
  readonly #servers: ShutdownServer[] = [];
  readonly #left = Promise.withResolvers<void>();
  readonly #hooksEnded = Promise.withResolvers<void>();
  #enabled: ShutdownOptions | undefined;
  #shutdown: GracefulShutdown | undefined;
  #isInitialized = false;
  /** Which side began Nest's shutdown hooks. `nest` is `app.close()` of the program, or `enableShutdownHooks()`. */
  #closedBy: "nest" | "rollcall" | undefined;
  #shutdownHooks = 0;

  constructor(system: ClusterSystem, http: HttpAdapterHost, singleProcess: boolean) {
    this.#system = system;
    this.#http = http;
    this.#singleProcess = singleProcess;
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
    // A standalone application is initialized when it is created.
    if (this.#isInitialized) this.#watch();
  }

  async initialized(): Promise<void> {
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
    this.#closedBy ??= "nest";
    unstarted.delete(this.#system);
    if (this.#shutdown === undefined) return await this.#system.shutdown();
    await Promise.race([this.#shutdown.stop(), this.#left.promise]);
  }

  async shutdownHookCalled(): Promise<void> {
    if (++this.#shutdownHooks !== OUTER_MODULES || this.#closedBy !== "nest") return;
    this.#hooksEnded.resolve();
    // Nest may end the process next.
    await this.#shutdown?.finished;
  }

  #watch(): void {
    const options = this.#enabled ?? { drainMs: 0, exit: false, signals: [] };
    const { httpAdapter: http } = this.#http;
    const own = http ? [http.getType() === "fastify" ? http.getInstance() : http.getHttpServer()] : [];
    const servers = [...(options.servers ?? []), ...own, ...this.#servers];
    this.#shutdown = gracefulShutdown(this.#system, { ...options, servers });
  }

  /** Nest 10 would run the hooks twice for a second `close()`. */
  async #close(app: INestApplicationContext): Promise<void> {
    this.#left.resolve();
    this.#closedBy ??= "rollcall";
    await (this.#closedBy === "nest" ? this.#hooksEnded.promise : app.close());
  }
}
