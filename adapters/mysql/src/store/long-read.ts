import { abortable, RequestTimeout } from "@rollcall/core/adapter";
import { toMysqlError } from "../server/failures.js";
import type { Pool } from "../server/pool.js";
import { limitsOf, type Requester } from "../server/requests.js";
import { Session } from "../server/session.js";
import type { Connection } from "../server/sources.js";

/**
 * One transaction whose statements all read the same moment, for `Store.snapshot`. Unlike other requests, none of its
 * requests is repeated, because another connection would see another moment.
 */
export class LongRead {
  readonly #pool: Pool;
  readonly #part: Requester;
  #connection: Connection | undefined;
  #session: Session | undefined;

  constructor(pool: Pool, part: Requester) {
    this.#pool = pool;
    this.#part = part;
  }

  /** Takes a connection, and fixes the moment. */
  begin(parent: AbortSignal): Promise<void> {
    return this.#limited(parent, async (signal) => {
      const pool = this.#pool;
      this.#connection = await pool.take(signal, false);
      const session = new Session(this.#connection, pool.source.isBorrowed);
      this.#session = session;
      const setUp = async () => {
        await session.begin(pool.place);
        await session.beginSnapshot();
        // The first read fixes the moment, also for the table of alarms.
        await session.rows(`SELECT 1 FROM ${this.#part.tables.names[1]} LIMIT 1`);
      };
      await abortable(setUp(), signal);
    });
  }

  run<Result>(parent: AbortSignal, work: (session: Session) => Promise<Result>): Promise<Result> {
    return this.#limited(parent, (signal) => abortable(work(this.#session as Session), signal));
  }

  /** Closes the connection, which ends the transaction in any state. @param silentSince as for {@link Pool.discard} */
  end(silentSince?: number): void {
    if (this.#connection) this.#pool.discard(this.#connection, silentSince);
    this.#connection = undefined;
  }

  /**
   * Gives `act` the timeout of a request. A failure ends the transaction. `act` has to obey the signal itself, because the
   * driver takes none, and does not fail the statements of a connection that the adapter closes.
   */
  async #limited<Result>(parent: AbortSignal, act: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    using timeout = new RequestTimeout(limitsOf(this.#part, parent));
    const { signal } = timeout;
    const startedAt = performance.now();
    try {
      return await act(signal);
    } catch (error) {
      this.end(signal.aborted ? startedAt : undefined);
      throw parent.aborted ? parent.reason : toMysqlError(error, this.#part, this.#pool.source.address);
    }
  }
}
