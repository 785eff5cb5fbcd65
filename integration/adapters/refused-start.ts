import { type ClusterSettings, ClusterSystem, quietLogger } from "@rollcall/cluster";
import type { Backend } from "@rollcall/core/backend";
import { expect } from "vitest";

/** How long a start waits for the check of its backend. */
const CHECK_MS = 2_000;

/** What the check that a node makes at its start finds wrong with a backend, however long that takes. */
export async function problemOf(backend: Backend): Promise<string | undefined> {
  await using open = backend.open({ system: "orders" });
  return await open.checkSetup?.(new AbortController().signal);
}

/**
 * Expects that a node with this backend does not start. On a busy machine, the check can take longer than the start waits.
 * Only then may the node start, and it has to log the problem.
 */
export async function expectRefusedStart(backend: Backend, problem: string): Promise<void> {
  const logged: string[] = [];
  const log = (_: object, message: string) => void logged.push(message);
  const since = performance.now();
  const [outcome] = await Promise.allSettled([
    ClusterSystem.start("orders", (settings: ClusterSettings) => {
      Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
      Object.assign(settings, { backend, logger: { ...quietLogger, warn: log, error: log } });
    }),
  ]);
  if (outcome.status === "rejected") {
    expect(outcome.reason).toMatchObject({ code: "MISCONFIGURED", message: expect.stringContaining(problem) });
    return;
  }
  await using _system = outcome.value;
  expect(performance.now() - since, "the time for which the start has waited").toBeGreaterThanOrEqual(CHECK_MS);
  await expect.poll(() => logged.join()).toContain(problem);
}
