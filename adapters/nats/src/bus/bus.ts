import { type Clock, DiscoveryError } from "@rollcall/core";

/**
 * The used methods of a connection of `@nats-io/transport-node`, of another transport of that client, or of its
 * predecessor `nats` 2.29. Any compatible version is accepted.
 */
export interface NatsClient {
  isClosed(): boolean;
  closed(): Promise<unknown>;
  close(): Promise<void>;
  getServer(): string;
  status(): AsyncIterable<NatsStatus>;
  flush(): Promise<void>;
  publish(subject: string, payload?: string, options?: { reply?: string }): void;
  subscribe(
    subject: string,
    options: { callback: (error: Error | null, message: NatsMessage) => void },
  ): { unsubscribe(): void };
}

/** The used fields of an event of a connection. */
export interface NatsStatus {
  readonly type: string;
  readonly error?: Error;
  /** With `nats` 2, the code of an error. */
  readonly data?: unknown;
  /** With `nats` 2, what the server has denied. */
  readonly permissionContext?: { readonly operation: string; readonly subject: string };
}

/** The used fields of a message. */
export interface NatsMessage {
  readonly data: Uint8Array;
  readonly reply?: string | undefined;
  readonly headers?: { readonly code: number } | undefined;
}

export interface AnswerOptions {
  readonly name: string;
  readonly clock: Clock;
  readonly timeoutMs: number;
}

export interface BusMessage {
  readonly data: Uint8Array;
  /** Subject for an answer. */
  readonly reply?: string | undefined;
  /** Not a message, but the server's notice that the subject has no subscriber. */
  readonly noSubscribers: boolean;
}

/** Events of a bus. The handlers must not throw. */
export interface BusEvents {
  /** The connection is lost. Called at most once, and not after `close`. */
  lost(error: DiscoveryError): void;
  /** The server denied a subject (`FORBIDDEN`) or a subscription. The connection stays open. */
  denied(error: DiscoveryError): void;
}

/**
 * One connection to a NATS server. It does not reconnect. Sessions and announcements use this interface, so that
 * tests can run without a server and in virtual time.
 */
export interface Bus {
  /** The address that was dialled. */
  readonly server?: string | undefined;
  /** Set if other sessions use the connection, too. Later sessions then get a new one. */
  readonly retire?: (() => void) | undefined;
  /** Calls back for each message until the connection ends. */
  subscribe(subject: string, receive: (message: BusMessage) => void): void;
  /** Has no effect after the connection has ended. */
  publish(subject: string, data: string, reply?: string): void;
  /**
   * Resolves when the server has processed all earlier requests, and its earlier messages have arrived. Rejects when
   * the connection ends before that.
   */
  roundTrip(): Promise<void>;
  /** Releases the connection's resources. Idempotent. */
  close(): Promise<void>;
}

export interface OpenOptions {
  /** The server to connect to. Default: the first that accepts the connection. */
  readonly only?: string;
  /** The errors of servers that are not asked again. Further errors are added. */
  readonly failed?: Map<string, DiscoveryError>;
  /** Whether other sessions may use the same connection. Default: false. */
  readonly mayShare?: boolean;
}

/** Rejects with a `DiscoveryError`, or with the signal's reason. It leaves no connection open then. */
export type OpenBus = (signal: AbortSignal, events: BusEvents, options?: OpenOptions) => Promise<Bus>;

/** A round trip with a time-out. @throws DiscoveryError `TIMED_OUT`, or the error of the lost connection */
export function answered(bus: Bus, { name, clock, timeoutMs }: AnswerOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = clock.schedule(timeoutMs, () => {
      const server = bus.server ? `the NATS server ${bus.server}` : "the NATS server";
      const message =
        `${name}: ${server} did not respond within ${timeoutMs} ms. Check whether it is overloaded or ` +
        "unreachable, or raise timeoutMs.";
      bus.retire?.();
      reject(new DiscoveryError("TIMED_OUT", message, { adapter: name }));
    });
    bus
      .roundTrip()
      .then(resolve, reject)
      .finally(() => timer.cancel());
  });
}
