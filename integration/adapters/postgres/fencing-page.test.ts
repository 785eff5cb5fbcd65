import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { ClusterSystem, noDowning } from "@rollcall/cluster";
import { postgresLease } from "@rollcall/postgres";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { exampleModule } from "../../docs/support/example-module.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { type Postgres, PostgresServer } from "../../harness/servers/postgres.ts";
import { postgres } from "./programs.ts";

interface Auctions {
  get(key: string): { bid(amount: number): Promise<boolean>; top(): Promise<number> };
  ownerOf(key: string): string | undefined;
}
type Query = (sql: string, values: unknown[]) => Promise<pg.QueryResult>;

const PROGRAM = fileURLToPath(new URL("../../docs/programs/fenced-auctions.ts", import.meta.url));
const page = exampleModule("production/membership", "class Auction");
const { hostAuctions } = (await import(page)) as {
  readonly hostAuctions: (system: ClusterSystem, pool: { query: Query }) => Auctions;
};

describe.skipIf(postgres === undefined)("the code of the page on fencing, with PostgreSQL", () => {
  let server: PostgresServer;
  let pool: pg.Pool;

  beforeAll(async () => {
    server = await PostgresServer.start(postgres as Postgres);
    pool = new pg.Pool({ connectionString: server.url() });
    const [, table = ""] =
      /```sql\n(.*?)```/s.exec(readFileSync(`${REPOSITORY}/docs/production/membership.md`, "utf8")) ?? [];
    await pool.query(table);
  });
  afterAll(async () => {
    await pool.end();
    await server[Symbol.asyncDispose]();
  });

  async function start(query: Query) {
    const system = await ClusterSystem.start("auctions", (settings) => {
      settings.node.port = 0;
      settings.leadership.minimumMembers = 1;
      settings.downing = noDowning();
      settings.actors.callTimeoutMs = 60_000;
      settings.lease = postgresLease({ service: "auctions", url: server.url() });
    });
    onTestFinished(() => system.shutdown());
    await system.cluster.joined();
    return { cluster: system.cluster, auctions: hostAuctions(system, { query }) };
  }

  const stored = async (id: string) => (await pool.query("SELECT top FROM auctions WHERE id = $1", [id])).rows[0]?.top;

  it("refuses the write of a paused owner that continues after the next owner has loaded the row", async () => {
    const { auctions, cluster } = await start((sql, values) => pool.query(sql, values));
    const owner = startProgram(PROGRAM, { args: [page, server.url(), cluster.self.address] });
    const address = (await owner.line((line) => line.startsWith("up "))).slice("up ".length);
    const keys = Array.from({ length: 100 }, (_, at) => `競売 ${at}`);
    const keyThere = () => keys.find((key) => auctions.ownerOf(key)?.includes(`@${address}#`));
    await expect.poll(keyThere).toBeDefined();
    const key = keyThere() as string;
    const auction = auctions.get(key);
    // Until the key has moved, this node answers.
    await expect.poll(() => auction.top().then(() => owner.lines)).toContain("loading");
    expect(await auction.bid(10)).toBe(true);

    const late = auction.bid(1_000).catch((error) => error.code);
    await owner.line((line) => line === "pausing");
    await cluster.down(address);
    expect(await late).toBe("NODE_DOWN");
    await expect.poll(() => auction.top()).toBe(10);
    owner.signal("SIGCONT");

    expect(await owner.line((line) => line.startsWith("late write"))).toBe("late write: 0 rows");
    expect(await auction.bid(20)).toBe(true);
    expect(await stored(key)).toBe(20);
  });

  it("refuses a write that timed out and arrives after the same node has confirmed a later one", async () => {
    let arrive: (() => Promise<pg.QueryResult>) | undefined;
    const { auctions } = await start((sql, values) => {
      if (!values.includes(20)) return pool.query(sql, values);
      arrive = () => pool.query(sql, values);
      return Promise.reject(new Error("Query read timeout"));
    });
    const auction = auctions.get("slow");
    await expect.poll(() => auction.top()).toBe(0);
    await expect(auction.bid(20)).rejects.toThrow("Query read timeout");
    expect(await auction.bid(30)).toBe(true);
    await arrive?.();
    expect([arrive, await stored("slow")]).toEqual([expect.any(Function), 30]);
  });
});
