import { createHash, randomUUID } from "node:crypto";
import { DiscoveryError } from "@rollcall/core";
import type { ValuesDefinition } from "@rollcall/core/lease";
import { coded } from "./server/coded.js";
import type { Run } from "./server/requests.js";
import { IS_PRIMARY, type Session } from "./server/session.js";
import { MICROSECONDS } from "./server/tables.js";

/** What the column `owner` holds. */
const PART_BYTES = 1_020;
const LAST_PART = 999;
const NOW = `${MICROSECONDS} DIV 1000`;

/**
 * Keeps values in the table of leases, whose columns are short. The row of the key has the version in `acquisition`, and
 * the number of parts in `token`. Each part is the `owner` of a further row with that version. Parts of earlier versions
 * stay until they are overwritten, because the user need not have the right to delete.
 */
export function valuesOn(
  run: Run,
  { name, service, table }: Record<"name" | "service" | "table", string>,
): ValuesDefinition {
  // One statement sees one state of all rows.
  const select = `SELECT ${IS_PRIMARY}, head.acquisition, head.token, part.owner FROM (SELECT 1) AS one
    LEFT JOIN ${table} AS head ON head.service = ? AND head.\`key\` = ?
    LEFT JOIN ${table} AS part ON part.service = ? AND part.\`key\` BETWEEN ? AND ? AND part.acquisition = head.acquisition
    ORDER BY part.\`key\``;
  const head = `acquisition = ?, token = ?, renewed_ms = ${NOW}`;
  const insert = `INSERT INTO ${table} SET ${head}, service = ?, \`key\` = ?, beat = 0, ttl_ms = 0`;
  const update = `UPDATE ${table} SET ${head} WHERE service = ? AND \`key\` = ? AND acquisition = ?`;
  const writeParts = (session: Session, key: string, version: string, parts: readonly string[]) =>
    session.change(
      `INSERT INTO ${table} (service, \`key\`, owner, acquisition, beat, token, ttl_ms, renewed_ms)
        VALUES ${parts.map(() => `(?, ?, ?, ?, 0, 0, 0, ${NOW})`)}
        ON DUPLICATE KEY UPDATE owner = VALUES(owner), acquisition = VALUES(acquisition), renewed_ms = ${NOW}`,
      parts.flatMap((part, index) => [service, partKey(key, index), part, version]),
    );

  return {
    read: (key, { signal }) =>
      run(signal, async (session) => {
        const rows = await session.rows(select, [service, key, service, partKey(key, 0), partKey(key, LAST_PART)]);
        const [[isPrimary, version, count] = []] = rows;
        if (Number(isPrimary) !== 1) throw coded("READ_ONLY", "The server is read-only");
        if (!version) return undefined;
        const parts = rows.map((row) => row[3]).filter((part) => part !== null);
        if (parts.length === Number(count)) return { value: parts.join(""), version: String(version) };
        const message = `${name}: ${table} lacks parts of the value ${key}. Restore them, or delete the row of that key.`;
        throw new DiscoveryError("INVALID_RESPONSE", message, { adapter: name });
      }),
    async replace(key, value, { signal, version }) {
      const next = randomUUID();
      const parts = partsOf(value);
      const row = [next, parts.length, service, key];
      const write = async (session: Session) => {
        await session.requirePrimary();
        return await session.transaction(async () => {
          const count = await (version === undefined
            ? session.change(insert, row).catch(unlessDuplicate)
            : session.change(update, [...row, version]));
          if (count > 0) await writeParts(session, key, next, parts);
          return count > 0;
        });
      };
      // After a lost response, a conflict may be one with the first attempt.
      return (await run(signal, write, (isWritten) => isWritten)) ? next : undefined;
    },
  };
}

function unlessDuplicate(error: { readonly code?: string }): number {
  if (error.code !== "ER_DUP_ENTRY") throw error;
  return 0;
}

function partKey(key: string, index: number): string {
  return `$part/${createHash("sha256").update(key).digest("hex")}/${String(index).padStart(3, "0")}`;
}

/** Splits between characters. Empty parts fill up to a power of two, because each number needs a prepared statement. */
function partsOf(value: string): string[] {
  const encoder = new TextEncoder();
  const column = new Uint8Array(PART_BYTES);
  const parts: string[] = [];
  for (let rest = value; rest !== "" || !Number.isInteger(Math.log2(parts.length));) {
    const { read } = encoder.encodeInto(rest, column);
    parts.push(rest.slice(0, read));
    rest = rest.slice(read);
  }
  return parts;
}
