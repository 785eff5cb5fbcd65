import { SHUTDOWN_DEFAULTS } from "@rollcall/cluster/internal";

/**
 * Keeps signals from ending a process that has no shutdown yet, and calls `listener` for the first one.
 *
 * @returns a function that ends this
 */
export function onFirstSignal(given: readonly NodeJS.Signals[] | undefined, listener: () => void): () => void {
  // The shutdown reports invalid options later.
  const signals = Array.isArray(given) ? given : SHUTDOWN_DEFAULTS.signals;
  let isFirst = true;
  const signalled = () => {
    if (!isFirst) return;
    isFirst = false;
    listener();
  };
  for (const signal of signals) process.on(signal, signalled);
  return () => {
    for (const signal of signals) process.off(signal, signalled);
  };
}
