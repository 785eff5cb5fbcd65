/** Dumps and loads the tables of Rollcall, without the help of its adapters. */
import { isUtf8 } from "node:buffer";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { BSON, type Document, type IndexDescription } from "mongodb";
import pg from "pg";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { temporaryFolder } from "../../../harness/cleanup.ts";
import { findMariaDb } from "../../../harness/servers/install/mysql.ts";
import { findMongodb, MongodbServer } from "../../../harness/servers/mongodb.ts";
import { MysqlServer } from "../../../harness/servers/mysql.ts";
import { findPostgres, PostgresServer } from "../../../harness/servers/postgres.ts";
import { run } from "../../../harness/servers/run.ts";
import { fromLines, toLines } from "./fixtures.ts";
import type { ServerKind } from "./server-kind.ts";

const statements = (all: readonly string[]) => all.map((statement) => `${statement};\n`).join("");

const SQLITE: ServerKind = {
  adapter: "sqlite",
  dumpFile: "dump.sql",
  find: async () => async (onEnd) => async () => {
    const path = join(temporaryFolder("stored", onEnd), "orders.db");
    return {
      options: { path },
      async dump() {
        using file = opened(path);
        const all = (sql: string) => file.database.prepare(sql).all();
        const rowsOf = (table: string) => {
          const columns = all(`PRAGMA table_info(${table})`).map(({ name }) => `quote("${name}")`);
          const rows = all(`SELECT ${columns.join(" || ', ' || ")} AS row FROM ${table}`);
          return rows.map(({ row }) => `INSERT INTO ${table} VALUES (${row})`);
        };
        const schema = all("SELECT type, name, sql FROM sqlite_schema WHERE sql IS NOT NULL");
        return statements(
          schema.flatMap(({ name, sql, type }) => [`${sql}`, ...(type === "table" ? rowsOf(`${name}`) : [])]),
        );
      },
      async load(dump) {
        using file = opened(path);
        file.database.exec(`PRAGMA journal_mode = WAL; BEGIN; ${dump} COMMIT`);
      },
      async moveExpiry(service) {
        using file = opened(path);
        const moveEnds = (table: string, ends: string) =>
          file.database.prepare(`UPDATE ${table} SET ends = ${ends} WHERE service = ?`).run(service);
        moveEnds("rollcall_instances", "(unixepoch() + 600) * 1000");
        moveEnds("rollcall_leases", "min(ends, unixepoch() * 1000)");
      },
    };
  },
};

function opened(path: string) {
  const database = new DatabaseSync(path);
  database.exec("PRAGMA busy_timeout = 10000");
  return { database, [Symbol.dispose]: () => database.close() };
}

export async function queryPostgres(url: string, sql: string, values?: unknown[]): Promise<unknown[]> {
  const client = new pg.Client(url);
  await client.connect();
  return (await client.query(sql, values).finally(() => client.end())).rows;
}

export const POSTGRES: ServerKind = {
  adapter: "postgres",
  dumpFile: "dump.sql",
  async find() {
    const program = await findServer("postgres", findPostgres);
    if (program === undefined) return undefined;
    return async (onEnd) => {
      const server = await PostgresServer.start(program);
      onEnd(() => server[Symbol.asyncDispose]());
      return async (name) => {
        await queryPostgres(server.url(), `CREATE DATABASE ${name}`);
        const url = new URL(`/${name}`, server.url()).href;
        return {
          options: { url },
          async dump() {
            const dump = await run(["pg_dump", "--inserts", "--no-owner", url]);
            // Leaves out comments, the settings of the session, and the commands that only psql knows.
            return dump.replace(/^(--.*|SET .*|SELECT pg_catalog.*|\\.*|)\n/gm, "");
          },
          load: (dump) => queryPostgres(url, dump),
          moveExpiry: (service) =>
            queryPostgres(url, "UPDATE rollcall SET expires_at = now() + '10 min' WHERE service = $1", [service]),
        };
      };
    };
  },
};

