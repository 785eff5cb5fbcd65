import { SCHEMA, SCHEMA_VERSION } from "./schema.js";

export type Values = Readonly<Record<string, string | number | null>>;

/** A statement, and the parameters of each of its runs. */
export type Step = readonly [sql: string, runs: readonly Values[]];

export interface ThreadData {
  readonly path: string;
  /** Its only element is not 0 once the store is disposed. */
  readonly closing: Int32Array;
}

/** One transaction. Instead of a request, null ends the thread. */
export interface Request {
  readonly mode: "read" | "write";
  readonly steps: readonly Step[];
  /** A time of `process.hrtime.bigint()`, after which the thread no longer waits for a lock. */
  readonly until: bigint;
}

/** What the thread reports of an error. */
export interface Problem {
  readonly message: string;
  /** The code of Node.js, or one of the thread's own. */
  readonly code?: string | undefined;
  /** The extended result code of SQLite. */
  readonly errcode?: number | undefined;
}

/** The rows of each run of each step. Responses have the order of the requests. */
export type Response = { readonly rows: Values[][][] } | { readonly problem: Problem };

/** The thread sends this once, between responses, if another copy of SQLite in the process has the file open. */
export const SECOND_COPY = "second copy";

/** The range of the backoff between two searches for such a copy, in milliseconds. A search reads all descriptors. */
const SEARCH_MS = { least: 1_000, most: 60_000 };

/** The size of the write-ahead log above which it is copied to the database, in bytes. */
const LOG_BYTES = 4 * 2 ** 20;

/**
 * The program of the worker thread. It is a string, because a bundler would lose a file and may rewrite a function. It
 * only runs transactions, each without a pause, so a busy event loop never prolongs a lock.
 *
 * - It polls for locks itself. SQLite's busy handler is not called in every case, cannot be interrupted, and backs off
 *   so far that a busy process starves the others.
 * - It makes checkpoints while it holds the write lock. Before SQLite 3.51.3, which older versions of Node.js lack, a
 *   checkpoint that races with a commit can lose data: https://sqlite.org/wal.html#the_wal_reset_bug
 * - It looks for a second copy of SQLite, which would not see its locks: https://sqlite.org/howtocorrupt.html. Each copy
 *   opens the `-shm` file once, however many connections it has. So a second descriptor of that file shows one.
 */
export const THREAD: string = `
const { fstatSync, mkdirSync, readdirSync, realpathSync, statSync } = process.getBuiltinModule("node:fs");
const { dirname } = process.getBuiltinModule("node:path");
const { parentPort, workerData: { closing, path } } = process.getBuiltinModule("node:worker_threads");
const sqlite = process.getBuiltinModule("node:sqlite");
const [BUSY, PROTOCOL] = [5, 15];
const statements = new Map();
let database, checkpointer, log;
let [searchAt, searchMs] = [0, ${SEARCH_MS.least}];

function fail(code, message) {
  throw Object.assign(new Error(message), { code });
}

function all(sql, values = {}) {
  if (!statements.has(sql)) statements.set(sql, database.prepare(sql));
  return statements.get(sql).all(values);
}

function transaction(run) {
  database.exec("BEGIN IMMEDIATE");
  try {
    const result = run();
    database.exec("COMMIT");
    return result;
  } catch (error) {
    close(); // Rolls back, unless SQLite already has.
    throw error;
  }
}

function open() {
  if (!sqlite) fail("NO_SQLITE", process.version);
  mkdirSync(dirname(path), { recursive: true });
  const durable = "PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA wal_autocheckpoint = 0";
  database = new sqlite.DatabaseSync(path);
  database.exec(durable + "; PRAGMA journal_size_limit = ${LOG_BYTES}");
  const hasTables = all("SELECT 1 FROM sqlite_schema WHERE name = 'rollcall_meta'").length > 0;
  const [schema] = hasTables ? all("SELECT value FROM rollcall_meta WHERE name = 'schema'") : [];
  if (schema?.value > ${SCHEMA_VERSION}) fail("NEWER_SCHEMA", String(schema.value));
  const [{ journal_mode: mode }] = all("PRAGMA journal_mode = WAL");
  if (mode !== "wal") fail("NO_WAL", mode);
  if (!schema) transaction(() => database.exec(${JSON.stringify(SCHEMA)}));
  checkpointer = new sqlite.DatabaseSync(path);
  checkpointer.exec(durable);
  all("SELECT 1 FROM rollcall_meta");
  log = realpathSync(path) + "-wal";
}

function close() {
  statements.clear();
  checkpointer?.close();
  database?.close();
  database = checkpointer = log = undefined;
}

function attempt({ mode, steps }) {
  if (!log) open();
  const run = () => steps.map(([sql, runs]) => runs.map((values) => all(sql, values)));
  if (mode === "read") return run();
  const { size } = statSync(log, { throwIfNoEntry: false }) ?? fail("DELETED", log);
  if (size > ${LOG_BYTES}) transaction(() => checkpointer.exec("PRAGMA wal_checkpoint(PASSIVE)"));
  return transaction(run);
}

function respond(request) {
  let problem = { code: "LATE", message: "" };
  for (let tries = 1; Atomics.load(closing, 0) === 0 && process.hrtime.bigint() < request.until; tries++) {
    try {
      return { rows: attempt(request) };
    } catch ({ code, errcode, message }) {
      problem = { code, errcode, message };
      const isLocked = [BUSY, PROTOCOL].includes(errcode & 255);
      // The next request opens the file again, which may have been repaired.
      if (!isLocked || !log) close();
      if (!isLocked) break;
      Atomics.wait(closing, 0, 0, Math.random() * (tries < 200 ? 1 : 10));
    }
  }
  return { problem };
}

function hasSecondCopy() {
  try {
    const shared = statSync(log.replace(/wal$/, "shm"), { bigint: true });
    const isShared = (descriptor) => {
      try {
        const { dev, ino } = fstatSync(Number(descriptor), { bigint: true });
        return dev === shared.dev && ino === shared.ino;
      } catch {
        return false; // It was closed meanwhile.
      }
    };
    return readdirSync("/dev/fd").filter(isShared).length > 1;
  } catch {
    return false; // Windows lists no descriptors, and its locks hold between copies.
  }
}

function searchSecondCopy() {
  if (!log || performance.now() < searchAt) return;
  searchAt = performance.now() + searchMs;
  searchMs = Math.min(2 * searchMs, ${SEARCH_MS.most});
  if (!hasSecondCopy()) return;
  searchAt = Infinity;
  parentPort.postMessage("${SECOND_COPY}");
}

parentPort.on("message", (request) => {
  if (request) {
    const response = respond(request);
    searchSecondCopy();
    return parentPort.postMessage(response);
  }
  close();
  parentPort.close();
});
`;
