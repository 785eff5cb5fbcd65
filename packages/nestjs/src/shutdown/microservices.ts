import type { INestApplicationContext } from "@nestjs/common";
import type { Logger } from "@rollcall/cluster";
import { SHUTDOWN_DEFAULTS } from "@rollcall/cluster/internal";
import { sleep, systemClock } from "@rollcall/core";
import { skipCurrentRequest } from "./handlers.js";
import { canDrain, stopReceiving, type Transport } from "./transports.js";

/** How often the handlers are checked for their end, in milliseconds. A response is written within that time, too. */
const CHECK_MS = 10;

/** An application, which may be a microservice or have some. */
interface WithTransports {
  getMicroservices?(): readonly WithTransports[];
  readonly serverInstance?: Transport;
  /** Its name in Nest 10. */
  readonly server?: Transport;
}

/** Closes the transports of an application so that the handlers that have begun can respond. */
export class Microservices {
  /** A transport that drains by itself would wait for that handler. */
  isClosedByHandler = false;
  readonly #app: WithTransports;
  readonly #graceMs: number;
  readonly #logger: Logger;
  readonly #handlers = new Set<Promise<void>>();
  readonly #closeOnce = new WeakSet<Transport>();

  constructor(app: INestApplicationContext, logger: Logger, graceMs = SHUTDOWN_DEFAULTS.graceMs) {
    this.#logger = logger;
    this.#app = app as WithTransports;
    this.#graceMs = graceMs;
    // `close()` of a pure microservice begins with its transport.
    this.#transports();
  }

  add(handler: Promise<void>): void {
    this.#handlers.add(handler);
    void handler.then(() => this.#handlers.delete(handler));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#transports().map((transport) => transport.close()));
  }

  /** Each closes gracefully from now on, and only once: Nest closes it again, which not all transports allow. */
  #transports(): Transport[] {
    const services = this.#app.getMicroservices?.() ?? [this.#app];
    const transports = services.flatMap(({ server, serverInstance }) => serverInstance ?? server ?? []);
    for (const transport of transports.filter((transport) => !this.#closeOnce.has(transport))) {
      this.#closeOnce.add(transport);
      const close = transport.close.bind(transport);
      const hurry = new AbortController();
      let closed: Promise<void> | undefined;
      transport.close = () => {
        if (closed === undefined) {
          closed = this.#close(transport, close, hurry.signal);
          return closed;
        }
        // The node has left. The first caller gets the error.
        hurry.abort();
        return closed.catch(() => {});
      };
    }
    return transports;
  }

  async #close(transport: Transport, close: () => unknown, hurry: AbortSignal): Promise<void> {
    if (skipCurrentRequest()) this.isClosedByHandler = true;
    if (!this.isClosedByHandler && canDrain(transport)) {
      transport.options = { gracePeriod: this.#graceMs, ...transport.options, gracefulShutdown: true };
    } else {
      // A broker that is unavailable delivers nothing, and must not delay the wait.
      stopReceiving(transport).catch((err: unknown) =>
        this.#logger.warn({ err }, "a transport did not stop receiving, so messages may arrive during the shutdown"),
      );
      // A response on a closed transport is lost, and in Nest 10 an unhandled rejection.
      const until = systemClock.now() + this.#graceMs;
      for (let idleChecks = 0; idleChecks < 2 && !hurry.aborted && systemClock.now() < until;) {
        await sleep(systemClock, CHECK_MS);
        idleChecks = this.#handlers.size === 0 ? idleChecks + 1 : 0;
      }
    }
    await close();
  }
}
