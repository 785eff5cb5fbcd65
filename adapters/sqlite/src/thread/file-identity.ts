import { realpathSync, statSync } from "node:fs";
import { fail } from "./messages.js";

/**
 * The files that a store has opened. An open file accepts writes after it was deleted, moved or replaced, and SQLite
 * does not notice that.
 */
export class FileIdentity {
  /** The path of the write-ahead log. */
  readonly log: string;
  readonly #files: readonly (readonly [path: string, inode: string | undefined])[];

  /** The database has to be open, with its log. */
  constructor(path: string) {
    const real = realpathSync(path);
    this.log = `${real}-wal`;
    this.#files = [path, this.log, `${real}-shm`].map((file) => [file, inodeOf(file)]);
  }

  /** @param isOpen the last connection deletes the `-wal` and `-shm` files, so they only count while one is open */
  check(isOpen: boolean): void {
    for (const [path, inode] of isOpen ? this.#files : this.#files.slice(0, 1)) {
      const now = inodeOf(path);
      if (now !== inode) fail(now === undefined ? "DELETED" : "REPLACED", path);
    }
  }
}

function inodeOf(path: string): string | undefined {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stats && `${stats.dev} ${stats.ino}`;
}
