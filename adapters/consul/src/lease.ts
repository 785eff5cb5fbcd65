import { createHash } from "node:crypto";
import { systemClock } from "@rollcall/core";
import { wallTime } from "@rollcall/core/adapter";
import { type DefinedLease, defineLease, nextToken, type TakeRequest } from "@rollcall/core/lease";
import { ConsulCalls } from "./calls.js";
import { openClient } from "./client.js";
import { LeaseSessions } from "./lease-sessions.js";
import { type ConsulLeaseOptions, checkLeaseOptions } from "./options.js";
import type { WithServers } from "./servers.js";
import { type Operation, transactionsIn } from "./transactions.js";
import { valuesOn } from "./values.js";

/** Limit for the requests of one step, unless `timeoutMs` needs a longer one. */
const STEP_MS = 5_000;

/**
 * Leases in Consul: each is a key that a session has locked.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function consulLease(options: WithServers<ConsulLeaseOptions>): DefinedLease;
export function consulLease(options: ConsulLeaseOptions): DefinedLease;
export function consulLease(options: WithServers<ConsulLeaseOptions>): DefinedLease {
  const checked = checkLeaseOptions(options);
  const { service, prefix, ttlMs, timeoutMs, clock = systemClock, random } = checked;
  const name = `consul(${service})`;
  const open = openClient(checked);
  const calls = new ConsulCalls(name, open, checked);
  const folder = `${prefix}/${service}.leases/`;
  const keyOf = (key: string) => folder + encodeURIComponent(key);
  // Keys share 256 records of the last token, because a record outlives its key.
  const recordOf = (key: string) => `${folder}tokens/${createHash("sha256").update(key).digest("hex").slice(0, 2)}`;
  const sessions = new LeaseSessions(calls, service, ttlMs, clock);

  const transact = transactionsIn(folder, calls, checked);
  const entryOf = async (Key: string, signal: AbortSignal) =>
    (await transact("the query of a key", [{ Verb: "get", Key }], signal))?.[0];

  const take = async (key: string, { isAdvisory, owner, signal, started }: TakeRequest<string>) => {
    const Value = Buffer.from(owner).toString("base64");
    const held = await entryOf(keyOf(key), signal);
    if (held?.Session && held.Value !== Value) return undefined;
    const Session = await sessions.open(signal, isAdvisory);
    started(Session);
    const locks: Operation[] = [
      // Count acquisitions by locking the folder's key, because Consul forgets the count of a deleted key.
      { Verb: "lock", Key: folder, Session },
      { Verb: "unlock", Key: folder, Session },
      ...(held?.Session ? [{ Verb: "unlock", Key: keyOf(key), Session: held.Session } as const] : []),
      { Verb: "lock", Key: keyOf(key), Value, Session },
    ];
    const Key = recordOf(key);
    for (let stored = await entryOf(Key, signal); ;) {
      const timeMs = wallTime(clock);
      const token = nextToken(timeMs, stored?.Flags);
      const Index = stored?.ModifyIndex ?? 0;
      const record: Operation = { Verb: "cas", Key, Index, Flags: token };
      const written = await transact("the lock", [...locks, record], signal);
      // The last token of a key without a record can be any number up to this count.
      const count = Number(written?.[0]?.LockIndex ?? 0);
      if (written) return { token: Math.max(token, count), timeMs, handle: Session };
      // Try again only if the record of the last token has changed. Other keys share that record.
      stored = await entryOf(Key, signal);
      if ((stored?.ModifyIndex ?? 0) === Index) return undefined;
    }
  };

  return defineLease<string>({
    name,
    ttlMs,
    clock,
    random,
    take,
    timeoutMs: Math.min(Math.max(STEP_MS, 1.5 * timeoutMs), ttlMs / 4),
    async renew(key, session, { signal }) {
      if (!(await sessions.renew(session, signal))) return false;
      // The key may have been deleted or taken by the same owner, while the session still exists.
      return (await entryOf(keyOf(key), signal))?.Session === session;
    },
    async give(key, session, { signal }) {
      // If the session ended first, the lock delay would apply.
      await transact("the release", [{ Verb: "unlock", Key: keyOf(key), Session: session }], signal);
      await sessions.end(session, signal);
    },
    values: valuesOn(name, transact, keyOf),
    async check({ signal }) {
      // No key has this index, so nothing is written.
      await transact("the permission check", [{ Verb: "cas", Key: keyOf("check"), Index: 1 }], signal);
      await sessions.end(await sessions.open(signal), new AbortController().signal);
    },
    dispose: async () => open.close(),
  });
}
