import { once } from "node:events";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { Worker } from "node:worker_threads";
import { describeThrown } from "@rollcall/core";

const HAS_TABLES = `
const { parentPort, workerData } = require("node:worker_threads");
const database = new (require("node:sqlite").DatabaseSync)(workerData, { readOnly: true });
try {
  database.exec("PRAGMA busy_timeout = 10000");
  parentPort.postMessage(database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'rollcall_states'").all().length > 0);
} finally {
  database.close();
}`;

/** `sqliteStore` would create a missing file, and add its tables to any other database. @throws Error in these cases */
export async function requireStoreFile(path: string): Promise<void> {
  const file = resolve(path);
  const advice = "Check the path. Only rollcall store import --create creates a store.";
  if (!existsSync(file)) throw new Error(`${file} does not exist. ${advice}`);
  // In a thread, which can hide the warning that node:sqlite is experimental. Only Node.js 22.12 needs the flag.
  const execArgv = ["--no-warnings", ...(process.version.startsWith("v22.12.") ? ["--experimental-sqlite"] : [])];
  const worker = new Worker(HAS_TABLES, { eval: true, workerData: file, execArgv });
  const [[hasTables]] = await Promise.all([once(worker, "message"), once(worker, "exit")]).catch((error: unknown) => {
    throw new Error(`${file} cannot be read as a SQLite file: ${describeThrown(error)}. Check the path.`);
  });
  if (hasTables !== true) throw new Error(`${file} has no tables of a store. ${advice}`);
}