function mysqlLiteral(value: unknown): string {
  if (!Buffer.isBuffer(value)) return "NULL";
  const text = value.toString();
  return isUtf8(value) && !/\p{Cc}/u.test(text) ? `'${text.replace(/['\\]/g, "$&$&")}'` : `0x${value.toString("hex")}`;
}

const MYSQL: ServerKind = {
  adapter: "mysql",
  dumpFile: "dump.sql",
  async find() {
    const program = await findServer("mariadb", findMariaDb);
    if (program === undefined) return undefined;
    return async (onEnd) => {
      const server = await MysqlServer.start(program);
      onEnd(() => server[Symbol.asyncDispose]());
      const dumpTable = async (database: string, table: string) => {
        const [created] = await server.run(`SHOW CREATE TABLE ${database}.${table}`);
        const columns = await server.run(`SHOW COLUMNS FROM ${database}.${table}`);
        const asBytes = columns.map(({ Field }) => `CAST(\`${Field}\` AS BINARY)`);
        const rows = await server.run(`SELECT ${asBytes} FROM ${database}.${table}`);
        const values = rows.map((row) => Object.values(row).map(mysqlLiteral).join(", "));
        return [`${created?.["Create Table"]}`, ...values.map((row) => `INSERT INTO ${table} VALUES (${row})`)];
      };
      return async (name) => {
        await server.run(`CREATE DATABASE ${name}`);
        return {
          options: { url: new URL(`/${name}`, server.url()).href },
          async dump() {
            const tables = (await server.run(`SHOW TABLES FROM ${name}`)).flatMap(Object.values);
            return statements((await Promise.all(tables.map((table) => dumpTable(name, table)))).flat());
          },
          load: (dump) => server.run(`USE ${name}; SET NAMES utf8mb4; SET autocommit = 0; ${dump} COMMIT`),
          moveExpiry: (service) =>
            server.run(
              `UPDATE ${name}.rollcall_instances SET expires_at = UTC_TIMESTAMP() + INTERVAL 10 MINUTE WHERE service = ?`,
              [service],
            ),
        };
      };
    };
  },
};

/** A line of a dump of MongoDB: a collection, or one of its documents. */
interface MongodbLine {
  readonly collection: string;
  readonly options?: Document;
  readonly indexes?: IndexDescription[];
  readonly document?: Document;
}

const MONGODB: ServerKind = {
  adapter: "mongodb",
  dumpFile: "dump.jsonl",
  async find() {
    const program = await findServer("mongodb", findMongodb);
    if (program === undefined) return undefined;
    return async (onEnd) => {
      const server = await MongodbServer.start(program);
      onEnd(() => server[Symbol.asyncDispose]());
      // Otherwise the server could delete an expired instance before `moveExpiry`.
      await server.admin({ setParameter: 1, ttlMonitorEnabled: false });
      return async (name) => {
        const database = server.client.db(name);
        return {
          options: { url: `mongodb://${server.address}/${name}` },
          async dump() {
            const lines: MongodbLine[] = [];
            for (const { name: collection, options } of await database
              .listCollections({}, { nameOnly: false })
              .toArray()) {
              const indexes = await database.collection(collection).listIndexes().toArray();
              lines.push({ collection, options: options ?? {}, indexes });
              for await (const document of database.collection(collection).find({}, { promoteValues: false })) {
                lines.push({ collection, document: BSON.EJSON.serialize(document, { relaxed: false }) });
              }
            }
            return toLines(lines);
          },
          async load(dump) {
            for (const { collection, document, indexes = [], options } of fromLines<MongodbLine>(dump)) {
              if (document)
                await database.collection(collection).insertOne(BSON.EJSON.deserialize(document, { relaxed: false }));
              else await (await database.createCollection(collection, options)).createIndexes(indexes);
            }
          },
          moveExpiry: (service) =>
            database
              .collection("rollcall_instances")
              .updateMany({ "_id.service": service }, [{ $set: { expiresAt: { $add: ["$$NOW", 600_000] } } }]),
        };
      };
    };
  },
};

export const DATABASES: readonly ServerKind[] = [SQLITE, POSTGRES, MYSQL, MONGODB];
