import {
  formatEndpoint,
  type InstanceLike,
  type RegistrationDefinition,
  type ServiceInstance,
  unreadable,
} from "@rollcall/core";
import { isWorker, removed } from "@rollcall/core/adapter";
import type { Argument, Command } from "./client.js";
import type { FailoverGrace } from "./sentinel.js";

type Send = (command: Command, ...values: Argument[]) => Promise<unknown>;

/** How long a withdrawal can be told from a loss, in milliseconds. */
const TOMBSTONE_MS = 60_000;

/**
 * Reads and writes the records of a service. A set has a member for each record. That member is the instance's address, or
 * the id of a worker of `node:cluster`, because workers share their address.
 *
 * @param key of the set, and the beginning of the other keys
 */
export function recordsOn(
  send: Send,
  key: string,
  channel: string,
  ttlMs: number,
  grace?: FailoverGrace,
): {
  /** Reads the records of these members, or else all. */
  lookup(members?: readonly string[]): Promise<Map<string, InstanceLike>>;
  registration(first: ServiceInstance, writer: string): RegistrationDefinition;
} {
  const recordOf = (member: string) => `${key}:${member}`;
  const tombstoneOf = (member: string) => `${key}#withdrawn:${member}`;
  const get = async (keys: string[]) => (keys.length > 0 ? ((await send("MGET", keys)) as unknown[]) : []);
  /** The members that had a record or a tombstone at the last lookup, with their entries. */
  const known = new Map<string, InstanceLike>();
  /** Those of them that have a tombstone. */
  const withdrawn = new Set<string>();

  /** If the other workers of an address expire later, that is a loss, and the stop of one worker must not explain it. */
  const forgetWorkersOfLiveAddresses = () => {
    if (withdrawn.size === 0) return;
    const live = new Set(
      known
        .keys()
        .filter((member) => !withdrawn.has(member))
        .map(addressOf),
    );
    for (const member of withdrawn) {
      if (live.has(addressOf(member))) known.delete(member);
      if (!known.has(member)) withdrawn.delete(member);
    }
  };

  /** The members with their records, which are null if they have expired. */
  const read = async (named?: readonly string[]) => {
    // With a `typeMapping`, the application's client may return a `Set`, and buffers.
    const members = named ?? Array.from((await send("SMEMBERS", key)) as Iterable<unknown>, String);
    const records = await get(members.map(recordOf));
    return members.map((member, index) => ({ member, record: records[index] }));
  };
  /** This reads all records. So of the instances that register together, as in a deploy, only the first one does it. */
  const removeExpired = async () => {
    const [mark] = await get([`${key}#cleaned`]);
    if (mark !== null) return;
    await send("PSETEX", `${key}#cleaned`, Math.ceil(ttlMs / 3), "1");
    const expired = (await read()).filter(({ record }) => record === null).map(({ member }) => member);
    // An instance that comes back at this moment adds its member again when it renews.
    if (expired.length > 0) await send("SREM", key, expired);
  };

  async function lookup(named?: readonly string[]): Promise<Map<string, InstanceLike>> {
    const found = (await read(named)).filter(({ record }) => record !== null);
    const listed = new Map(found.map(({ member, record }) => [member, instanceOf(recordOf(member), record)]));
    const missing = (named ?? [...known.keys()])
      .filter((member) => !listed.has(member))
      .map((member) => [member, known.get(member)] as const);
    const tombstones = await get(missing.map(([member]) => tombstoneOf(member)));
    const keepsMissing = grace?.read();
    for (const [index, [member, last]] of missing.entries()) {
      if (tombstones[index] !== null) {
        withdrawn.add(member);
        listed.set(member, removed(addressOf(member)));
      } else if (keepsMissing && last) listed.set(member, last);
      else known.delete(member);
    }
    for (const [member, entry] of listed) known.set(member, entry);
    for (const { member } of found) withdrawn.delete(member);
    forgetWorkersOfLiveAddresses();
    return listed;
  }

  /** The registration of one instance. It leaves the record alone while another announcer has replaced it. */
  const registration = (first: ServiceInstance, writer: string): RegistrationDefinition => {
    const member = isWorker(first) ? String(first.id) : formatEndpoint(first);
    // A request of its own, because the documented ACL allows neither scripts nor transactions.
    const isReplaced = async () => {
      const [record] = await get([recordOf(member)]);
      return record !== null && !String(record).includes(writer);
    };
    const write = (self: ServiceInstance) => {
      // A listing shows one worker of an address. With ids, balancers would take each change of that worker for a restart.
      const record = JSON.stringify({ ...self, ...(isWorker(self) && { id: undefined }), writer });
      return Promise.all([send("PSETEX", recordOf(member), ttlMs, record), send("SADD", key, member)]);
    };
    const publish = () => Promise.all([send("DEL", tombstoneOf(member)), send("PUBLISH", channel, member)]);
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
        const changes = await Promise.all([send("PEXPIRE", recordOf(member), ttlMs), send("SADD", key, member)]);
        // The registration is intact if PEXPIRE has found the record, and SADD had nothing to add.
        return changes.map(Number).join() === "1,0";
      },
      async unregister() {
        if (await isReplaced()) return;
        await Promise.all([
          // A server without free memory refuses only the tombstone. The instance is withdrawn all the same.
          send("PSETEX", tombstoneOf(member), TOMBSTONE_MS, "1").catch(() => {}),
          send("DEL", recordOf(member)),
          send("SREM", key, member),
        ]);
        await send("PUBLISH", channel, member);
      },
    };
  };

  return { lookup, registration };
}

function addressOf(member: string): string {
  return member.replace(/:worker-\d+$/, "");
}

function instanceOf(key: string, record: unknown): InstanceLike {
  try {
    return JSON.parse(String(record)) as ServiceInstance;
  } catch {
    return unreadable(`The value of the key ${key} is not JSON.`);
  }
}
