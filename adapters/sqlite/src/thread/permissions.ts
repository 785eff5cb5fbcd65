import { randomUUID } from "node:crypto";
import { existsSync, linkSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/**
 * Creates an empty file for this user alone, unless the path exists. SQLite gives the `-wal` and `-shm` files the same
 * mode. The file gets its name after it was closed, because closing it would release the locks of other threads.
 */
export function createPrivately(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  if (existsSync(path)) return;
  const draft = join(dirname(path), `.rollcall-${randomUUID()}`);
  writeFileSync(draft, "", { flag: "wx", mode: 0o600 });
  try {
    linkSync(draft, path);
  } catch {
    // Another store was first, or the file system has no links. SQLite then creates the file.
  } finally {
    rmSync(draft);
  }
}

/** Windows has no modes. */
export function isWritableByAll(path: string): boolean {
  return process.platform !== "win32" && ((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o002) !== 0;
}
