import type { ClusterSettings } from "../settings.js";

/** What `isolateTests` of the testkit does to the nodes of its process. */
export interface TestIsolation {
  /** The settings of the nodes that stay as they are, because a simulation runs them. */
  readonly exempt: WeakSet<ClusterSettings>;
  /** Changes the settings after the program has. Returns the name that the system gets instead. */
  adapt(name: string, settings: ClusterSettings): string;
  /** Registers a function that ends a node, which may still be starting, after the current test. */
  afterTest(end: () => Promise<unknown>): void;
}

export const TEST_ISOLATION: unique symbol = Symbol.for("@rollcall/cluster.testIsolation");

/** It is global, because a test runner may evaluate this package again. */
export function testIsolation(): TestIsolation | undefined {
  return (globalThis as { [TEST_ISOLATION]?: TestIsolation })[TEST_ISOLATION];
}
