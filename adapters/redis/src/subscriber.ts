import { sleep, systemClock } from "@rollcall/core";
import { call, disconnect, type OwnClient, on } from "./client.js";

/** Some clients of node-redis stay connected if they are closed while they connect, so that has this long to end. */
const OPENING_MS = 500;

export interface SubscriberEvents {
  /** Without a message, the client has subscribed again, and may have missed messages. */
  message(channel: string, message?: string): void;
  /** The connection has failed. */
  lost(error: unknown): void;
}

/** One connection that receives messages. It never leaves a channel, because the documented ACL has no `UNSUBSCRIBE`. */
export class Subscriber {
  /** The channels that it has asked for, each with the server's confirmation. node-redis sends no second request for any of them. */
  readonly channels = new Map<string, Promise<void>>();
  readonly #events: SubscriberEvents;
  readonly #created: Promise<OwnClient>;
  readonly #opening: Promise<OwnClient>;
  #isOpening = true;
  #isClosed = false;

  /** @param created a client that is not connected yet */
  constructor(created: Promise<OwnClient>, events: SubscriberEvents) {
    this.#events = events;
    this.#created = created;
    this.#opening = created
      .then((own) => this.#open(own))
      .finally(() => {
        this.#isOpening = false;
      });
    this.#opening.catch(events.lost);
  }

  /** Resolves when the server has confirmed the channels, also those that an earlier call has asked for. */
  async add(channels: Iterable<string>): Promise<void> {
    const wanted = [...new Set(channels)];
    const missing = wanted.filter((channel) => !this.channels.has(channel));
    if (missing.length > 0) {
      const confirmed = this.#subscribe(missing);
      for (const channel of missing) this.channels.set(channel, confirmed);
    }
    await Promise.all(wanted.map((channel) => this.channels.get(channel)));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    // If no client could be created, the subscriptions have its error, and there is nothing to close.
    const own = await this.#created.catch(() => undefined);
    if (own === undefined) return;
    if (this.#isOpening && !own.sockets && !("status" in own.client)) {
      own.lingering = Promise.allSettled([this.#opening]);
      await Promise.race([own.lingering, sleep(systemClock, OPENING_MS)]);
    }
    await disconnect(own);
  }

  async #subscribe(channels: readonly string[]): Promise<void> {
    try {
      const { client } = await this.#opening;
      if (this.#isClosed) return;
      // node-redis calls the function with each message. ioredis emits them.
      await call(client, "subscribe", channels, ...("status" in client ? [] : [this.#receive]));
    } catch (error) {
      for (const channel of channels) this.channels.delete(channel);
      throw error;
    }
  }

  async #open(own: OwnClient): Promise<OwnClient> {
    const { client } = own;
    // While node-redis looks for a seed node or a Sentinel, it emits the error of each, and tries the next.
    let skipped = "getSentinelNode" in client || "getSlotMaster" in client ? new Set<string>() : undefined;
    on(client, "error", (error) => {
      if (skipped && error instanceof Error) skipped.add(error.message);
      else if (!skipped && !isOfOneSentinel(own, error)) this.#events.lost(error);
    });
    on(client, "message", (channel, message) => this.#receive(message, channel));
    if (Object(client).options?.autoResubscribe === false) this.#resubscribeAfterReconnect(own);
    try {
      // ioredis has a status, and connects by itself.
      if (!("status" in client)) await (own.connect?.() ?? call(client, "connect"));
    } catch (error) {
      throw skipped?.size ? new Error([...skipped].join("; ")) : error;
    }
    skipped = undefined;
    if (this.#isClosed) await disconnect(own);
    return own;
  }

  #resubscribeAfterReconnect({ client }: OwnClient): void {
    let isFirst = true;
    on(client, "ready", () => {
      const channels = isFirst ? [] : [...this.channels.keys()];
      isFirst = false;
      for (const channel of channels) {
        call(client, "subscribe", channel).then(() => this.#events.message(channel), this.#events.lost);
      }
    });
  }

  readonly #receive = (message: unknown, channel: unknown): void =>
    this.#events.message(String(channel), typeof message === "string" ? message : undefined);
}

/**
 * Whether node-redis has met a bad Sentinel in a later scan, which does not affect the subscription. It emits the error of
 * that connection as a string, and then the error that it has traced.
 */
function isOfOneSentinel({ client, sentinelErrors }: OwnClient, error: unknown): boolean {
  if (!("getSentinelNode" in client)) return false;
  if (typeof error === "string") return true;
  return [...(sentinelErrors?.values() ?? [])].some((traced) => traced.endsWith(Object(error).message));
}
