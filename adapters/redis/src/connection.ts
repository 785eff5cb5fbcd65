import { type Clock, type Endpoint, formatEndpoint } from "@rollcall/core";
import { type ConnectionShare, SharedConnections } from "@rollcall/core/adapter";
import {
  type Argument,
  type Command,
  duplicate,
  firstConnection,
  type OwnClient,
  type RedisClient,
  send,
} from "./client.js";
import type { ServerOptions } from "./options.js";
import { watchSentinels } from "./sentinel-connections.js";
import { type Link, Servers } from "./servers.js";
import { type Subscription, Subscriptions } from "./subscriptions.js";
import { Waits } from "./waits.js";

/** How long the connection of an unused discovery stays open, in milliseconds. */
const IDLE_MS = 10_000;

/** Errors that a new connection would get, too. */
const LEAVES_USABLE = /^(ASK|BUSY|LOADING|MISCONF|OOM|TRYAGAIN|WRONGTYPE) /;
/** The server has closed the connection, or the error or timeout of another discovery has. */
const CLOSED = /^(The client is closed|Disconnects client|Socket closed unexpectedly)|ECONNRESET|EPIPE/;

/** How one discovery reaches Redis. Errors are those of the client. */
export interface Connection {
  readonly share: Pick<ConnectionShare<unknown>, "lookUp" | "named" | "separate">;
  send(command: Command, ...values: Argument[]): Promise<unknown>;
  /** @returns the function that ends the subscription */
  subscribe(subscription: Subscription): () => void;
  /** Gives up the connection that the adapter has opened, unless a request comes soon. */
  rest?(): void;
  /** Ends all requests. Later ones fail. */
  close(): Promise<void>;
}

const onClients = new SharedConnections<Subscriptions>();
const onServers = new SharedConnections<Servers>({
  close: (servers) => servers.close(),
  wasClosed: (error) => CLOSED.test(Object(Object(error).cause).message),
});

/** Uses the client of the application, which connects again by itself and stays open. Subscriptions share a copy of it. */
export function connectionOf(client: RedisClient, { name, timeoutMs }: ServerOptions, clock: Clock): Connection {
  const waits = new Waits(clock);
  const create = () => subscriptionsOn(client, timeoutMs, clock);
  const share = onClients.shareFor({ name, client, key: [timeoutMs, clock], create });
  return {
    share,
    send: (command, ...values) =>
      waits.within(timeoutMs, async (signal) => {
        await firstConnection(client, signal);
        return send(client, command, ...values);
      }),
    subscribe: (subscription) => share.shared().add(subscription),
    close() {
      waits.close();
      return share.close();
    },
  };
}

function subscriptionsOn(client: RedisClient, timeoutMs: number, clock: Clock): Subscriptions {
  const waits = new Waits(clock);
  let last: OwnClient | undefined;
  return new Subscriptions(async () => {
    // Otherwise each attempt would leave a connection on a server that hangs.
    const lingering = last?.lingering;
    if (lingering !== undefined) await waits.within(timeoutMs, () => lingering);
    last = await duplicate(client);
    last.sentinelErrors = watchSentinels(last.client);
    return last;
  });
}

/**
 * Connects to the server of the option `url` when it is needed, and again after a failure.
 *
 * All keys of a service are in one slot of a Cluster, so the server that owns the slot is the only one that is needed.
 */
export function connectionTo(options: ServerOptions, clock: Clock): Connection {
  const { auth, name, timeoutMs, tls, url } = options;
  const share: ConnectionShare<Servers> = onServers.shareFor({
    name,
    key: [url, auth, tls, timeoutMs, clock],
    own: new Servers(options, clock, () => share.shared().backoff),
    create: () => new Servers(options, clock),
  });
  let held: Link | undefined;
  /** The server to which a Cluster has redirected the service. */
  let owner: Endpoint | undefined;
  let resting: NodeJS.Timeout | undefined;

  const hold = (link: Link | undefined) => {
    link?.holders.add(share);
    if (held !== link && held?.holders.delete(share) && held.holders.size === 0) held.retire();
    held = link;
  };
  /** After a failure, the slot may have another owner, which the server of the URL knows. */
  const server = () => {
    if (held?.isCurrent() === false) owner = held = undefined;
    return owner ?? url;
  };

  return {
    share,
    async send(command, ...values) {
      clearTimeout(resting);
      for (let redirections = 0; ; redirections++) {
        const servers = share.current();
        const link = servers.linkTo(server());
        hold(link);
        const redirectedTo = owner && formatEndpoint(owner);
        const fail = (error: unknown) => Promise.reject(Object.assign(Object(error), { redirectedTo }));
        const own = await link.opened.catch(fail);
        try {
          return await servers.inTime(own, () => send(own.client, command, ...values)).catch(fail);
        } catch (error) {
          const { message } = error as Error;
          const [, host, port] = /^MOVED \d+ (.*):(\d+)$/.exec(message) ?? [];
          // A new connection has the current credentials, and after a failover it may lead to another server.
          if (!port && !LEAVES_USABLE.test(message)) link.retire();
          if (!port || redirections === 3) throw error;
          if (held !== link) continue;
          hold(undefined);
          owner = { host: host || url.host, port: Number(port) };
        }
      }
    },
    subscribe: (subscription) => share.shared().subscribe(server(), subscription),
    rest() {
      clearTimeout(resting);
      resting = setTimeout(() => {
        hold(undefined);
        owner = undefined;
      }, IDLE_MS).unref();
    },
    async close() {
      clearTimeout(resting);
      await share.close();
      hold(undefined);
    },
  };
}
