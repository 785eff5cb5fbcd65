import type { DatabaseKind } from "../shop.ts";
import type { Database } from "./database.ts";
import { startMongodb } from "./mongodb.ts";
import { startMysql } from "./mysql.ts";
import { startPostgres } from "./postgres.ts";

export function startDatabase(kind: DatabaseKind): Promise<Database> {
  return { postgres: startPostgres, mysql: startMysql, mongodb: startMongodb }[kind]();
}
