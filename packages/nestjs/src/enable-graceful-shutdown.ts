import type { INestApplicationContext } from "@nestjs/common";
import { SHUTDOWN_DEFAULTS } from "@rollcall/cluster/internal";
import { closeFailedStart, Lifecycle, type NestShutdownOptions } from "./lifecycle.js";
import { nestLogger } from "./nest-logger.js";
import { onFirstSignal } from "./shutdown/signals.js";

/** The share of the grace period in which Nest may still create the application. */
const CREATION_SHARE = 0.5;
/** The least that `gracefulShutdown` takes, in milliseconds. */
const MIN_GRACE_MS = 500;

/**
 * Ends the process on `SIGTERM` and `SIGINT`, and when the node is downed, within `graceMs`: turns readiness off, waits
 * for the load balancer, lets the handlers of routes, microservices and gateways end, leaves the cluster, and only then
 * runs Nest's shutdown hooks. `app.close()` does the same from then on. Call it before `app.listen()`.
 *
 * - After a signal during the start, the start finishes first. If you catch a failed start, call
 *   `await closeFailedStart()`, or the node stays in the cluster.
 * - The shutdown also waits for handlers whose client has gone.
 * - The exit code is 1 if the node was downed or something was cut.
 * - `enableShutdownHooks()` may stay on. Only with it do hooks get the name of the signal.
 * - Without this function, `app.close()` waits only for HTTP requests and `waitUntil`, and the process of a downed node
 *   continues.
 *
 * nginx does not check readiness, and avoids a server for 10 s after a refused request. Set `max_fails=0`, or wait 10 s
 * after each restart. A connection that arrives within about 0.1 ms of the close is reset, and nginx does not repeat a
 * `POST` then. To rule that out, mark the server `down` and reload nginx first.
 *
 * Under steady load, the last handlers of some transports are cut: custom transports, MQTT and RabbitMQ before Nest 12,
 * and TCP in Nest 10.
 *
 * @param app or the promise of `NestFactory`, so that a signal during the creation is handled too
 * @throws ClusterError `INVALID_SETTING` if it is called twice or too late. `listen()` throws it for invalid options
 */
export function enableGracefulShutdown<App extends INestApplicationContext>(
  app: Promise<App>,
  options?: NestShutdownOptions,
): Promise<App>;
export function enableGracefulShutdown(app: INestApplicationContext, options?: NestShutdownOptions): void;
export function enableGracefulShutdown(
  app: INestApplicationContext | Promise<INestApplicationContext>,
  options: NestShutdownOptions = {},
): Promise<INestApplicationContext> | undefined {
  if ("then" in app) return enableWhenCreated(app, options);
  app.get(Lifecycle).enable(app, options);
  return undefined;
}

async function enableWhenCreated(
  creation: Promise<INestApplicationContext>,
  options: NestShutdownOptions,
): Promise<INestApplicationContext> {
  const { exit = SHUTDOWN_DEFAULTS.exit, graceMs = SHUTDOWN_DEFAULTS.graceMs } = options;
  let signalledAt: number | undefined;
  let timer: NodeJS.Timeout | undefined;
  const release = onFirstSignal(options.signals, () => {
    signalledAt = performance.now();
    if (exit) timer = setTimeout(giveUp, CREATION_SHARE * graceMs, graceMs);
  });
  try {
    const app = await creation;
    const lifecycle = app.get(Lifecycle);
    if (signalledAt === undefined) lifecycle.enable(app, options);
    else {
      const leftMs = Math.max(MIN_GRACE_MS, Math.floor(graceMs - (performance.now() - signalledAt)));
      // No load balancer knows this process yet.
      lifecycle.enable(app, { ...options, graceMs: leftMs, drainMs: 0 });
      lifecycle.stop();
    }
    return app;
  } finally {
    clearTimeout(timer);
    release();
  }
}

function giveUp(graceMs: number): void {
  const advice = "Look for a provider whose factory does not return";
  nestLogger().error({ graceMs }, `the shutdown has cut the start of the application. ${advice}`);
  const exit = () => process.exit(1);
  setTimeout(exit, ((1 - CREATION_SHARE) * graceMs) / 2);
  closeFailedStart().then(exit, exit);
}
