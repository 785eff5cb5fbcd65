/**
 * The node calls a lease through these functions, because the program may have written it without `defineLease`. They
 * wrap nothing: the caller gets the registry's own `HeldLease`, with all its guarantees. Both run outside any
 * `AsyncLocalStorage` context.
 */
import type { Clock } from "@rollcall/core";
import { detached } from "@rollcall/core/internal";
import type { AcquireRequest, HeldLease, Lease } from "@rollcall/core/lease";
import type { Logger } from "../logging/logger.js";

export interface LeaseCaller {
  readonly lease: Lease;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Rejects if the signal aborts, if the result is invalid, or after `ttlMs`. A lease that arrives later is released. */
export async function guardedAcquire(
  caller: LeaseCaller,
  key: string,
  { signal: parent, ...asked }: AcquireRequest,
): Promise<HeldLease | undefined> {
  const { clock, lease } = caller;
  const { name, ttlMs } = lease;
  parent?.throwIfAborted();
  const request = new AbortController();
  const { signal } = request;
  const giveUp = () => detached(() => request.abort(parent?.reason));
  parent?.addEventListener("abort", giveUp);
  // A later answer is of no use: the lease has expired by then.
  const late = () => request.abort(new Error(`acquire of ${name} did not respond within ${ttlMs} ms`));
  const timer = clock.schedule(ttlMs, late);
  try {
    return await new Promise((resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
      detached(async () => {
        const held = await lease.acquire(key, { ...asked, signal });
        if (held !== undefined && !isHeldLease(held)) {
          throw new TypeError(`acquire of ${name} resolved with neither a HeldLease nor undefined`);
        }
        if (!signal.aborted) resolve(held);
        else if (held !== undefined) await guardedRelease(caller, held);
      }).catch(reject);
    });
  } finally {
    timer.cancel();
    parent?.removeEventListener("abort", giveUp);
  }
}

/** Never rejects; a failure is logged. */
export function guardedRelease({ lease, logger }: LeaseCaller, held: HeldLease): Promise<void> {
  return detached(async () => {
    await held.release();
  }).catch((err: unknown) =>
    logger.warn({ lease: lease.name, key: held.key, err }, "cannot release a lease; it expires by itself"),
  );
}

function isHeldLease(held: HeldLease | null): boolean {
  return typeof held?.release === "function" && typeof held.lost?.addEventListener === "function";
}
