import { randomUUID } from "node:crypto";
import type { ValuesDefinition } from "@rollcall/core/lease";
import { waitForStandbys } from "./server/durability.js";
import type { Table } from "./server/table.js";
import type { Run } from "./statements.js";

/** Keeps each value in a row of the table of leases: `owner` is the value, and `acquisition` its version. */
export function valuesOn(run: Run, { sql: table }: Table): ValuesDefinition {
  const select = `SELECT owner, acquisition::text FROM ${table} WHERE service = $1 AND key = $2; ${waitForStandbys(table)}`;
  const insert = `INSERT INTO ${table} (service, key, owner, acquisition, token, ttl_ms, renewed_at)
    VALUES ($1, $2, $3, $4::uuid, 0, 0, clock_timestamp()) ON CONFLICT (service, key) DO NOTHING RETURNING token`;
  const update = `UPDATE ${table} SET owner = $3, acquisition = $4::uuid, renewed_at = clock_timestamp()
    WHERE service = $1 AND key = $2 AND acquisition::text = $5 RETURNING token`;
  return {
    async read(key, { signal }) {
      const [row] = await run(signal, select, key);
      return row && { value: String(row.owner), version: String(row.acquisition) };
    },
    async replace(key, value, { signal, version }) {
      const next = randomUUID();
      const rows = await run(signal, version === undefined ? insert : update, key, value, next, version);
      return rows.length > 0 ? next : undefined;
    },
  };
}
