import { formatEndpoint, type ServiceInstance } from "@rollcall/core";
import { Redis, type RedisOptions } from "ioredis";

/** Long enough for every test, in milliseconds. */
const TTL_MS = 3_600_000;

/** Other instances, which are registered without the adapter, in the documented format. */
export class RedisPeers implements Disposable {
  readonly client: Redis;

  constructor(port: number, options: RedisOptions = {}) {
    // By default, every twentieth failed attempt rejects the waiting commands, even one that was just sent.
    const patient = { retryStrategy: () => 50, maxRetriesPerRequest: null };
    this.client = new Redis({ port, host: "127.0.0.1", ...patient, ...options });
    this.client.on("error", () => {});
  }

  /** @param name replaces the address in the key of a record */
  async put(service: string, instances: readonly ServiceInstance[], name?: string): Promise<void> {
    await this.#change(service, instances, (key, instance) => [
      ["psetex", `${key}:${name ?? formatEndpoint(instance)}`, TTL_MS, JSON.stringify(instance)],
      ["sadd", key, name ?? formatEndpoint(instance)],
    ]);
  }

  async remove(service: string, instances: readonly ServiceInstance[]): Promise<void> {
    await this.#change(service, instances, (key, instance) => [
      ["del", `${key}:${formatEndpoint(instance)}`],
      ["srem", key, formatEndpoint(instance)],
    ]);
  }

  /** The ids of all records, in any order. */
  async ids(service: string): Promise<string[]> {
    const records = await this.records(service);
    return records.map((record) => JSON.parse(record).id);
  }

  async records(service: string): Promise<string[]> {
    const keys = await this.client.keys(`${keyOf(service)}:*`);
    const values = keys.length > 0 ? await this.client.mget(keys) : [];
    return values.filter((value) => value !== null);
  }

  async #change(
    service: string,
    instances: readonly ServiceInstance[],
    commandsFor: (key: string, instance: ServiceInstance) => (number | string)[][],
  ): Promise<void> {
    const key = keyOf(service);
    const commands = instances.flatMap((instance) => commandsFor(key, instance));
    const results = await this.client.pipeline([...commands, ["publish", key, ""]]).exec();
    for (const [error] of results ?? []) if (error) throw error;
  }

  [Symbol.dispose](): void {
    this.client.disconnect();
  }
}

export function keyOf(service: string): string {
  return `{rollcall:${service}}`;
}
