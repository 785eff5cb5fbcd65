import { DistributedActor } from "@rollcall/cluster/actors";
import type { Pool } from "pg";

// The statements of the page on fencing.
const LOAD = `
  INSERT INTO lists (id, fence) VALUES ($1, $2)
  ON CONFLICT (id) DO UPDATE SET fence = $2, loads = lists.loads + 1 WHERE lists.fence <= $2
  RETURNING entries, loads`;
const SAVE = "UPDATE lists SET entries = $3 WHERE id = $1 AND loads = $2";

/** A list in a table of the application. It has no method that reads, because a fence protects only writes. */
export class FencedList extends DistributedActor.with("append") {
  readonly #key: string;
  readonly #pool: Pool;
  #entries: readonly string[] = [];
  #loads = "";

  constructor(key: string, pool: Pool) {
    super();
    this.#key = key;
    this.#pool = pool;
  }

  async onActivate(): Promise<void> {
    const { rows } = await this.#pool.query<{ entries: string[]; loads: string }>(LOAD, [
      this.#key,
      this.context.fence,
    ]);
    if (rows[0] === undefined) throw new Error(`${this.#key} has a newer owner`);
    this.#entries = rows[0].entries;
    this.#loads = rows[0].loads;
  }

  /** @returns the index of the entry */
  async append(id: string): Promise<number> {
    const entries = [...this.#entries, id];
    try {
      const { rowCount } = await this.#pool.query(SAVE, [this.#key, this.#loads, entries]);
      if (rowCount === 0) throw new Error(`${this.#key} has a newer instance`);
    } catch (error) {
      void this.context.stop();
      throw error;
    }
    this.#entries = entries;
    return entries.length - 1;
  }
}
