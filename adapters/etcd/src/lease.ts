import { createHash, randomInt } from "node:crypto";
import { systemClock } from "@rollcall/core";
import { wallTime } from "@rollcall/core/adapter";
import { type DefinedLease, defineLease, nextToken, type TakeRequest } from "@rollcall/core/lease";
import type { EtcdApi } from "./api/etcd-api.js";
import { longestRequestMs } from "./connect.js";
import { GrpcError, STATUS } from "./grpc/grpc-error.js";
import { checkLeaseOptions, type EtcdLeaseOptions } from "./options.js";
import { LEASE_LIMIT } from "./registration.js";
import { SharedConnection } from "./shared-connection.js";
import { valuesOn } from "./values.js";

/** Several servers are tried within this time, or within the longer one that `timeoutMs` needs. */
const STEP_MS = 5_000;
/** No key has this revision, so a claim with it writes nothing. */
const NEVER = Number.MAX_SAFE_INTEGER;

/**
 * Leases in etcd: each is a key that belongs to an etcd lease, written in a transaction.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function etcdLease(options: EtcdLeaseOptions): DefinedLease {
  const checked = checkLeaseOptions(options);
  const { service, folder, ttlMs, clock = systemClock, random } = checked;
  const name = `etcd(${service})`;
  const keyOf = (key: string) => folder + encodeURIComponent(key);
  // Keys share 256 records of the last token, because a record outlives its key.
  const recordOf = (key: string) => `${folder}tokens/${createHash("sha256").update(key).digest("hex").slice(0, 2)}`;
  const connection = new SharedConnection(name, checked);

  const take = async (etcd: EtcdApi, key: string, { owner, signal, started }: TakeRequest<number>) => {
    // A read comes first, so that a server that hangs gets no write.
    let stored = await etcd.get(recordOf(key));
    signal.throwIfAborted();
    // The client chooses the id, so that it can revoke the lease even if an answer is lost.
    const handle = randomInt(1, LEASE_LIMIT);
    connection.enter(handle);
    started(handle);
    await etcd.grant(handle, ttlMs / 1000);
    for (let since = 0; ;) {
      signal.throwIfAborted();
      const timeMs = wallTime(clock);
      const token = nextToken(timeMs, Number(stored?.value) || 0);
      const record = { key: recordOf(key), since: stored?.since ?? 0, value: String(token) };
      const claim = { key: keyOf(key), value: owner, lease: handle, since, counter: folder, record };
      const { count, present } = await etcd.claim(claim);
      // The last token of a key without a record can be any number up to the version of the counter.
      if (count !== undefined) return { token: Math.max(token, count), timeMs, handle };
      if (present && present.value !== owner) return undefined;
      // The same owner takes the key again, the key has just expired, or the record has changed.
      since = present?.since ?? 0;
      stored = await etcd.get(recordOf(key));
    }
  };

  return defineLease<number>({
    name,
    ttlMs,
    timeoutMs: Math.min(Math.max(STEP_MS, longestRequestMs(checked)), ttlMs / 4),
    clock,
    random,
    take: (key, request) => connection.ask(request.signal, (etcd) => take(etcd, key, request)),
    renew: (key, handle, { signal }) =>
      connection.ask(signal, async (etcd) => {
        const ttl = await etcd.renew(handle);
        if (ttl === 0) return false;
        // If its own renewal fails, the gRPC proxy responds with the time that is left.
        if (ttl < ttlMs / 1000)
          throw new GrpcError(STATUS.UNAVAILABLE, `the lease was not renewed, and ends in ${ttl} s`);
        // The key may have been deleted or taken by the same owner, while its former lease still exists.
        return (await etcd.get(keyOf(key)))?.lease === handle;
      }),
    // Deletes the key, unless it belongs to another lease by now.
    give: (_, handle, { signal }) =>
      connection.ask(signal, (etcd) => etcd.revoke(handle)).finally(() => connection.leave(handle)),
    values: valuesOn(name, connection, keyOf),
    async check({ signal }) {
      // etcd checks the permissions for all operations of a transaction, also for those that it does not carry out.
      const record = { key: recordOf("check"), since: NEVER, value: "" };
      const claim = { key: keyOf("check"), value: "", lease: 0, since: NEVER, counter: folder, record };
      await connection.ask(signal, (etcd) => etcd.claim(claim));
    },
    dispose: async () => connection.close(),
  });
}
