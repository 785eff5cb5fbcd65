import { mkdirSync, realpathSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { Request, Step, Values } from "./messages.js";
import { SCHEMA, SCHEMA_VERSION } from "./schema.js";

/** The size of the write-ahead log above which it is copied to the database, in bytes. */
const LOG_BYTES = 4 * 2 ** 20;
const DURABLE = "PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA wal_autocheckpoint = 0";

/**
 * The connections to one database. The first request opens them.
 *
 * It makes checkpoints while it holds the write lock. Before SQLite 3.51.3, which older versions of Node.js lack, a
 * checkpoint that races with a commit can lose data: https://sqlite.org/wal.html#the_wal_reset_bug
 */
export class DatabaseFile {
  /** The path of the write-ahead log. Undefined until the file is completely open. */
  log: string | undefined;
  readonly #path: string;
  readonly #statements = new Map<string, StatementSync>();
  #database: DatabaseSync | undefined;
  #checkpointer: DatabaseSync | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** @throws the error of SQLite, also if the file is locked */
  run({ maxBytes, mode, steps }: Request): Values[][][] {
    this.log ??= this.#open();
    const run = () => (maxBytes === undefined ? this.#inOrder(steps) : this.#inTurns(steps, maxBytes));
    if (mode === "read") return this.#transaction(run, "DEFERRED");
    const { size } = statSync(this.log, { throwIfNoEntry: false }) ?? fail("DELETED", this.log);
    if (size > LOG_BYTES) this.#transaction(() => this.#checkpointer?.exec("PRAGMA wal_checkpoint(PASSIVE)"));
    return this.#transaction(run);
  }

  close(): void {
    this.#statements.clear();
    this.#checkpointer?.close();
    this.#database?.close();
    this.#database = this.#checkpointer = this.log = undefined;
  }

  /** @returns the path of the log */
  #open(): string {
    const path = this.#path;
    const sqlite = process.getBuiltinModule("node:sqlite") ?? fail("NO_SQLITE", process.version);
    mkdirSync(dirname(path), { recursive: true });
    const database = new sqlite.DatabaseSync(path);
    this.#database = database;
    database.exec(`${DURABLE}; PRAGMA journal_size_limit = ${LOG_BYTES}`);
    const hasTables = this.#all("SELECT 1 FROM sqlite_schema WHERE name = 'rollcall_meta'").length > 0;
    const [schema] = hasTables ? this.#all("SELECT value FROM rollcall_meta WHERE name = 'schema'") : [];
    if (Number(schema?.value) > SCHEMA_VERSION) fail("NEWER_SCHEMA", String(schema?.value));
    const mode = this.#all("PRAGMA journal_mode = WAL")[0]?.journal_mode;
    if (mode !== "wal") fail("NO_WAL", String(mode));
    if (schema === undefined) this.#transaction(() => database.exec(SCHEMA));
    this.#checkpointer = new sqlite.DatabaseSync(path);
    this.#checkpointer.exec(DURABLE);
    this.#all("SELECT 1 FROM rollcall_meta");
    return `${realpathSync(path)}-wal`;
  }

  #inOrder(steps: readonly Step[]): Values[][][] {
    return steps.map(([sql, runs]) => runs.map((values) => this.#all(sql, values)));
  }

  #inTurns(steps: readonly Step[], maxBytes: number): Values[][][] {
    const results = steps.map((): Values[][] => []);
    const turns = steps[0]?.[1].length ?? 0;
    let bytes = 0;
    for (let turn = 0; turn < turns; turn++) {
      steps.forEach(([sql, runs], step) => {
        const rows = this.#all(sql, runs[turn]);
        results[step]?.push(rows);
        for (const row of rows) bytes += bytesOf(row);
      });
      if (bytes >= maxBytes) break;
    }
    return results;
  }

  #all(sql: string, values: Values = {}): Values[] {
    const statement = this.#statements.get(sql) ?? (this.#database as DatabaseSync).prepare(sql);
    this.#statements.set(sql, statement);
    return statement.all(values) as Values[];
  }

  #transaction<Result>(run: () => Result, kind: "IMMEDIATE" | "DEFERRED" = "IMMEDIATE"): Result {
    const database = this.#database as DatabaseSync;
    database.exec(`BEGIN ${kind}`);
    try {
      const result = run();
      database.exec("COMMIT");
      return result;
    } catch (error) {
      // Rolls back, unless SQLite already has.
      this.close();
      throw error;
    }
  }
}

function bytesOf(row: Values): number {
  let bytes = 0;
  for (const value of Object.values(row)) if (typeof value === "string") bytes += Buffer.byteLength(value);
  return bytes;
}

function fail(code: string, message: string): never {
  throw Object.assign(new Error(message), { code });
}
