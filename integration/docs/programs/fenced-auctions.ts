/**
 * A node that hosts the auctions of the page on fencing. It stops its own process right before it writes a bid of
 * 1,000, as a long garbage collection would. Arguments: the module of the page, the database's URL, a contact.
 */
import { pathToFileURL } from "node:url";
import { ClusterSystem } from "@rollcall/cluster";
import { postgresLease } from "@rollcall/postgres";
import pg from "pg";

const [page = "", url = "", contact = ""] = process.argv.slice(2);
const { hostAuctions } = await import(pathToFileURL(page).href);
const pool = new pg.Pool({ connectionString: url });

async function query(sql: string, values: unknown[]): Promise<pg.QueryResult> {
  if (sql.includes("RETURNING")) console.log("loading");
  if (!values.includes(1_000)) return pool.query(sql, values);
  console.log("pausing");
  process.kill(process.pid, "SIGSTOP");
  const result = await pool.query(sql, values);
  console.log(`late write: ${result.rowCount} rows`);
  return result;
}

const system = await ClusterSystem.start("auctions", (settings) => {
  settings.node.port = 0;
  settings.lease = postgresLease({ service: "auctions", url });
});
hostAuctions(system, { query });
await system.cluster.join(contact);
await system.cluster.joined();
console.log(`up ${system.cluster.self.address}`);
