import type { ServiceInstance } from "@rollcall/core";
import { createTableSql } from "@rollcall/postgres";
import pg from "pg";

/** Other instances, which are registered without the adapter, in the documented format. */
export class PostgresPeers implements AsyncDisposable {
  readonly #pool: pg.Pool;

  private constructor(url: string) {
    this.#pool = new pg.Pool({ connectionString: url, allowExitOnIdle: true });
    this.#pool.on("error", () => {});
  }

  static async open(url: string): Promise<PostgresPeers> {
    const peers = new PostgresPeers(url);
    await peers.run(createTableSql());
    return peers;
  }

  /** @returns the rows */
  async run(text: string, values?: unknown[]): Promise<Record<string, unknown>[]> {
    return (await this.#pool.query(text, values)).rows;
  }

  async put(service: string, instances: readonly ServiceInstance[]): Promise<void> {
    await this.#change(
      `INSERT INTO rollcall SELECT $1, host, port, id, metadata, now() + interval '1 day'
       FROM json_populate_recordset(null::rollcall, $2) ON CONFLICT (service, host, port)
       DO UPDATE SET id = excluded.id, metadata = excluded.metadata, expires_at = excluded.expires_at`,
      [service, JSON.stringify(instances)],
    );
  }

  async remove(service: string, instances: readonly ServiceInstance[]): Promise<void> {
    await this.#change(
      `DELETE FROM rollcall USING json_populate_recordset(null::rollcall, $2) AS gone
       WHERE rollcall.service = $1 AND rollcall.host = gone.host AND rollcall.port = gone.port`,
      [service, JSON.stringify(instances)],
    );
  }

  /** The ids of all instances, in any order. */
  async ids(service: string): Promise<string[]> {
    const rows = await this.run("SELECT id FROM rollcall WHERE service = $1 AND expires_at > now()", [service]);
    return rows.map(({ id }) => String(id));
  }

  async #change(text: string, values: [service: string, ...unknown[]]): Promise<void> {
    await this.run(text, values);
    await this.run("SELECT pg_notify('rollcall', $1)", values.slice(0, 1));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool.end();
  }
}
