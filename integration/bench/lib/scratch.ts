import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Puts the data of all later servers into a folder that is deleted at the exit, because Ctrl-C skips their disposal. */
export function useScratchFolder(): void {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-bench-"));
  // PostgreSQL can run as another user.
  chmodSync(folder, 0o711);
  process.env.TMPDIR = folder;
  process.on("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
}
