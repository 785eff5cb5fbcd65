import { constants } from "node:os";
import { describeValue, type OptionRules, optionRule, readOptions } from "@rollcall/core/internal";
import { ClusterError } from "@rollcall/membership/internal";
import { isServer, type ShutdownServer } from "./servers.js";

/** Options of `gracefulShutdown`. */
export interface ShutdownOptions {
  /**
   * The platform's time between the signal and `SIGKILL`, in milliseconds. Default 10,000, as with Docker.
   *
   * On Kubernetes, subtract the time of a `preStop` hook.
   */
  readonly graceMs?: number | undefined;
  /**
   * What accepts work: servers of `node:http`, `node:https` and `node:http2`, Fastify instances, servers of Socket.IO
   * and `ws`. A function stops anything else, such as the consumer of a queue, and resolves when its work has ended.
   * Unless `exit` is false, the other HTTP/1 servers of the process are drained too.
   *
   * - Clients of `ws` and `@fastify/websocket` get the close code 1001. Other WebSockets are cut without a code.
   * - Socket.IO closes its transports, so its clients reconnect. The last requests and `disconnect` listeners can still
   *   emit to other processes.
   * - With HTTP/1, the shutdown waits until an `async` listener returns, even after its response. If the client of
   *   another handler has hung up, the shutdown waits for the end of the response, and only warns if it never ends.
   * - A handler is not awaited if its client left during a stream, or more than `graceMs` before the signal.
   */
  readonly servers?: readonly ShutdownServer[] | undefined;
  /**
   * How long streams of this node's actors, and event streams in response to a `GET`, may continue after the drain, in
   * milliseconds. The wait ends earlier if the time for requests is over. Default: 30 % of `graceMs`. Set it to 0 if
   * your streams never end by themselves.
   *
   * If only some streams are endless, end them when `closing` aborts. An event stream in response to a `POST` counts as
   * an ordinary request. Entities and singletons without tasks accept new streams until the node leaves, so a late
   * stream can be cut.
   *
   * Cut streams count in `cutStreams`, and do not change the exit code. The node does not wait if it was downed, with
   * `settings.development`, or after Ctrl-C on a terminal. It logs cut streams as a warning only if it has waited.
   */
  readonly streamsMs?: number | undefined;
  /**
   * Closes what requests and actors need, such as database pools. Called after the node has left.
   *
   * The `onClose` hooks of Fastify run before this function.
   */
  readonly close?: (() => unknown) | undefined;
  /**
   * How long the servers go on accepting while the process is not ready, in milliseconds: the time that the load balancer
   * needs to notice. Default: 30 % of `graceMs`, at most 10,000. At most 60 % of `graceMs`.
   *
   * Choose more than the interval of the health check times its number of failures. If the time also exceeds the
   * server's `keepAliveTimeout`, no client sends a request on an idle connection just as the server closes it.
   *
   * Meanwhile, pools choose actors on other nodes, and each response of HTTP/1 closes its connection unless your code
   * sets `Connection`. There is no wait with `settings.development`. On a terminal, there is no wait after Ctrl-C, or
   * if the node is the only member.
   */
  readonly drainMs?: number | undefined;
  /**
   * The signals that begin the shutdown. Default `SIGTERM` and `SIGINT`, and nodemon's `SIGUSR2` if it has no other
   * listener.
   *
   * With `[]`, only `stop()` or the end of the node begins the shutdown. `exit: false` turns the default for `SIGUSR2`
   * off. In development, `SIGUSR2` counts even if it has another listener. A second Ctrl-C exits at once.
   */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /**
   * Whether the process ends afterwards. Default true.
   *
   * Open handles do not keep the process alive. With `false`, as in tests, only the named servers are closed.
   */
  readonly exit?: boolean | undefined;
  /**
   * For a process without a supervisor: the function that has started this node. If the node is downed, the shutdown closes
   * `servers`, calls `close`, and then calls this function instead of ending the process. The call is repeated while the
   * machine has no address for the node. `SHUT_DOWN` only ends that call, and any other error is an unhandled rejection.
   * Your program makes the first call, so catch `SHUT_DOWN` there.
   *
   * Create in the function what `servers` and `close` end, such as a discovery or a Fastify instance. The exception is a
   * server of Node.js that listened before the first node started: it listens again on its host and port, a second after
   * the new node has started.
   *
   * If the function starts a timer or a server, end it through `close` or `servers`. A signal or `rollcall leave` still
   * ends the process. Without this option, a node that has always been alone keeps running if it loses its address.
   */
  readonly restart?: (() => unknown) | undefined;
}

