import { once } from "node:events";
import {
  DiscoveryError,
  formatEndpoint,
  type InstanceLike,
  type ServiceInstance,
  type SessionRequest,
  sleep,
  systemClock,
} from "@rollcall/core";
import { SmallAdapter, type SmallOptions } from "./adapter.ts";
import { Connection } from "./connection.ts";

/** An adapter with one bug, the case that must reject it, and the advice that it must give. */
export interface Mutant {
  /** Completes "if the adapter …". */
  readonly that: string;
  readonly make: (options: SmallOptions) => SmallAdapter;
  readonly rejectedBy: string;
  readonly says: RegExp;
}

const mutant = (that: string, kind: new (options: SmallOptions) => SmallAdapter, rejectedBy: string, says: RegExp) =>
  ({ that, make: (options) => new kind(options), rejectedBy, says }) satisfies Mutant;

const EXPIRY = "the instance of a killed node is removed by the registry, and that of a running node is not";
const ANY_STEP = "announce leaves nothing registered if its signal aborts at any step of the first registration";

const SIMILAR = "a listing leaves out services with similar names";

/** Reads the records of all services, and selects among them. @param matches gets the number of earlier listings */
function selecting(matches: (name: string, wanted: string, earlier: number) => boolean) {
  return class extends SmallAdapter {
    override connect(signal?: AbortSignal) {
      return new Connection({ ...this.options, service: "" }, signal);
    }
    override async lookup(request: SessionRequest) {
      return this.select(await super.lookup(request), 0);
    }
    override async *subscribe(request: SessionRequest) {
      let earlier = 0;
      for await (const records of super.subscribe(request)) yield this.select(records, earlier++);
    }
    select(records: InstanceLike[], earlier: number) {
      const wanted = this.options.service;
      return records.filter((record) => matches((record as { service?: string }).service ?? wanted, wanted, earlier));
    }
  };
}

/** Greets the server on each connection before it sends the request, as a client with TLS or a login does. */
class GreetingAdapter extends SmallAdapter {
  override async send(request: object, signal?: AbortSignal) {
    const connection = this.connect(signal);
    try {
      await connection.ask({ op: "ping" });
      return await connection.ask(request);
    } finally {
      this.close(connection);
    }
  }
}

/** Has no renewal in flight for which a withdrawal would wait. */
class RarelyRenewingAdapter extends SmallAdapter {
  constructor(options: SmallOptions) {
    super({ ...options, ttlMs: 60_000, renewMs: 20_000 });
  }
}

/** Closes all its connections when it is idle. */
class PoolingAdapter extends SmallAdapter {
  readonly #connections: Connection[] = [];

  override connect(signal?: AbortSignal) {
    const connection = super.connect(signal);
    this.#connections.push(connection);
    return connection;
  }

  onIdle() {
    for (const connection of this.#connections.splice(0)) connection.close();
  }
}

/** Keeps a client that only dispose closes. */
class KeepingAdapter extends SmallAdapter {
  #client: Connection | undefined;

  override subscribe(request: SessionRequest) {
    this.#client ??= this.connect();
    return super.subscribe(request);
  }

