/** Where Next.js looks for the `waitUntil` of its platform, in each request. */
const REQUEST_CONTEXT = Symbol.for("@next/request-context");

/**
 * Receives what Next.js does after a response: the tasks of `after()`, and revalidations. Next.js waits for them only in
 * its own handler of the signal, which `NEXT_MANUAL_SIG_HANDLE` turns off. The context of a platform stays in place.
 */
export function receiveNextWork(waitUntil: (work: PromiseLike<unknown>, name: string) => void): void {
  if (!process.env.NEXT_MANUAL_SIG_HANDLE || REQUEST_CONTEXT in globalThis) return;
  const context = { waitUntil: (work: PromiseLike<unknown>) => waitUntil(work, "after() of Next.js") };
  Reflect.set(globalThis, REQUEST_CONTEXT, { get: () => context });
}
