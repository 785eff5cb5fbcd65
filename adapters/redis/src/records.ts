import { formatEndpoint, type InstanceLike, type ServiceInstance, unreadable } from "@rollcall/core";
import { type AddressRecords, removed } from "@rollcall/core/adapter";
import type { Argument, Command } from "./client.js";
import type { FailoverGrace } from "./sentinel.js";

type Send = (command: Command, ...values: Argument[]) => Promise<unknown>;

/** How long a withdrawal can be told from a loss, in milliseconds. */
const TOMBSTONE_MS = 60_000;

/**
 * Reads and writes the records of a service.
 *
 * @param key of the set with the addresses of the instances, and the beginning of the other keys
 */
export function recordsOn(
  send: Send,
  key: string,
  channel: string,
  ttlMs: number,
  grace?: FailoverGrace,
): {
  /** Reads the records of these addresses, or else all. */
  lookup(addresses?: readonly string[]): Promise<Map<string, InstanceLike>>;
  registration: AddressRecords["registration"];
} {
  const recordOf = (address: string) => `${key}:${address}`;
  const tombstoneOf = (address: string) => `${key}#withdrawn:${address}`;
  const get = async (keys: string[]) => (keys.length > 0 ? ((await send("MGET", keys)) as unknown[]) : []);
  /** The addresses that had a record or a tombstone at the last lookup, with their entries. */
  const known = new Map<string, InstanceLike>();

  /** The addresses with their records, which are null if they have expired. */
  const read = async (named?: readonly string[]) => {
    // With a `typeMapping`, the application's client may return a `Set`, and buffers.
    const addresses = named ?? Array.from((await send("SMEMBERS", key)) as Iterable<unknown>, String);
    const records = await get(addresses.map(recordOf));
    return addresses.map((address, index) => ({ address, record: records[index] }));
  };
  const removeExpired = async () => {
    const expired = (await read()).filter(({ record }) => record === null).map(({ address }) => address);
    // An instance that comes back at this moment adds its address again when it renews.
    if (expired.length > 0) await send("SREM", key, expired);
  };

  async function lookup(named?: readonly string[]): Promise<Map<string, InstanceLike>> {
    const found = (await read(named)).filter(({ record }) => record !== null);
    const listed = new Map(found.map(({ address, record }) => [address, instanceOf(recordOf(address), record)]));
    const missing = (named ?? [...known.keys()])
      .filter((address) => !listed.has(address))
      .map((address) => [address, known.get(address)] as const);
    const tombstones = await get(missing.map(([address]) => tombstoneOf(address)));
    const keepsMissing = grace?.read();
    for (const [index, [address, last]] of missing.entries()) {
      if (tombstones[index] !== null) listed.set(address, removed(address));
      else if (keepsMissing && last) listed.set(address, last);
      else known.delete(address);
    }
    for (const [address, entry] of listed) known.set(address, entry);
    return listed;
  }

  /** The registration of one instance. It leaves the record alone while another announcer has replaced it. */
  const registration: AddressRecords["registration"] = (first, writer) => {
    const address = formatEndpoint(first);
    // A request of its own, because the documented ACL allows neither scripts nor transactions.
    const isReplaced = async () => {
      const [record] = await get([recordOf(address)]);
      return record !== null && !String(record).includes(writer);
    };
    const write = (self: ServiceInstance) => {
      const record = JSON.stringify({ ...self, writer });
      return Promise.all([send("PSETEX", recordOf(address), ttlMs, record), send("SADD", key, address)]);
    };
    const publish = () => Promise.all([send("DEL", tombstoneOf(address)), send("PUBLISH", channel, address)]);
    return {
      renewMs: ttlMs / 3,
      async register(self) {
        await write(self);
        await Promise.all([publish(), removeExpired()]);
      },
      async update(self) {
        if (await isReplaced()) return;
        await write(self);
        await publish();
      },
      async renew() {
        if (await isReplaced()) return true;
        const changes = await Promise.all([send("PEXPIRE", recordOf(address), ttlMs), send("SADD", key, address)]);
        // The registration is intact if PEXPIRE has found the record, and SADD had nothing to add.
        return changes.map(Number).join() === "1,0";
      },
      async unregister() {
        if (await isReplaced()) return;
        await Promise.all([
          // A server without free memory refuses only the tombstone. The instance is withdrawn all the same.
          send("PSETEX", tombstoneOf(address), TOMBSTONE_MS, "1").catch(() => {}),
          send("DEL", recordOf(address)),
          send("SREM", key, address),
        ]);
        await send("PUBLISH", channel, address);
      },
    };
  };

  return { lookup, registration };
}

function instanceOf(key: string, record: unknown): InstanceLike {
  try {
    return JSON.parse(String(record)) as ServiceInstance;
  } catch {
    return unreadable(`The value of the key ${key} is not JSON.`);
  }
}
