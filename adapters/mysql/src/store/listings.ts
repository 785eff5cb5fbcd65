import type { DueAlarm, DueQuery } from "@rollcall/core/store";
import { coded } from "../server/coded.js";
import { IS_PRIMARY, type Session } from "../server/session.js";

const SHARDS = 1_024;
/** Finds nothing. */
const FILLER: DueQuery = { collection: "", shards: [], until: 0, limit: 1 };

interface AlarmsTable {
  readonly alarms: string;
  readonly hasIndex: boolean;
  readonly acceptsReplica: boolean;
}

/**
 * Lists the alarms of all queries with one statement, because moved alarms wait for each round trip. The statement
 * itself checks for a replica, which adds a row without a key.
 */
export async function listAlarms(
  session: Session,
  { acceptsReplica, alarms, hasIndex }: AlarmsTable,
  queries: readonly DueQuery[],
): Promise<DueAlarm[][]> {
  // Fill the statement up to a power of two, because each further text has to be prepared on each connection.
  const limit = limitOf(Math.max(1, ...queries.map((query) => query.limit)));
  const all = Array.from({ length: limitOf(queries.length) }, (_, place) => queries[place] ?? FILLER);
  const parts = all.map(
    ({ after }, place) => `(SELECT \`key\`, at, ${place} FROM ${alarms} ${hasIndex ? "FORCE INDEX (due)" : ""}
      WHERE collection = ? AND at <= ? ${after ? "AND (at > ? OR at = ? AND `key` > ?)" : ""}
      AND ASCII(SUBSTRING(?, shard + 1, 1)) = 1 ORDER BY collection, at, \`key\` LIMIT ${limit})`,
  );
  const values = all.flatMap(({ after, collection, shards, until }) => {
    const isWanted = Buffer.alloc(SHARDS);
    for (const shard of shards) isWanted[shard] = 1;
    return [collection, integer(until), ...(after ? [after.at, after.at, after.key] : []), isWanted];
  });
  const onReplica = `SELECT NULL, NULL, NULL FROM DUAL WHERE NOT (${acceptsReplica ? "TRUE" : IS_PRIMARY})`;
  const rows = await session.rows([...parts, onReplica].join(" UNION ALL "), values);
  const found = rows.map(([key, at, place]) => {
    if (!Buffer.isBuffer(key)) throw coded("READ_ONLY", "The server is read-only");
    return { key, at: Number(at), place: Number(place) };
  });
  // A union does not promise to keep the order of its parts.
  found.sort((one, other) => one.at - other.at || one.key.compare(other.key));
  const pages = Map.groupBy(found, ({ place }) => place);
  return queries.map((query, place) =>
    (pages.get(place) ?? []).slice(0, query.limit).map(({ at, key }) => ({ key: String(key), at })),
  );
}

/** MySQL refuses the driver's numbers as a parameter of `LIMIT`. Powers of two keep the prepared statements few. */
export function limitOf(limit: number): number {
  return integer(2 ** Math.ceil(Math.log2(Math.max(limit, 1))));
}

function integer(number: number): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Math.floor(number), Number.MAX_SAFE_INTEGER));
}