  dispose() {
    this.#client?.close();
  }
}

/** Reads the names of the records, and then each record. @param read gets the request for one record */
function readingEach(read: (record: Promise<InstanceLike | undefined>) => Promise<InstanceLike | undefined>) {
  return class extends SmallAdapter {
    override async lookup(request: SessionRequest) {
      const get = async (name: string) => (await super.lookup(request)).find((each) => JSON.stringify(each) === name);
      const names = (await super.lookup(request)).map((record) => JSON.stringify(record));
      return (await Promise.all(names.map((name) => read(get(name))))).filter((record) => record !== undefined);
    }
  };
}

function keyedBy(keyOf: (self: ServiceInstance) => string) {
  return class extends SmallAdapter {
    override async register(self: ServiceInstance) {
      await this.send({ op: "put", key: keyOf(self), value: self, ttlMs: this.options.ttlMs });
    }
    override async unregister(self: ServiceInstance) {
      await this.send({ op: "delete", key: keyOf(self) });
    }
  };
}

/** Keeps its listing by address. @param remove applies the removal of a record to it */
function applyingEvents(remove: (listed: Map<string, ServiceInstance>, address: string) => void) {
  return class extends SmallAdapter {
    override async *subscribe(request: SessionRequest) {
      const listed = new Map<string, ServiceInstance>();
      let before: ServiceInstance[] = [];
      for await (const records of super.subscribe(request) as AsyncIterable<ServiceInstance[]>) {
        const missingIn = (others: ServiceInstance[]) => (record: ServiceInstance) =>
          !others.some(({ id }) => id === record.id);
        for (const record of before.filter(missingIn(records))) remove(listed, formatEndpoint(record));
        for (const record of records.filter(missingIn(before))) listed.set(formatEndpoint(record), record);
        before = records;
        yield [...listed.values()];
      }
    }
  };
}

const STATUS = "an HTTP status of 503 counts as an outage";

export const mutants: readonly Mutant[] = [
  mutant(
    "splits the key of a removed record at each colon",
    applyingEvents((listed, address) => listed.delete(address.split(":", 2).join(":"))),
    "a removed IPv6 address is no longer listed",
    /do not split that at its first colon/,
  ),
  mutant(
    "removes an address with the first of its records",
    applyingEvents((listed, address) => listed.delete(address)),
    "an endpoint stays listed while one of its two records remains",
    /keep records by their key in the registry/,
  ),
  mutant(
    "takes an HTTP error for an empty listing",
    class extends SmallAdapter {
      override async lookup({ signal }: SessionRequest) {
        const response = await fetch(`http://127.0.0.1:${this.options.port}`, { signal });
        return response.ok ? ((await response.json()) as InstanceLike[]) : [];
      }
    },
    STATUS,
    /lookup resolved after a 503: check the status/,
  ),
  mutant(
    "ignores the HTTP status of its registration",
    class extends SmallAdapter {
      override async register(self: ServiceInstance) {
        await fetch(`http://127.0.0.1:${this.options.port}`, { method: "PUT", body: JSON.stringify(self) });
      }
    },
    STATUS,
    /announce resolved after a 503: check the status/,
  ),
  mutant(
    "keeps a session that has expired",
    class extends SmallAdapter {
      #renewedAt = Infinity;
      override async register(self: ServiceInstance, signal: AbortSignal) {
        if (performance.now() - this.#renewedAt > this.options.ttlMs) throw new Error("the session has expired");
        await super.register(self, signal);
        this.#renewedAt = performance.now();
      }
    },
    "an instance is listed again after an outage that has outlasted its record",
    /has expired, open a new one/,
  ),
  mutant(
    "refuses a registry whose revision has gone back",
    class extends SmallAdapter {
      #seen = 0;
      override async register(self: ServiceInstance, signal: AbortSignal) {
        const [revision] = (await this.send({ op: "revision" })) as [number];
        if (revision < this.#seen) throw new Error("the client is ahead of the registry");
        await super.register(self, signal);
        this.#seen = revision + 1;
      }
    },
    "an instance is listed again after the registry has restarted without its data",
    /open a new client/,
  ),
  mutant(
    "reconnects its watch without reading the listing again",
    class extends SmallAdapter {
      override async *subscribe(request: SessionRequest) {
        for (let skipped = 0; !request.signal.aborted; skipped = 1) {
          try {
            for await (const listing of super.subscribe(request)) if (skipped-- <= 0) yield listing;
          } catch {
            await sleep(systemClock, this.options.renewMs, request.signal);
          }
        }
      }
    },
    "a watch that loses its connection misses no change, or its subscription fails",
    /throw when the connection is lost/,
  ),
  mutant(
    "fails if a record is gone when it reads it",
    readingEach(async (record) => (await record) ?? Promise.reject(new Error("no such record"))),
    "a lookup succeeds if an instance is removed meanwhile",
    /leave out a record that is gone when you read it/,
  ),
  mutant(
    "leaves out a record whose request has failed",
    readingEach((record) => record.catch(() => undefined)),
    "a lookup that loses its connection lists all instances or fails",
    /if the request for a record or a page fails, throw/,
  ),
  mutant(
    "returns its last listing during an outage",
    class extends SmallAdapter {
      #last: InstanceLike[] | undefined;
      override async lookup(request: SessionRequest) {
        const listing: InstanceLike[] = await super
          .lookup(request)
          .catch((error) => this.#last ?? Promise.reject(error));
        this.#last = listing;
        return listing;
      }
    },
    "a lookup does not return an earlier listing during an outage",
    /throw instead of returning a cache/,
  ),
  ...(["id", "host", "port"] as const).map((part) =>
    mutant(
      `uses only the ${part} as the key of a record`,
      keyedBy((self) => String(self[part])),
      "instances without ids that share a host or a port are announced apart",
      /use host and port together as the key/,
    ),
  ),
  mutant(
    "reads a shared index and writes it back without a condition",
    class extends SmallAdapter {
      override async lookup(request: Pick<SessionRequest, "signal">) {
        return (await super.lookup(request)).flat();
      }
      override async register(self: ServiceInstance, signal: AbortSignal) {
        const index = await this.lookup({ signal });
        await sleep(systemClock, this.options.renewMs, signal);
        await this.send({ op: "put", key: "index", value: [...index, self] }, signal);
      }
      override async renew() {}
    },
    "instances that are announced at the same time are all listed",
    /such as an index, change it atomically(?!.*without\.ports)/,
  ),
  mutant(
    "fails to withdraw a record that is gone",
    class extends SmallAdapter {
      constructor(options: SmallOptions) {
        super({ ...options, renewMs: 60_000 });
      }
      override async unregister(self: ServiceInstance) {
        if ((await this.send({ op: "list" })).length === 0) throw new Error("no such record");
        await super.unregister(self);
      }
    },
    "an instance that the registry has lost can be withdrawn",
    /a record that is already gone is no error/,
  ),
  mutant(
    "splits metadata at each equals sign",
    class extends SmallAdapter {
      override register(self: ServiceInstance, signal: AbortSignal) {
        const pairs = Object.entries(self.metadata ?? {}).map((pair) => pair.join("=").split("="));
        return super.register({ ...self, metadata: Object.fromEntries(pairs) }, signal);
      }
    },
    "metadata with separators and digits are listed unchanged",
    /split a pair only at its first separator/,
  ),
  mutant(
    "keeps the process alive until dispose",
    KeepingAdapter,
    "the discovery of a node that has ended leaves no handles open",
    /in onIdle/,
  ),
  mutant(
    "stays connected until dispose",
    KeepingAdapter,
    "the discoveries of nodes that have ended leave no connections open",
    /in onIdle/,
  ),
  mutant(
    "does nothing to withdraw",
    class extends SmallAdapter {
      override async unregister() {}
    },
    "a withdrawn instance is no longer listed",
    /the expiry is only for killed nodes/,
  ),
  mutant(
    "stops renewing after the first failure",
    class extends SmallAdapter {
      override async renew(self: ServiceInstance, { signal }: SessionRequest) {
        try {
          while (!signal.aborted) {
            await sleep(systemClock, this.options.renewMs, signal);
            if (!signal.aborted) await this.register(self, signal);
          }
        } catch {}
      }
    },
    "an announcement is renewed again after an outage",
    /a failed renewal must not be the last/,
  ),
  mutant(
    "ignores the service's name",
    class extends SmallAdapter {
      override connect(signal?: AbortSignal) {
        return new Connection({ ...this.options, service: "" }, signal);
      }
      override send(request: { op: string; key?: string }, signal?: AbortSignal) {
        const key = request.key === undefined ? {} : { key: `${this.options.service}/${request.key}` };
        return super.send({ ...request, ...key }, signal);
      }
    },
    "an unknown service has an empty listing",
    /list only the instances of the service that the options name/,
  ),
  mutant(
    "compares the start of the service's name",
    selecting((name, wanted) => name.startsWith(wanted)),
    SIMILAR,
    /like "orders-cluster" as an instance of "orders": compare the whole name/,
  ),
  mutant(
    "compares the end of the service's name",
    selecting((name, wanted) => name.endsWith(wanted)),
    SIMILAR,
    /like "eu-orders" as an instance of "orders": compare the whole name/,
  ),
  mutant(
    "watches the start of the service's name",
    selecting((name, wanted, earlier) => (earlier === 0 ? name === wanted : name.startsWith(wanted))),
    SIMILAR,
    /follow the changes of this service alone/,
  ),
  mutant(
    "does not notice a silent server",
    class extends SmallAdapter {
      override probe() {
        return new Promise<never>(() => {});
      }
    },
    "a subscription fails when the backend stops answering",
    /send a probe, or set a deadline for the next answer/,
  ),
  mutant(
    "begins a new session with the last listing of the one before",
    class extends SmallAdapter {
      #last: InstanceLike[] | undefined;
      override async *subscribe(request: SessionRequest) {
        if (this.#last) yield this.#last;
        for await (const listing of super.subscribe(request)) {
          this.#last = listing;
          yield listing;
        }
      }
    },
    "a new subscription begins with the current listing, not with an earlier one",
    /keep no listing of an earlier one/,
  ),
  mutant(
    "registers without an expiry",
    class extends SmallAdapter {
      override async register(self: ServiceInstance) {
        await this.send({ op: "put", key: formatEndpoint(self), value: self }, AbortSignal.timeout(this.timeoutMs));
      }
    },
    EXPIRY,
    /register with a time-to-live, a lease or a session/,
  ),
  mutant(
    "passes the caller's signal on when it registers",
    class extends SmallAdapter {
      override async register(self: ServiceInstance, signal: AbortSignal) {
        const { ttlMs } = this.options;
        await this.send({ op: "put", key: formatEndpoint(self), value: self, ttlMs }, signal);
      }
    },
    "announce leaves nothing registered if its signal aborts while the backend writes",
    /do not pass the caller's signal on to the registration/,
  ),
  mutant(
    "passes the caller's signal on to the first registration, over a connection for each request",
    class extends GreetingAdapter {
      override async announce(self: ServiceInstance, request: SessionRequest) {
        const { ttlMs } = this.options;
        await this.send({ op: "put", key: formatEndpoint(self), value: self, ttlMs }, request.signal);
        const renewing = this.renew(self, request);
        return { withdraw: () => renewing.then(() => this.unregister(self)) };
      }
    },
    ANY_STEP,
    /do not pass the caller's signal on to the registration/,
  ),
  mutant(
    "passes the caller's signal on to the registration, and removes the instance without waiting for the response",
    class extends SmallAdapter {
      override async register(self: ServiceInstance, signal: AbortSignal) {
        const { ttlMs } = this.options;
        await this.send({ op: "put", key: formatEndpoint(self), value: self, ttlMs }, signal).catch(async (error) => {
          await this.unregister(self);
          throw error;
        });
      }
    },
    ANY_STEP,
    /do not pass the caller's signal on to the registration/,
  ),
  mutant(
    "renews just after the expiry, which is much later than quietMs",
    class extends SmallAdapter {
      constructor(options: SmallOptions) {
        super({ ...options, ttlMs: 3_000, renewMs: 3_100 });
      }
    },
    EXPIRY,
    /expired while its node was running: renew the registration well before it expires/,
  ),
  mutant(
    "ignores the signal while it connects",
    class extends SmallAdapter {
      constructor(options: SmallOptions) {
        super({ ...options, timeoutMs: 30_000 });
      }
      override connect(signal?: AbortSignal) {
        const connection = new Connection(this.options);
        void connection.ask({ op: "ping" }).then(
          () => {
            signal?.addEventListener("abort", () => connection.close());
          },
          () => {},
        );
        return connection;
      }
    },
    "a subscription that is aborted while it connects leaves no connection open",
    /pass the signal to the client when it connects/,
  ),
  mutant(
    "does not wait for a renewal before it withdraws",
    class extends SmallAdapter {
      override async announce(self: ServiceInstance, request: SessionRequest) {
        await this.register(self, request.signal);
        void this.renew(self, request);
        return { withdraw: () => this.unregister(self) };
      }
    },
    "a renewal that arrives late does not register a withdrawn instance again",
    /wait for the answer to the renewal before you remove/,
  ),
  mutant(
    "leaves connections open that do not keep the process alive",
    class extends SmallAdapter {
      override close(connection: Connection) {
        connection.socket.unref();
      }
      override connect() {
        return super.connect();
      }
    },
    "lookups and subscriptions that have ended leave no connections open",
    /close the connection of each lookup and session/,
  ),
  mutant(
    "keeps a connection for later that dispose does not close",
    class extends SmallAdapter {
      #kept: Connection | undefined;
      override close(connection: Connection) {
        this.#kept ??= connection;
        if (this.#kept === connection) connection.socket.unref();
        else connection.close();
      }
      override connect() {
        return super.connect();
      }
    },
    "a disposed discovery leaves no connection open",
    /unref\(\) does not close a connection/,
  ),
  mutant(
    "has the password in its name",
    class extends SmallAdapter {
      override readonly name = `small://:${this.options.password}@127.0.0.1/${this.options.service}`;
    },
    "a password appears neither in the name nor in errors",
    /the name .* contains the password: name only mechanism and service/,
  ),
  mutant(
    "has the password in its errors",
    class extends SmallAdapter {
      override explained(error: unknown) {
        const { password, port } = this.options;
        const explained = super.explained(error);
        return Object.assign(explained, { message: `${explained.message} (small://:${password}@127.0.0.1:${port})` });
      }
    },
    "a password appears neither in the name nor in errors",
    /the error from lookup contains the password \(.*…/,
  ),
  mutant(
    "lists before it watches",
    class extends SmallAdapter {
      override async *subscribe(request: SessionRequest) {
        const before = await this.lookup(request);
        const connection = this.connect(request.signal);
        const probing = this.probe(connection, request.signal);
        try {
          await connection.ask({ op: "watch" });
          yield before;
          for (;;) {
            await Promise.race([connection.changed(), probing]);
            yield (await connection.ask({ op: "list" })) as InstanceLike[];
          }
        } finally {
          this.close(connection);
        }
      }
    },
    "a change while a subscription starts is not lost",
    /open the watch first/,
  ),
  {
    that: "adds missing options to the given ones",
    make(options) {
      const given = options as { timeoutMs?: number };
      given.timeoutMs ??= 1_000;
      return new SmallAdapter(options);
    },
    rejectedBy: "the factory does not add missing options to the given ones",
    says: /copy them before you add defaults/,
  },
  mutant(
    "does not wait for the response to a registration",
    class extends SmallAdapter {
      override async register(self: ServiceInstance, signal: AbortSignal) {
        super.register(self, signal).catch(() => {});
      }
    },
    "announce does not resolve while the backend does not respond",
    /announce resolved although .* wait until the registry confirms the write/,
  ),
  mutant(
    "does not wait for the response to a withdrawal",
    class extends RarelyRenewingAdapter {
      override async unregister(self: ServiceInstance) {
        super.unregister(self).catch(() => {});
      }
    },
    "a withdrawal that gets no response does not resolve while the instance is listed",
    /the withdrawal resolved although .* wait until the registry confirms the write/,
  ),
  mutant(
    "ignores the error of a withdrawal",
    class extends RarelyRenewingAdapter {
      override unregister(self: ServiceInstance) {
        return super.unregister(self).catch(() => {});
      }
    },
    "a withdrawal during an outage does not resolve while the instance is listed",
    /the withdrawal resolved although .* throw the error of the write/,
  ),
  mutant(
    "does not escape the service's name",
    class extends SmallAdapter {
      override connect(signal?: AbortSignal) {
        return new Connection(this.options, signal);
      }
    },
    "a service whose name has a separator is listed apart or refused",
    /like "orders\/eu" is listed as an instance of "orders": escape the name/,
  ),
  mutant(
    "lists the records that have arrived when the connection ends",
    class extends SmallAdapter {
      override async lookup({ signal }: SessionRequest) {
        const connection = this.connect(signal);
        let received = "";
        connection.socket.on("data", (chunk) => {
          received += chunk;
        });
        await connection.ask({ op: "list" }).catch(() => {});
        this.close(connection);
        return (received.match(/\{"host".*?\}\}/g) ?? []).map((record) => JSON.parse(record));
      }
    },
    "a listing waits for all records, or fails if they do not arrive",
    /of 30 instances were listed .* list nothing until the registry has sent its last record/,
  ),
  mutant(
    "keeps the promise of its first connection, even if that has failed",
    class extends SmallAdapter {
      #connected: Promise<unknown> | undefined;
      override async lookup(request: SessionRequest) {
        this.#connected ??= this.send({ op: "ping" });
        await this.#connected;
        return super.lookup(request);
      }
    },
    "a discovery that is first used during an outage works after it",
    /do not keep the promise of a connection that has failed/,
  ),
  mutant(
    "closes all connections in a withdrawal",
    class extends PoolingAdapter {
      override async unregister(self: ServiceInstance) {
        await super.unregister(self);
        this.onIdle();
      }
    },
    "a subscription goes on after its discovery has withdrawn an instance",
    /close a shared client in onIdle, and not in a withdrawal/,
  ),
  mutant(
    "stops all renewals in a withdrawal",
    class extends SmallAdapter {
      readonly #stop = new AbortController();
      override renew(self: ServiceInstance, request: SessionRequest) {
        return super.renew(self, { ...request, signal: AbortSignal.any([request.signal, this.#stop.signal]) });
      }
      override unregister(self: ServiceInstance) {
        this.#stop.abort();
        return super.unregister(self);
      }
    },
    "an announcement is still renewed after the other uses of its discovery have ended",
    /give each announcement its own timer and lease/,
  ),
  mutant(
    "uses the connection of an aborted lookup again",
    class extends PoolingAdapter {
      #client: Connection | undefined;
      override async lookup({ signal }: SessionRequest) {
        this.#client ??= this.connect();
        const response = once(this.#client.socket, "data", { signal });
        this.#client.ask({ op: "list" }).catch(() => {});
        const [lines] = await response;
        return JSON.parse(lines.split("\n")[0]).values;
      }
    },
    "a lookup does not get the response to an aborted lookup",
    /close the connection of an aborted request/,
  ),
  mutant(
    "has no error listener on an idle connection",
    class extends PoolingAdapter {
      override async lookup() {
        const connection = this.connect();
        const listing = await connection.ask({ op: "list" });
        connection.socket.removeAllListeners("error");
        // Keeps the uncaught error from failing the test run. Monitors still see it.
        process.setUncaughtExceptionCaptureCallback(() => {});
        connection.socket.on("close", () => process.setUncaughtExceptionCaptureCallback(null));
        return listing as InstanceLike[];
      }
    },
    "the reset of an idle connection causes no uncaught error",
    /ECONNRESET.*listen for "error" on each socket/,
  ),
  mutant(
    "ends its watches only when it is idle",
    class extends PoolingAdapter {
      override async *subscribe(request: SessionRequest) {
        await this.connect().ask({ op: "watch" });
        yield* super.subscribe(request);
      }
    },
    "subscriptions that end beside an open one leave no connections open",
    /cancel the watch of a subscription when its signal aborts/,
  ),
  mutant(
    "reports wrong credentials as an outage",
    class extends SmallAdapter {
      override explained(error: unknown) {
        const { message } = super.explained(error);
        return new DiscoveryError("UNAVAILABLE", message, { adapter: this.name });
      }
    },
    "wrong credentials fail with UNAUTHENTICATED or FORBIDDEN",
    /lookup failed with UNAVAILABLE .*: throw a DiscoveryError of code UNAUTHENTICATED/,
  ),
  mutant(
    "ends a socket that is still connecting instead of destroying it",
    class extends SmallAdapter {
      override connect(signal?: AbortSignal) {
        const connection = super.connect(signal);
        connection.close = () => void connection.socket.end();
        return connection;
      }
    },
    "a discovery that is disposed while it connects leaves no handles open",
    /destroy sockets that are still connecting/,
  ),
];
