import { type Clock, detached } from "@rollcall/core";
import type { AcquireRequest, HeldLease, Lease } from "@rollcall/core/lease";
import type { Logger } from "@rollcall/membership";

/**
 * Enforces the contract of a lease, which the program may have written without `defineLease`. `acquire` rejects if its
 * signal aborts, if the result is invalid, or after `ttlMs`. `release` never rejects. Both run outside any
 * `AsyncLocalStorage` context.
 */
export function guardedLease(lease: Lease, clock: Clock, logger: Logger): Lease {
  const { name, ttlMs } = lease;

  function guardHeld(held: HeldLease): HeldLease {
    if (typeof held?.release !== "function" || typeof held.lost?.addEventListener !== "function") {
      throw new TypeError(`acquire of ${name} resolved with neither a HeldLease nor undefined`);
    }
    const { key, lost, owner, token } = held;
    const release = () =>
      detached(async () => {
        await held.release();
      }).catch((err: unknown) =>
        logger.warn({ lease: name, key, err }, "cannot release a lease; it expires by itself"),
      );
    return { key, owner, token, lost, release, [Symbol.asyncDispose]: release };
  }

  async function acquire(key: string, { owner, signal: parent }: AcquireRequest): Promise<HeldLease | undefined> {
    parent?.throwIfAborted();
    const request = new AbortController();
    const { signal } = request;
    const giveUp = () => detached(() => request.abort(parent?.reason));
    parent?.addEventListener("abort", giveUp);
    // A later answer is of no use: the lease has expired by then.
    const late = () => request.abort(new Error(`acquire of ${name} did not answer within ${ttlMs} ms`));
    const timer = clock.schedule(ttlMs, late);
    try {
      return await new Promise((resolve, reject) => {
        signal.addEventListener("abort", () => reject(signal.reason));
        detached(async () => {
          const answer = await lease.acquire(key, { owner, signal });
          const held = answer === undefined ? undefined : guardHeld(answer);
          if (signal.aborted) await held?.release();
          else resolve(held);
        }).catch(reject);
      });
    } finally {
      timer.cancel();
      parent?.removeEventListener("abort", giveUp);
    }
  }

  return { name, ttlMs, acquire, ...(lease.check && { check: async (request) => lease.check?.(request) }) };
}
