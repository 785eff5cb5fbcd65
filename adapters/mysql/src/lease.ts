import { randomUUID } from "node:crypto";
import { systemClock } from "@rollcall/core";
import {
  leaseTimeout,
  millisecondsRule,
  type OptionRules,
  readOptions,
  requireOption,
  wallTime,
} from "@rollcall/core/adapter";
import { type DefinedLease, defineLease, type LeaseRecord, versionedTake } from "@rollcall/core/lease";
import type { MysqlDiscoveryOptions } from "./discovery.js";
import { type MysqlServerOptions, NAME_RULE, poolsFor, SERVER_DEFAULTS, SERVER_RULES } from "./server/options.js";
import type { Pool } from "./server/pool.js";
import { requestsOn } from "./server/requests.js";
import { IS_PRIMARY, type Value } from "./server/session.js";
import { leaseTables, MICROSECONDS } from "./server/tables.js";
import { valuesOn } from "./values.js";

/** Options of {@link mysqlLease}. Durations are milliseconds. */
export interface MysqlLeaseOptions extends MysqlServerOptions, Pick<MysqlDiscoveryOptions, "service"> {
  /**
   * Time after which another owner can get the key of a holder that has stopped renewing it. At least 1,000. Default
   * 15,000.
   */
  readonly ttlMs?: number;
  /**
   * Timeout for each request, including the time to connect. It can be at most a sixth of `ttlMs`, so that a holder has
   * time for several attempts to renew. Default: 2,000, or a sixth of `ttlMs` if that is less.
   */
  readonly timeoutMs?: number;
}

/** What is used for options that are not given; durations in milliseconds. */
export const MYSQL_LEASE_DEFAULTS = Object.freeze({ ...SERVER_DEFAULTS, ttlMs: 15_000, timeoutMs: 2_000 });

const OWNER = "mysqlLease";
const RULES: OptionRules<MysqlLeaseOptions> = {
  service: { ...NAME_RULE, isRequired: true },
  ...SERVER_RULES,
  ttlMs: millisecondsRule(1_000),
  timeoutMs: millisecondsRule(1),
};

/**
 * Gives keys to one owner at a time, with a row for each key. A held lease occupies no connection.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function mysqlLease(options: MysqlLeaseOptions): DefinedLease {
  const checked = readOptions(OWNER, options, RULES, MYSQL_LEASE_DEFAULTS);
  const timeoutMs = leaseTimeout(OWNER, options.timeoutMs, checked);
  return leaseOn(poolsFor(OWNER, checked)(), { ...checked, timeoutMs });
}

/** Disposing the result closes the pool, unless it is shared. */
export function leaseOn(pool: Pool, options: MysqlLeaseOptions, isShared = false, poolOfValues = pool): DefinedLease {
  const checked = { ...MYSQL_LEASE_DEFAULTS, ...options };
  const { clock = systemClock, random, service, timeoutMs, ttlMs } = checked;
  const name = `mysql(${service})`;
  const tables = leaseTables(checked.tablePrefix);
  const [table = ""] = tables.names;
  const part = { ...checked, name, tables, connections: 2, isUrgent: true };
  const known = { hasTables: false };
  const run = requestsOn(pool, part, known);

  /** Each write raises `beat`. So a matched row is a changed one, and a holder that renews can be told from a dead one. */
  const update = (signal: AbortSignal, set: string, where: string, values: Value[]) =>
    run(signal, async (session) => {
      const sql = `UPDATE ${table} SET beat = beat + 1, ${set}
        WHERE service = ? AND \`key\` = ? AND acquisition = ? AND ${where} AND ${IS_PRIMARY}`;
      if ((await session.change(sql, values)) > 0) return true;
      await session.requirePrimary();
      return false;
    });
  const insert = (signal: AbortSignal, values: Value[]) =>
    run(signal, async (session) => {
      await session.requirePrimary();
      const sql = `INSERT INTO ${table} SET beat = 0, ${TAKEN}, service = ?, \`key\` = ?`;
      return await session.change(sql, values).then(Boolean, (error) => {
        if (error.code !== "ER_DUP_ENTRY") throw error;
        return false;
      });
    });
  const select = `SELECT ${MICROSECONDS} DIV 1000, owner, acquisition, beat, token, ttl_ms, renewed_ms
    FROM (SELECT 1) AS one LEFT JOIN ${table} ON service = ? AND \`key\` = ?`;
  const take = versionedTake<LeaseRecord & { readonly place: Value[] }>(clock, {
    randomUUID,
    async read(key, signal) {
      const [row = []] = await run(signal, async (session) => {
        await session.requirePrimary();
        return await session.rows(select, [service, key]);
      });
      const [now, owner, acquisition, beat, token, heldTtlMs, renewedMs] = row;
      if (!acquisition) return { timeMs: Number(now) };
      const numbers = { token: Number(token), ttlMs: Number(heldTtlMs), renewedMs: Number(renewedMs) };
      const place = [acquisition, Number(beat)];
      return {
        timeMs: Number(now),
        held: { owner: owner ? String(owner) : null, version: `${place}`, place, ...numbers },
      };
    },
    replace(key, { acquisition, held, owner, signal, token }) {
      const values = [owner, acquisition, token, Math.ceil(ttlMs), Math.floor(wallTime(clock)), service, key];
      return held ? update(signal, TAKEN, "beat = ?", [...values, ...held.place]) : insert(signal, values);
    },
  });

  return defineLease<string>({
    name,
    ttlMs,
    // Let the request time out before core does, because the request's error names the server.
    timeoutMs: 1.5 * timeoutMs,
    clock,
    random,
    async take(key, request) {
      for (const [option, value] of Object.entries({ key, owner: request.owner })) {
        requireOption(name, option, NAME_RULE.holds(value), NAME_RULE.what);
      }
      return await take(key, request);
    },
    renew: (key, acquisition, { signal }) =>
      update(signal, RENEWED, "owner IS NOT NULL", [Math.floor(wallTime(clock)), service, key, acquisition]),
    async give(key, acquisition, { signal }) {
      await update(signal, "owner = NULL", "owner IS NOT NULL", [service, key, acquisition]).catch((error) => {
        // Ignore a missing right: core would repeat the release, and delay dispose. `take` and `renew` report it.
        if (error.code !== "FORBIDDEN") throw error;
      });
    },
    // Values get their own limit of connections, so that values and leases do not wait for each other.
    values: valuesOn(requestsOn(poolOfValues, part, known), { name, service, table }),
    async check({ signal }) {
      await run(signal, async (session) => {
        await session.requirePrimary();
        // The server checks the rights even if there is nothing to write.
        await session.change(`INSERT INTO ${table} SELECT * FROM ${table} WHERE FALSE`);
        await session.change(`UPDATE ${table} SET beat = beat WHERE FALSE`);
      });
    },
    dispose: async () => (isShared ? undefined : pool.close()),
  });
}

/** The later of two clocks, so that one that is behind does not make a holder look older than it is. */
const RENEWED = `renewed_ms = GREATEST(${MICROSECONDS} DIV 1000, ?)`;
const TAKEN = `owner = ?, acquisition = ?, token = ?, ttl_ms = ?, ${RENEWED}`;
