import type { ClaimRequest, RecordId, RecordWrite, StoredAlarm, StoredRecord, WriteResult } from "@rollcall/core/store";
import { takesNoWrites } from "../server/failures.js";
import { coded, IS_PRIMARY, type Session } from "../server/session.js";
import { MICROSECONDS, type Tables } from "../server/tables.js";
import { BY_ID, batches, conditions, type Entry, entriesOf, labelOf, sorted } from "./batches.js";
import { createRows, findUnclaimed, neededVersion } from "./missing-records.js";

/** What a packet contains besides a state, at most. */
const OVERHEAD_BYTES = 4_096;
/** With so many alarms in one statement, a load first asks for the sizes of its records. */
const MANY_ALARMS = 2_048;
const LARGEST_BIGINT = 2n ** 63n - 1n;
/** The kinds of rows in the result of a load. */
const [STATE, ALARM, REPLICA] = [0, 1, 2];

/** Reads and writes records. The lock on the row of a record also protects its alarms. */
export class Records {
  readonly #alarms: string;
  readonly #states: string;
  readonly #acceptsReplica: boolean;

  constructor({ names }: Tables, acceptsReplica: boolean) {
    this.#acceptsReplica = acceptsReplica;
    [this.#alarms, this.#states] = names as [string, string];
  }

  async claim(session: Session, ids: readonly RecordId[], request: ClaimRequest): Promise<StoredRecord[]> {
    const entries = entriesOf(ids);
    const found = await findUnclaimed(session, this.#states, entries, request);
    const rest = entries.filter((entry) => !found.has(entry));
    const claimed = found.size > 0 && rest.length === 0 ? [] : await this.#claimAll(session, rest, request.maxBytes);
    for (const [at, record] of claimed.entries()) found.set(rest[at] as Entry, record);
    const end = entries.findIndex((entry) => !found.has(entry));
    return entries.slice(0, end < 0 ? undefined : end).map((entry) => found.get(entry) as StoredRecord);
  }

  #claimAll(session: Session, entries: readonly Entry[], maxBytes: number | undefined): Promise<StoredRecord[]> {
    const rows = sorted(entries).map(({ id }) => id);
    return session.transaction(async () => {
      // A claim needs the primary. The load below checks that only if the store accepts no replica.
      if (this.#acceptsReplica) await session.requirePrimary();
      // Versions follow the clock, so that they also grow after a row was removed. A statement reads the clock when it
      // starts, and a row can be removed while it waits. So the first one only locks.
      const version = `IF(?, GREATEST(version + 1, ${MICROSECONDS}), version)`;
      for (const raises of [0, 1]) {
        for (const { sql, values } of batches(rows, "(?, ?, 0)", ",")) {
          const insert = `INSERT INTO ${this.#states} (collection, \`key\`, version) VALUES ${sql}`;
          await session.change(`${insert} ON DUPLICATE KEY UPDATE version = ${version}`, [...values, raises]);
        }
      }
      return (await this.#load(session, entries, maxBytes)) as StoredRecord[];
    });
  }

  async read(session: Session, ids: readonly RecordId[], maxBytes?: number): Promise<(StoredRecord | null)[]> {
    return await this.#load(session, entriesOf(ids), maxBytes);
  }

  async commit(session: Session, writes: readonly RecordWrite[]): Promise<WriteResult[]> {
    const limit = session.maxPacketBytes;
    // The server would close the connection, which blames no record.
    if (writes.some(({ state }) => state && Buffer.byteLength(state) + OVERHEAD_BYTES > limit)) {
      throw coded("ER_NET_PACKET_TOO_LARGE", `A state does not fit into a packet of ${limit} bytes`);
    }
    const [first] = writes;
    const isPlain = writes.every(({ alarms, collection, guard, isLast, state }) => {
      return state !== undefined && alarms.length === 0 && !isLast && !guard && collection === first?.collection;
    });
    if (isPlain && first !== undefined && writes.length === 1) return [await this.#commitLone(session, first)];

    const entries = entriesOf(writes);
    const results = isPlain ? await this.#commitAtOnce(session, entries) : undefined;
    if (results !== undefined) return results;
    const ordered = sorted(entries);
    return await session.transaction(async () => {
      await createRows(session, this.#states, ordered);
      const versions = new Map<string, number>();
      for (const { sql, values } of conditions(ordered)) {
        const select = `SELECT collection, \`key\`, version FROM ${this.#states} ${BY_ID}`;
        const rows = await session.rows(`${select} WHERE (${sql}) AND ${IS_PRIMARY} FOR UPDATE`, values);
        for (const row of rows) versions.set(labelOf(row), Number(row[2]));
      }
      if (versions.size < writes.length) await session.requirePrimary();
      const isCurrent = ({ given, label }: Entry<RecordWrite>) => versions.get(label) === neededVersion(given);
      const current = ordered.filter(isCurrent);
      await this.#writeStates(session, current);
      await this.#writeAlarms(session, current);
      for (const { sql, values } of conditions(current.filter(({ given }) => given.isLast))) {
        // A row that is ahead of the clock stays, or its version would return.
        await this.#delete(session, this.#states, `(${sql}) AND version < ${MICROSECONDS}`, values);
      }
      return entries.map((entry) => (isCurrent(entry) ? "ok" : "fenced"));
    });
  }

  /** The records of which another transaction has locked a row. @throws Error if a whole table is locked */
  async findLocked(session: Session, ids: readonly RecordId[]): Promise<RecordId[]> {
    const entries = entriesOf(ids);
    const counts = new Map<string, number>();
    for (const table of [this.#states, this.#alarms]) await this.#requireUnlocked(session, table);
    for (const table of [this.#states, this.#alarms]) {
      for (const { sql, values } of conditions(entries)) {
        const select = `SELECT collection, \`key\` FROM ${table} ${BY_ID} WHERE ${sql}`;
        const count = (label: string, step: number) => counts.set(label, (counts.get(label) ?? 0) + step);
        for (const row of await session.rows(select, values)) count(labelOf(row), 1);
        for (const row of await session.rows(`${select} FOR UPDATE SKIP LOCKED`, values)) count(labelOf(row), -1);
      }
    }
    const locked = entries.filter(({ label }) => (counts.get(label) ?? 0) > 0);
    return locked.map(({ given: { collection, key } }) => ({ collection, key }));
  }

  /**
   * A lock on a table or on the server gives the same error as one on a row, but also stops a write of no rows. The
   * comments set the shortest wait of MariaDB and of MySQL: when such a lock ends, all waiting nodes lock rows at once.
   */
  async #requireUnlocked(session: Session, table: string): Promise<void> {
    const update = "/*M! SET STATEMENT lock_wait_timeout = 0 FOR */ UPDATE /*+ SET_VAR(lock_wait_timeout = 1) */";
    await session.rows(`${update} ${table} SET collection = collection WHERE FALSE`).catch((error) => {
      if (Object(error).code !== "ER_LOCK_WAIT_TIMEOUT") throw error;
      throw coded("TABLE_LOCKED", `The table ${table} or the whole server is locked`);
    });
  }

  /** One statement, which holds no lock while it waits for the client. The renewal of a tenure is such a write. */
  async #commitLone(session: Session, { collection, key, state, version }: RecordWrite): Promise<WriteResult> {
    const sql = `UPDATE ${this.#states} SET version = version + 1, state = ?
      WHERE collection = ? AND \`key\` = ? AND version = ? AND ${IS_PRIMARY}`;
    if ((await session.change(sql, [state ?? null, collection, key, version])) > 0) return "ok";
    await session.requirePrimary();
    return "fenced";
  }

  /**
   * One statement for states of one collection. It fails as a whole if a row has another version, by an overflow in an
   * expression. That is an error in each SQL mode, unlike a value that does not fit its column.
   *
   * @returns undefined if it has changed nothing, and a transaction has to decide
   */
  async #commitAtOnce(session: Session, entries: readonly Entry<RecordWrite>[]): Promise<WriteResult[] | undefined> {
    const rows = entries.map(({ given: { state, version }, id }) => [
      id[1],
      version,
      state == null ? null : Buffer.from(state),
    ]);
    const [batch, more] = batches(rows, "?", ",", (row) => row.with(2, null));
    if (batch === undefined || more !== undefined) return undefined;
    const { sql: each } = batch;
    const [keys = [], versions = [], states = []] = [0, 1, 2].map((at) =>
      batch.values.filter((_, place) => place % 3 === at),
    );
    const own = `ELT(FIELD(\`key\`, ${each}), ${each})`;
    const fence = `IF(version = CAST(${own} AS SIGNED), 0, 1) + ${LARGEST_BIGINT} - ${LARGEST_BIGINT}`;
    const sql = `UPDATE ${this.#states} ${BY_ID} SET state = ${own}, version = version + 1 + (${fence})
      WHERE collection = ? AND \`key\` IN (${each}) AND ${IS_PRIMARY}`;
    const values = [...keys, ...states, ...keys, ...versions.map(String), entries[0]?.id[0] ?? null, ...keys];
    const changed = await session.change(sql, values).catch((error) => {
      if (Object(error).code === "ER_DATA_OUT_OF_RANGE") return 0;
      throw error;
    });
    if (changed === 0) return undefined;
    if (changed === entries.length) return entries.map(() => "ok");
    // The other rows were removed.
    const records = await this.#load(session, entries, undefined).catch((error) => {
      // Replace a read-only error, which would wrongly tell the caller that the commit has changed nothing.
      throw takesNoWrites(error) ? new Error("The server has become read-only during a commit") : error;
    });
    const results = entries.map(({ given }, at) => (records[at]?.version === given.version + 1 ? "ok" : "fenced"));
    if (results.filter((result) => result === "ok").length === changed) return results;
    throw new Error("Other nodes have claimed records of a commit, so it is not known which writes were applied");
  }

  /** All rows exist. An `INSERT` is the only statement that gives many rows values of their own. */
  async #writeStates(session: Session, entries: readonly Entry<RecordWrite>[]): Promise<void> {
    for (const keepsState of [false, true]) {
      const rows = entries
        .filter(({ given }) => (given.state === undefined) === keepsState)
        .map(({ given: { state, version }, id }) => [...id, version + 1, state == null ? null : Buffer.from(state)]);
      // A repeated row finds its own version, and so leaves the state alone.
      const state = keepsState ? "" : "state = IF(version = VALUES(version), state, VALUES(state)),";
      for (const { sql, values } of batches(rows, "(?, ?, ?, ?)", ",", (row) => row.with(3, null))) {
        const insert = `INSERT INTO ${this.#states} (collection, \`key\`, version, state) VALUES ${sql}`;
        await session.change(`${insert} ON DUPLICATE KEY UPDATE ${state} version = VALUES(version)`, values);
      }
    }
  }

  async #writeAlarms(session: Session, entries: readonly Entry<RecordWrite>[]): Promise<void> {
    const rows = entries.flatMap(({ given: { alarms, shard }, id }) =>
      alarms.map(({ at, name }) => [...id, Buffer.from(name), at, shard]),
    );
    const set = rows.filter((row) => row[3] !== null);
    for (const { sql, values } of batches(set, "(?, ?, ?, ?, ?)", ",")) {
      const insert = `INSERT INTO ${this.#alarms} (collection, \`key\`, name, at, shard) VALUES ${sql}`;
      await session.change(`${insert} ON DUPLICATE KEY UPDATE at = VALUES(at), shard = VALUES(shard)`, values);
    }
    const deleted = rows.filter((row) => row[3] === null).map((row) => row.slice(0, 3));
    for (const { sql, values } of batches(deleted, "(collection = ? AND `key` = ? AND name = ?)", " OR ")) {
      await this.#delete(session, this.#alarms, sql, values);
    }
  }

  /** Only this form of `DELETE` takes a hint. */
  #delete(session: Session, table: string, where: string, values: Parameters<Session["change"]>[1]): Promise<number> {
    return session.change(`DELETE ${table} FROM ${table} ${BY_ID} WHERE ${where}`, values);
  }

