import type { DiscoveryError } from "@rollcall/core";
import { isOfService } from "../wire/messages.js";
import type { Bus, BusEvents, BusMessage, NatsClient } from "./bus.js";
import { deniedError, type ErrorContext, isPermissionViolation, lostError, refusedError } from "./failures.js";
import { isLegacyRefusal, legacyErrorOf } from "./legacy-errors.js";
import { onClosed } from "./on-closed.js";

export interface ClientBusOptions {
  readonly client: NatsClient;
  /** Whether the adapter has opened the client, so that this bus closes it. */
  readonly own: boolean;
  /** Closes an own client. Default: its `close`. */
  readonly close?: () => Promise<void>;
  /** Set if other buses use an own client, too. */
  readonly retire?: Bus["retire"];
  readonly context: ErrorContext;
  /** Wildcard subject of the discovery. Errors about other subjects are ignored. */
  readonly all: string;
}

/** A bus on a connection of the NATS client. It ends with the first disconnect, even if the client reconnects. */
export class ClientBus implements Bus {
  readonly server: string;
  readonly retire: Bus["retire"];
  readonly #options: ClientBusOptions;
  readonly #events: BusEvents;
  readonly #subscriptions: { unsubscribe(): void }[] = [];
  readonly #waiting = new Set<(error: DiscoveryError) => void>();
  readonly #statuses: ReturnType<NatsClient["status"]> & { stop?(): void };
  readonly #ignoreClosing: () => void;
  /** Latest error from the server, which explains a following disconnect. */
  #serverError: Error | undefined;
  #over = false;

  constructor(options: ClientBusOptions, events: BusEvents) {
    this.server = options.context.server;
    this.retire = options.retire;
    this.#options = options;
    this.#events = events;
    this.#statuses = options.client.status();
    void this.#watch();
    // The statuses do not tell the reason, and those of `nats` 2 do not end when it is closed.
    this.#ignoreClosing = onClosed(options.client, (reason) => this.#lost(reason));
  }

  subscribe(subject: string, receive: (message: BusMessage) => void): void {
    if (this.#over) return;
    const subscription = this.#options.client.subscribe(subject, {
      callback: (error, message) => {
        // The status stream reports denied subjects, including those of `publish`.
        if (error || this.#over) return;
        // The client gives an empty string if there is no reply subject.
        const reply = message.reply || undefined;
        receive({ data: message.data, reply, noSubscribers: message.headers?.code === 503 });
      },
    });
    this.#subscriptions.push(subscription);
  }

  publish(subject: string, data: string, reply?: string): void {
    if (this.#over) return;
    try {
      this.#options.client.publish(subject, data, reply === undefined ? {} : { reply });
    } catch (error) {
      // The program is closing the client.
      this.#lost(error);
    }
  }

  roundTrip(): Promise<void> {
    return new Promise((resolve, reject) => {
      const { client, context } = this.#options;
      if (this.#over) return reject(lostError(this.#serverError, context));
      // The client never settles pending flushes when it is closed.
      this.#waiting.add(reject);
      const over = (settle: () => void) => {
        this.#waiting.delete(reject);
        settle();
      };
      client.flush().then(
        // Errors from before the answer are in a queue, which is read by the next turn of the event loop.
        () => setImmediate(over, resolve),
        (reason) => over(() => reject(lostError(this.#serverError ?? reason, context))),
      );
    });
  }

  async close(): Promise<void> {
    const { client, own, close = () => client.close() } = this.#options;
    this.#finish(lostError(this.#serverError, this.#options.context));
    if (!own) return;
    // The last message may fail if the server has closed the connection. The client stops handling socket errors as
    // soon as it is closed, and an unhandled one would end the process. So the error must come first.
    await new Promise((resolve) => setImmediate(resolve));
    await close();
  }

  async #watch(): Promise<void> {
    for await (const status of this.#statuses) {
      if (this.#over) return;
      if (status.type === "error") this.#refused(status.error ?? legacyErrorOf(status));
      // An own client reports the reason in `closed`.
      if (status.type === "disconnect" && !this.#options.own) break;
    }
    if (!this.#options.own) this.#lost();
  }

  #refused(error: Error): void {
    const { own, all, context } = this.#options;
    if (isPermissionViolation(error)) {
      if (isOfService(error.subject, all)) this.#events.denied(deniedError(error, all, context));
      return;
    }
    this.#serverError = error;
    // Such as "maximum subscriptions exceeded": the connection continues without that subscription. On a shared
    // client the error may concern another part of the program, unless a request of this bus is pending.
    const isRefusal = isLegacyRefusal(error) || /exceeded|invalid/i.test(error.message);
    if (isRefusal && ((own && !this.retire) || this.#waiting.size > 0)) {
      this.#events.denied(refusedError(error, context));
    }
  }

  #lost(reason?: unknown): void {
    if (this.#over) return;
    const error = lostError(this.#serverError ?? reason, this.#options.context);
    this.#finish(error);
    this.#events.lost(error);
  }

  #finish(error: DiscoveryError): void {
    this.#over = true;
    this.#statuses.stop?.();
    this.#ignoreClosing();
    for (const subscription of this.#subscriptions.splice(0)) subscription.unsubscribe();
    for (const reject of this.#waiting) reject(error);
    this.#waiting.clear();
  }
}
