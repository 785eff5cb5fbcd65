import { DiscoveryError, type DiscoveryErrorCode } from "@rollcall/core";
import { emitWarning } from "@rollcall/core/adapter";
import type { Problem, Warning } from "./thread/messages.js";
import { SCHEMA_VERSION } from "./thread/schema.js";

/** The primary result codes of SQLite, under the names that Node.js has for the same problems of a folder. */
const NAMES: Readonly<Record<number, string>> = {
  3: "EACCES",
  5: "LOCKED",
  8: "EROFS",
  10: "EIO",
  11: "CORRUPT",
  13: "ENOSPC",
  14: "CANTOPEN",
  15: "LOCKED",
  26: "NOTADB",
};

/** Says what a problem of the thread means for the file, and what to try. */
export function toError(name: string, path: string, problem: Problem): DiscoveryError {
  const [code, what] = explain(path, problem);
  const mayReturn = ["DELETED", "REPLACED", "NO_TABLES", "SECOND_COPY"].includes(problem.code ?? "");
  const error = new DiscoveryError(code, `${name}: ${what}`, {
    adapter: name,
    cause: problem,
    ...(mayReturn && { retryable: true }),
  });
  // SQLite rolls back after these two. An I/O error can follow the commit.
  if (["EROFS", "ENOSPC"].includes(NAMES[(problem.errcode ?? 0) & 255] ?? ""))
    return Object.assign(error, { isReadOnly: true });
  return problem.isRejected ? Object.assign(error, { isRejected: true }) : error;
}

const WARNINGS: Readonly<Record<Warning, (path: string) => string>> = {
  OPEN_FILE: (path) => `all users may write to ${path}. Run chmod o-rw on it, and on its -wal and -shm files.`,
};

export function warn(name: string, path: string, warning: Warning): void {
  emitWarning(`${name}: ${WARNINGS[warning](path)}`, { code: `ROLLCALL_SQLITE_${warning}` });
}

function explain(path: string, { code, errcode = 0, isRejected, message }: Problem): [DiscoveryErrorCode, string] {
  if (isRejected) {
    return [
      "UNAVAILABLE",
      `${path} refused a record (${message}). Check the constraints, indexes and triggers of its tables.`,
    ];
  }
  switch (NAMES[errcode & 255] ?? code) {
    case "LOCKED":
      return [
        "TIMED_OUT",
        `another connection kept ${path} locked. Look for a paused process or an open transaction, or raise timeoutMs.`,
      ];
    case "LATE":
      return [
        "TIMED_OUT",
        `earlier requests to ${path} took too long. Look for a connection that keeps it locked, check the disk, or raise timeoutMs.`,
      ];
    case "EACCES":
    case "EPERM":
    case "EROFS":
      return ["FORBIDDEN", `${path} is read-only (${message}). Let this user write to the file and to its folder.`];
    case "CANTOPEN":
    case "EEXIST":
    case "ENOENT":
    case "ENOTDIR":
      return [
        "MISCONFIGURED",
        `${path} cannot be opened (${message}). path must name a file in a folder to which this user may write.`,
      ];
    case "ENOSPC":
    case "EDQUOT":
      return ["UNAVAILABLE", `the disk of ${path} is full. Free some space; the store then continues.`];
    case "EIO":
      return ["UNAVAILABLE", `${path} cannot be read or written (${message}). Check the disk and its free space.`];
    case "NOTADB":
      return ["MISCONFIGURED", `${path} is not a SQLite database. Choose another path.`];
    case "CORRUPT":
      return [
        "MISCONFIGURED",
        `${path} is damaged (${message}). Stop all processes, delete its -wal and -shm files, and restore a backup.`,
      ];
    case "DELETED":
    case "REPLACED":
      return [
        "MISCONFIGURED",
        `${message} was ${code === "DELETED" ? "deleted or moved" : "replaced"} while in use, by a command or by another driver such as better-sqlite3 in a node's process. Move it back, or restart all processes that use the file.`,
      ];
    case "NO_TABLES":
      return [
        "MISCONFIGURED",
        `a table in ${path} was dropped or renamed (${message}). Rename it back, or restore a backup.`,
      ];
    case "SECOND_COPY":
      return [
        "MISCONFIGURED",
        `another copy of SQLite in this process, such as better-sqlite3, has ${path} open. The copies do not see each other's locks, so writing would damage the file. Give your tables a file of their own, and open this one only with node:sqlite or from another process.`,
      ];
    case "UNUSED":
      return [
        "UNAVAILABLE",
        `${path} has no tables of Rollcall. A client creates none. Start a server first, or correct path.`,
      ];
    case "NO_WAL":
      return ["MISCONFIGURED", `the file system of ${path} does not support a write-ahead log. Use a local disk.`];
    case "NEWER_SCHEMA":
      return [
        "MISCONFIGURED",
        `the tables in ${path} have version ${message}, and this package knows ${SCHEMA_VERSION}. Upgrade @rollcall/sqlite.`,
      ];
    case "NO_SQLITE":
      return ["MISCONFIGURED", `this runtime (${message}) lacks node:sqlite. Use an official build of Node.js.`];
    case "ERR_ACCESS_DENIED":
      return ["FORBIDDEN", `the permissions of Node.js forbid a worker or the folder of ${path}: ${message}`];
    default:
      return ["UNAVAILABLE", `a request to ${path} failed: ${message}.`];
  }
}
