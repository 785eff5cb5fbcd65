import { disown, onAbort } from "./detached.js";

/**
 * Calls `onItem` for each item until it returns true or the signal aborts. It then returns the iterator without
 * waiting for a pending `next`. Resolves when the iterator has cleaned up. Rejects at once after an error.
 */
export async function forEach<T>(
  source: AsyncIterable<T>,
  signal: AbortSignal,
  onItem: (item: T) => unknown,
): Promise<void> {
  // An asynchronous `subscribe` returns a promise, which fails the next line.
  disown(source);
  const iterator = source[Symbol.asyncIterator]();
  let leaving: Promise<void> | undefined;
  // A generator that is suspended at a `yield` cleans up now; one that awaits does so after that.
  const stop = onAbort(signal, () => {
    leaving = returnIterator(iterator);
  });
  try {
    for (;;) {
      const result = await iterator.next();
      if (signal.aborted) return await leaving;
      if (result.done) return;
      if (onItem(result.value) === true) return void returnIterator(iterator);
    }
  } catch (error) {
    void returnIterator(iterator);
    throw error;
  } finally {
    stop();
  }
}

/** For promises whose result no longer matters. */
export async function ignore(promise: PromiseLike<unknown> | undefined): Promise<void> {
  try {
    await promise;
  } catch {
    // The error has already been reported.
  }
}

function returnIterator(iterator: AsyncIterator<unknown>): Promise<void> {
  return ignore(Promise.try(() => iterator.return?.()));
}
