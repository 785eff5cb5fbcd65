/** What to check for the adapters that have no server with accounts. */
const CHECKS: ReadonlyMap<string, string> = new Map([
  ["static", "Check that the file with the list exists, and that the nodes can read it."],
  ["sqlite", "Check that the SQLite file is in its place, that the nodes can write to it, and that the disk has room."],
  ["dns", "Check that the name exists, and that the DNS server responds."],
  ["mdns", "Check that the network interface is up, and allows multicast."],
  ["exec", "Run the command as the user of the nodes, and check its output."],
  ["http", "Check that the URL responds to the nodes with the list."],
]);

/** `postgres` of the adapter name `postgres(rollcall_states)`. */
export function mechanismOf(name: string): string {
  return name.split("(")[0] as string;
}

/**
 * A sentence that says what to check when an adapter fails.
 *
 * @param name of the adapter, such as `static(nodes.json)`
 * @param server what the sentence calls the adapter's server, if it has one
 */
export function checkAdvice(name = "", server: "registry" | "database" = "registry"): string {
  return CHECKS.get(mechanismOf(name)) ?? `Check that the ${server} runs, and the credentials and rights of the nodes.`;
}
