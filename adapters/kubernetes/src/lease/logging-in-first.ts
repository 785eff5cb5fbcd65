import type { DefinedLease } from "@rollcall/core/lease";
import type { LoadConnection } from "../credentials/connection.js";

/**
 * Gets the credentials before the time of an attempt starts. An attempt has at most a quarter of `ttlMs`, and a
 * credential command may take longer. A renewal that waits for the command is repeated.
 */
export function loggingInFirst(lease: DefinedLease, load: LoadConnection): DefinedLease {
  let isDisposed = false;
  /** Resolves also after an abort or dispose, for which the lease has the error. */
  const logIn = (signal: AbortSignal | undefined) =>
    new Promise<unknown>((resolve, reject) => {
      if (isDisposed || signal?.aborted) return resolve(undefined);
      signal?.addEventListener("abort", resolve);
      load()
        .finally(() => signal?.removeEventListener("abort", resolve))
        .then(resolve, (error) => (isDisposed ? resolve : reject)(error));
    });
  return {
    ...lease,
    acquire: (key, request) => logIn(request?.signal).then(() => lease.acquire(key, request)),
    check: (request) => logIn(request?.signal).then(() => lease.check?.(request)),
    [Symbol.asyncDispose]() {
      isDisposed = true;
      return lease[Symbol.asyncDispose]();
    },
  };
}
