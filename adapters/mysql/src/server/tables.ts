/**
 * Version 1 of the schema. Every later version of this package has to work with tables that were created so.
 *
 * Strings are bytes, because even the collation `utf8mb4_bin` ignores trailing blanks. An index holds 3,072 bytes. The key
 * of a record gets all that is left of them, because escaping can make it longer than 1,024.
 */
import type { Session } from "./session.js";

/** The tables of one part, in the order of their creation. */
export interface Tables {
  readonly names: readonly string[];
  readonly statements: readonly string[];
  readonly grantSql: string;
  /** Whether they may be created again after they have vanished. */
  readonly isExpendable?: boolean;
}

function tablesOf(prefix: string, columns: Readonly<Record<string, string>>): Tables {
  const names = Object.keys(columns).map((suffix) => `\`${prefix}_${suffix}\``);
  return {
    names,
    statements: Object.values(columns).map(
      (list, at) => `CREATE TABLE IF NOT EXISTS ${names[at]} (${list}\n) ENGINE = InnoDB ROW_FORMAT = DYNAMIC`,
    ),
    grantSql: names.map((name) => `GRANT SELECT, INSERT, UPDATE, DELETE ON ${name} TO <user>`).join("; "),
  };
}

export function instanceTables(prefix: string): Tables {
  const instances = `
  service VARBINARY(1020) NOT NULL,
  host VARBINARY(255) NOT NULL,
  port INT NOT NULL,
  id BLOB,
  metadata MEDIUMBLOB,
  expires_at DATETIME(6) NOT NULL,
  PRIMARY KEY (service, host, port)`;
  return { ...tablesOf(prefix, { instances }), isExpendable: true };
}

export function leaseTables(prefix: string): Tables {
  const leases = `
  service VARBINARY(1020) NOT NULL,
  \`key\` VARBINARY(1020) NOT NULL,
  owner VARBINARY(1020),
  acquisition VARBINARY(36) NOT NULL,
  beat BIGINT NOT NULL,
  token BIGINT NOT NULL,
  ttl_ms INT NOT NULL,
  renewed_ms BIGINT NOT NULL,
  PRIMARY KEY (service, \`key\`)`;
  return tablesOf(prefix, { leases });
}

export function storeTables(prefix: string): Tables {
  const alarms = `
  collection VARBINARY(400) NOT NULL,
  \`key\` VARBINARY(1600) NOT NULL,
  name VARBINARY(1024) NOT NULL,
  at BIGINT NOT NULL,
  shard SMALLINT NOT NULL,
  PRIMARY KEY (collection, \`key\`, name),
  INDEX due (collection, at, \`key\`, shard)`;
  const states = `
  collection VARBINARY(400) NOT NULL,
  \`key\` VARBINARY(1600) NOT NULL,
  version BIGINT NOT NULL,
  state LONGBLOB,
  PRIMARY KEY (collection, \`key\`)`;
  return tablesOf(prefix, { alarms, states });
}

/** The statements that create all tables, for use with `createTable: false`. They can be run again. */
export function createTablesSql({ tablePrefix = "rollcall" }: { readonly tablePrefix?: string } = {}): string[] {
  return [instanceTables, leaseTables, storeTables].flatMap((tables) => tables(tablePrefix).statements);
}

/** The server's clock in microseconds since 1970, at the start of the statement, whatever the time zone. */
export const MICROSECONDS = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01 00:00:00', UTC_TIMESTAMP(6))";

/**
 * Creates the tables if the last one is missing. Each statement commits, so another node may have created the first
 * ones. But if they have rows, the last one has vanished, and an empty one would hide that.
 *
 * @returns whether they were missing
 */
export async function createMissing(session: Session, { names, statements }: Tables): Promise<boolean> {
  const peekInto = (name: string | undefined) =>
    session.rows(`SELECT 1 FROM ${name} LIMIT 1`).catch((error) => {
      if (error.code !== "ER_NO_SUCH_TABLE") throw error;
    });
  if (await peekInto(names.at(-1))) return false;
  if ((await peekInto(names[0]))?.length) return false;
  for (const statement of statements) await session.rows(statement);
  return true;
}
