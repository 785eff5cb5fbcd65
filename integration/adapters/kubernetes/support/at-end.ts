import { afterAll } from "vitest";
import type { Cleanup } from "../../../harness/cleanup.ts";

/** Enough for several servers that have to be killed, which takes 5 s each. */
const LIMIT_MS = 120_000;

/**
 * Collects the cleanup of resources that the first test creates and all tests of a file use. Has to be called while
 * tests are collected, because vitest ignores an `afterAll` that a running test calls.
 */
export function atEnd(): Cleanup {
  const acts: Parameters<Cleanup>[0][] = [];
  afterAll(async () => {
    // In reverse order, so that servers stop before the resources that they use.
    for (const act of acts.reverse()) await act();
  }, LIMIT_MS);
  return (act) => acts.push(act);
}

/** Calls `begin` when the result is needed for the first time. */
export function once<T>(begin: () => Promise<T>): () => Promise<T> {
  let begun: Promise<T> | undefined;
  return () => {
    begun ??= begin();
    return begun;
  };
}
