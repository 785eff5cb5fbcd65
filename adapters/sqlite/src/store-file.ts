import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { describeThrown } from "@rollcall/core/adapter";

/** `sqliteStore` would create a missing file, and add its tables to any other database. @throws Error in these cases */
export async function requireStoreFile(path: string): Promise<void> {
  const file = resolve(path);
  const advice = "Check the path. Only rollcall store import --create creates a store.";
  if (!existsSync(file)) throw new Error(`${file} does not exist. ${advice}`);
  if (!hasTables(file)) throw new Error(`${file} has no tables of a store. ${advice}`);
}

function hasTables(file: string): boolean {
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
  try {
    using database = new DatabaseSync(file, { readOnly: true, timeout: 10_000 });
    return database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'rollcall_states'").all().length > 0;
  } catch (error) {
    throw new Error(`${file} cannot be read as a SQLite file: ${describeThrown(error)}. Check the path.`);
  }
}
