import {
  type DiscoveryDefinition,
  DiscoveryError,
  formatEndpoint,
  type InstanceLike,
  type Registration,
  type ServiceInstance,
  type SessionRequest,
  sleep,
  systemClock,
} from "@rollcall/core";
import { toDiscoveryError } from "@rollcall/core/adapter";
import { type Access, Connection } from "./connection.ts";

export interface SmallOptions extends Access {
  readonly timeoutMs?: number;
  readonly ttlMs?: number;
  readonly renewMs?: number;
}

/**
 * A correct adapter of the small registry, for `defineDiscovery`. It consists of small methods, because each mutant
 * overrides one of them.
 */
export class SmallAdapter implements DiscoveryDefinition {
  readonly name: string;
  readonly timeoutMs: number;
  readonly options: Required<SmallOptions>;

  constructor(options: SmallOptions) {
    this.options = { timeoutMs: 3_000, ttlMs: 5_000, renewMs: 100, ...options };
    this.name = `small(${options.service})`;
    this.timeoutMs = this.options.timeoutMs;
  }

  /** Sends one request on a connection of its own. */
  async send(request: object, signal?: AbortSignal): Promise<readonly unknown[]> {
    const connection = this.connect(signal);
    try {
      return await connection.ask(request);
    } catch (error) {
      throw this.explained(error);
    } finally {
      this.close(connection);
    }
  }

  lookup({ signal }: Pick<SessionRequest, "signal">): Promise<InstanceLike[]> {
    return this.send({ op: "list" }, signal) as Promise<InstanceLike[]>;
  }

  async *subscribe({ signal }: SessionRequest): AsyncGenerator<InstanceLike[]> {
    const connection = this.connect(signal);
    const probing = this.probe(connection, signal);
    try {
      await connection.ask({ op: "watch" });
      for (;;) {
        yield (await connection.ask({ op: "list" })) as InstanceLike[];
        await Promise.race([connection.changed(), probing]);
      }
    } catch (error) {
      throw this.explained(error);
    } finally {
      this.close(connection);
    }
  }

  /** Rejects when the server has stopped answering. */
  async probe(connection: Connection, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await sleep(systemClock, this.options.renewMs, signal);
      const silence = setTimeout(() => connection.socket.destroy(new Error("no answer")), this.timeoutMs);
      await connection.ask({ op: "ping" }).catch(() => {});
      clearTimeout(silence);
    }
  }

  async announce(self: ServiceInstance, request: SessionRequest): Promise<Registration> {
    await this.register(self, request.signal);
    const renewing = this.renew(self, request);
    return {
      withdraw: async () => {
        await renewing;
        await this.unregister(self);
      },
    };
  }

  /** Not ended by the signal: a registration that has left this process has to be waited for. */
  async register(self: ServiceInstance, _signal: AbortSignal): Promise<void> {
    const { ttlMs } = this.options;
    await this.send({ op: "put", key: formatEndpoint(self), value: self, ttlMs }, AbortSignal.timeout(this.timeoutMs));
  }

  async unregister(self: ServiceInstance): Promise<void> {
    await this.send({ op: "delete", key: formatEndpoint(self) }, AbortSignal.timeout(this.timeoutMs));
  }

  async renew(self: ServiceInstance, { signal, report }: SessionRequest): Promise<void> {
    for (;;) {
      await sleep(systemClock, this.options.renewMs, signal);
      if (signal.aborted) return;
      await this.register(self, signal).catch((error) => report(toDiscoveryError(error, this.name)));
    }
  }

  connect(signal?: AbortSignal): Connection {
    return new Connection({ ...this.options, service: encodeURIComponent(this.options.service) }, signal);
  }

  close(connection: Connection): void {
    connection.close();
  }

  explained(error: unknown): Error {
    if ((error as Error).message !== "WRONG_PASSWORD") return error as Error;
    const message = `${this.name}: the registry at port ${this.options.port} refuses the password; check it.`;
    return new DiscoveryError("UNAUTHENTICATED", message, { adapter: this.name });
  }
}