/** The defaults of `gracefulShutdown`. */
export const SHUTDOWN_DEFAULTS: {
  readonly graceMs: number;
  readonly signals: readonly NodeJS.Signals[];
  readonly exit: boolean;
} = Object.freeze({ graceMs: 10_000, signals: Object.freeze(["SIGTERM", "SIGINT"] as const), exit: true });

const MAX_DRAIN_SHARE = 0.6;
const MAX_DEFAULT_DRAIN_MS = 10_000;

/** When each step has to end, in milliseconds after the signal. A step that ends early leaves its time to the next. */
export interface Deadlines {
  readonly drain: number;
  /** The node begins to leave then, even if requests are still running. */
  readonly requests: number;
  /** Requests that are still running are cut then. */
  readonly leave: number;
  readonly close: number;
}

/** The steps after the requests have a share of a short grace period, and a fixed time of a long one. */
export function deadlinesOf(graceMs: number): Deadlines {
  const before = (share: number, maxMs: number) => graceMs - Math.min(share * graceMs, maxMs);
  return {
    drain: Math.min(0.3 * graceMs, MAX_DEFAULT_DRAIN_MS),
    requests: before(0.35, 30_000),
    leave: before(0.12, 5_000),
    close: before(0.04, 1_000),
  };
}

const isCatchable = (name: unknown) =>
  typeof name === "string" && Object.hasOwn(constants.signals, name) && name !== "SIGKILL" && name !== "SIGSTOP";

const RULES: OptionRules<ShutdownOptions> = {
  graceMs: optionRule.between(500, 86_400_000, "a number of milliseconds"),
  servers: { what: "an array of servers", holds: Array.isArray },
  streamsMs: optionRule.atLeast(0, "a number of milliseconds"),
  close: optionRule.callable,
  drainMs: optionRule.atLeast(0, "a number of milliseconds"),
  signals: {
    what: 'an array of signals that a process can handle, such as ["SIGTERM"]',
    holds: (value) => Array.isArray(value) && value.every(isCatchable),
  },
  exit: optionRule.flag,
  restart: optionRule.callable,
};

export type CompleteOptions = Omit<ShutdownOptions, keyof typeof SHUTDOWN_DEFAULTS> & typeof SHUTDOWN_DEFAULTS;

/** @throws ClusterError `INVALID_SETTING` */
export function readShutdownOptions(given: ShutdownOptions): CompleteOptions {
  let options: CompleteOptions;
  try {
    options = readOptions("gracefulShutdown", given, RULES, SHUTDOWN_DEFAULTS) as CompleteOptions;
  } catch (cause) {
    throw new ClusterError("INVALID_SETTING", (cause as Error).message);
  }
  const { drainMs = 0, graceMs, servers = [] } = options;
  if (drainMs > MAX_DRAIN_SHARE * graceMs) {
    throw invalid(
      `drainMs is ${drainMs}, which leaves too little of graceMs (${graceMs}) for requests and the cluster. ` +
        `Lower it to ${MAX_DRAIN_SHARE * graceMs}, or raise the platform's grace period and graceMs.`,
    );
  }
  for (const [at, server] of servers.entries()) {
    if (isServer(server)) continue;
    const isApplication = ["use", "getHttpServer"].some((name) => typeof Object(server)[name] === "function");
    const advice = isApplication
      ? "an application, not a server. Pass the server that its listen() or serve() returns."
      : `${describeValue(server)}, which is not a known server. Pass a function that stops it: () => worker.close().`;
    throw invalid(`servers[${at}] is ${advice}`);
  }
  return options;
}

export function invalid(message: string): ClusterError {
  return new ClusterError("INVALID_SETTING", `gracefulShutdown: ${message}`);
}
