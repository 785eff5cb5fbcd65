import { appendFileSync, existsSync, readFileSync } from "node:fs";

/** The variable that names the report file, which test processes write for the reporter. */
export const REPORT_VARIABLE = "ROLLCALL_SERVERS_REPORT";
/** The variable with the required servers, separated by commas. If one is missing, the run fails. */
export const REQUIRE_VARIABLE = "ROLLCALL_REQUIRE";

/** Set for tests that must not use servers. */
export const WITHOUT_VARIABLE = "ROLLCALL_WITHOUT_SERVERS";

/** The variable that limits a run to the tests and servers of one tier: `gate` for each change, or `nightly`. */
export const TIER_VARIABLE = "ROLLCALL_TIER";
/** The servers that only nightly tests use. */
const NIGHTLY_SERVERS = [
  "coredns",
  "dnsmasq",
  "etcd",
  "etcd-go-client",
  "etcdctl",
  "knot",
  "moto",
  "nomad",
  "nats",
  "prometheus",
  "spring",
  "traefik",
];

export const isLeftOut = (server: string) => process.env[TIER_VARIABLE] === "gate" && NIGHTLY_SERVERS.includes(server);

/** The result of looking for one server in one test file. */
export interface ServerReport {
  readonly name: string;
  /** The version and path of the server. */
  readonly real?: string;
  /** Why the server was not available, and what to do. */
  readonly skipped?: string;
}

/** A server or another requirement of tests. */
export interface Found {
  readonly description: string;
}

/**
 * Looks for a server that a test file needs, and records the result in the report. Returns undefined if it is not
 * available; the tests are then skipped with `describe.skipIf`.
 *
 * @param name in the format of `ROLLCALL_REQUIRE`
 * @param find rejects with the reason and advice if the server is not available
 * @throws Error if `ROLLCALL_REQUIRE` contains the missing server, and always in a group of tests without servers
 */
export async function findServer<T extends Found>(name: string, find: () => Promise<T>): Promise<T | undefined> {
  if (process.env[WITHOUT_VARIABLE]) {
    throw new Error(`This test may not start ${name}. Put it in integration/, and end its name with .slow.test.ts.`);
  }
  if (isLeftOut(name)) throw new Error(`Only nightly tests may start ${name}. End the name with .nightly.test.ts.`);
  try {
    const found = await find();
    leaveWord({ name, real: found.description });
    return found;
  } catch (cause) {
    const reason = (cause as Error).message;
    leaveWord({ name, skipped: reason });
    if (!requiredServers().includes(name)) return undefined;
    throw new Error(`${REQUIRE_VARIABLE} requires ${name}, which is not available: ${reason}`, { cause });
  }
}

/** The servers in `ROLLCALL_REQUIRE`. */
export function requiredServers(): string[] {
  return (process.env[REQUIRE_VARIABLE] ?? "").split(",").flatMap((name) => name.trim() || []);
}

/** The entries of a report, with the worst result for each server. */
export function readReport(file: string): ServerReport[] {
  const reports = new Map<string, ServerReport>();
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").filter(Boolean) : [];
  for (const report of lines.map((line) => JSON.parse(line) as ServerReport)) {
    if (reports.get(report.name)?.skipped === undefined) reports.set(report.name, report);
  }
  return [...reports.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Prints which servers the tests used. @returns whether they used all of `required` */
export function printReport(file: string, required: readonly string[]): boolean {
  const reports = readReport(file);
  if (reports.length > 0) console.log("\nServers used by the tests:");
  for (const { name, real, skipped } of reports) {
    console.log(`  ${name}: ${skipped === undefined ? `real (${real})` : `skipped: ${skipped}`}`);
  }
  const used = reports.filter(({ skipped }) => skipped === undefined).map(({ name }) => name);
  const unused = required.filter((name) => !used.includes(name) && !isLeftOut(name));
  for (const name of unused) console.error(`${REQUIRE_VARIABLE} requires ${name}, but no test used it.`);
  return unused.length === 0;
}

function leaveWord(report: ServerReport): void {
  const file = process.env[REPORT_VARIABLE];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(report)}\n`);
}
