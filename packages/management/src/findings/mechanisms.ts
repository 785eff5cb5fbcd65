import type { ClusterExplanation } from "@rollcall/cluster";
import { excerpt, MAX_MESSAGE } from "@rollcall/core/internal";

type DiscoveryExplanation = NonNullable<ClusterExplanation["join"]["discovery"]>;

/** What to check for the adapters that have no server with accounts. */
const CHECKS: ReadonlyMap<string, string> = new Map([
  ["static", "Check that the file with the list exists, and that the nodes can read it."],
  ["sqlite", "Check that the SQLite file is in its place, that the nodes can write to it, and that the disk has room."],
  ["dns", "Check that the name exists, and that the DNS server responds."],
  ["mdns", "Check that the network interface is up, and allows multicast."],
  ["exec", "Run the command as the user of the nodes, and check its output."],
  ["http", "Check that the URL responds to the nodes with the list."],
]);

/** The servers of the adapters, as operators know them. */
const SERVERS: ReadonlyMap<string, string> = new Map([
  ["consul", "Consul"],
  ["etcd", "etcd"],
  ["kubernetes", "Kubernetes"],
  ["mongodb", "MongoDB"],
  ["mysql", "MySQL"],
  ["nats", "NATS"],
  ["postgres", "PostgreSQL"],
  ["redis", "Redis"],
  ["sqlite", "SQLite"],
]);

/** `PostgreSQL` for the adapter name `postgres(shop)`. The server of any other adapter is called by the adapter's name. */
export function serverOf(name = "", kind: "registry" | "database" = "registry"): string {
  return SERVERS.get(mechanismOf(name)) ?? `the ${kind} ${excerpt(name)}`.trimEnd();
}

/** `postgres` of the adapter name `postgres(rollcall_states)`. */
export function mechanismOf(name: string): string {
  return name.split("(")[0] as string;
}

/**
 * A sentence that says what to check when an adapter fails.
 *
 * @param name of the adapter, such as `static(nodes.json)`
 */
export function checkAdvice(name = "", kind?: "registry" | "database"): string {
  return (
    CHECKS.get(mechanismOf(name)) ??
    `Check that ${serverOf(name, kind)} runs, and the credentials and rights of the nodes.`
  );
}

/** Errors with these codes say only that the registry does not work. All others say what is wrong. */
const OUTAGE_CODES: readonly string[] = ["UNAVAILABLE", "TIMED_OUT", "ENDED"];

/** Asks to correct what the last error of a discovery names. Undefined if the error says only that the registry is down. */
export function correctionOf({ lastError, name }: DiscoveryExplanation): string | undefined {
  if (lastError === undefined || OUTAGE_CODES.includes(lastError.code)) return undefined;
  const cause = excerpt(lastError.message.replace(`${name}: `, ""), MAX_MESSAGE);
  return `Correct the cause: ${cause.replace(/[^.…?]$/u, "$&.")}`;
}