  /** Small records take one statement. @throws Error on a replica that is not accepted */
  async #load(session: Session, all: readonly Entry[], maxBytes: number | undefined): Promise<(StoredRecord | null)[]> {
    const limit = all.length < 2 ? undefined : maxBytes;
    const records = await this.#select(session, all, limit);
    return records ?? (await this.#load(session, await this.#fitting(session, all, limit ?? Infinity), undefined));
  }

  /** @returns undefined if the records may exceed `maxBytes` */
  async #select(
    session: Session,
    entries: readonly Entry[],
    maxBytes = Infinity,
  ): Promise<(StoredRecord | null)[] | undefined> {
    const records = new Map<string, Omit<StoredRecord, "alarms">>();
    const alarms = new Map(entries.map(({ label }): [string, StoredAlarm[]] => [label, []]));
    const share = Math.min(Math.floor(maxBytes / entries.length), 2 ** 32);
    const isBounded = maxBytes < Infinity;
    let bytes = 0;
    for (const { sql, values } of conditions(entries)) {
      // One statement has one snapshot.
      const select = `SELECT collection, \`key\`, ${STATE}, version, IF(LENGTH(state) > ?, NULL, state), LENGTH(state)
          FROM ${this.#states} ${BY_ID} WHERE ${sql}
        UNION ALL (SELECT collection, \`key\`, ${ALARM}, at, name, LENGTH(name)
          FROM ${this.#alarms} ${BY_ID} WHERE ${sql} ${isBounded ? `LIMIT ${MANY_ALARMS}` : ""})
        UNION ALL SELECT NULL, NULL, ${REPLICA}, 0, NULL, 0 FROM DUAL WHERE NOT (${IS_PRIMARY})`;
      const rows = await session.rows(select, [share, ...values, ...values]);
      if (isBounded && rows.length >= MANY_ALARMS) return undefined;
      for (const row of rows) {
        const [, , kind, number, text, length] = row;
        if (Number(kind) === REPLICA && this.#acceptsReplica) continue;
        if (Number(kind) === REPLICA) throw coded("READ_ONLY", "The server is read-only");
        bytes += Number(length);
        if (Number(length) > share || bytes > maxBytes) return undefined;
        if (Number(kind) === ALARM) alarms.get(labelOf(row))?.push({ name: String(text), at: Number(number) });
        else records.set(labelOf(row), { version: Number(number), state: text === null ? null : String(text) });
      }
    }
    return entries.map(({ label }) => {
      const record = records.get(label);
      return record ? { ...record, alarms: alarms.get(label) ?? [] } : null;
    });
  }

  /** The entries up to the one that reaches `maxBytes`. */
  async #fitting(session: Session, entries: readonly Entry[], maxBytes: number): Promise<readonly Entry[]> {
    const sizes = new Map<string, number>();
    for (const { sql, values } of conditions(entries)) {
      const select = `SELECT collection, \`key\`, LENGTH(state), (SELECT SUM(LENGTH(name)) FROM ${this.#alarms} AS alarm ${BY_ID}
          WHERE alarm.collection = record.collection AND alarm.key = record.key)
        FROM ${this.#states} AS record ${BY_ID} WHERE ${sql}`;
      for (const row of await session.rows(select, values)) sizes.set(labelOf(row), Number(row[2]) + Number(row[3]));
    }
    let bytes = 0;
    for (const [at, { label }] of entries.entries()) {
      bytes += sizes.get(label) ?? 0;
      if (bytes >= maxBytes) return entries.slice(0, at + 1);
    }
    return entries;
  }
}
