import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/**
 * Registers a function that runs after the test: `onTestFinished` of vitest (from the test's context for concurrent
 * tests), or `afterAll` for resources of a whole file.
 */
export type Cleanup = (act: () => void | PromiseLike<void>) => unknown;

/** Creates an empty folder that is deleted at the end. */
export function temporaryFolder(name: string, onEnd: Cleanup): string {
  const folder = mkdtempSync(join(tmpdir(), `rollcall-${name}-`));
  onEnd(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
