import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DiscoveryName } from "./demo-options.js";
import type { ChosenDiscovery, FilePlan } from "./discovery/discovery-plan.js";
import type { MulticastProbe } from "./discovery/multicast-probe.js";
import { reachRegistry } from "./discovery/reach-registry.js";

const LOOPBACK = "127.0.0.1";
/** At most 15 letters, digits and hyphens (RFC 6335). */
const SERVICE = "rollcall-demo";

/**
 * By default, the nodes use multicast DNS on the loopback interface, or a watched file if multicast does not work.
 *
 * @param url of a running registry; without it, one is started
 * @throws Error if the requested mechanism does not work on this machine
 */
export async function chooseDiscovery(
  { discovery: wanted, url }: { readonly discovery?: DiscoveryName | undefined; readonly url?: string | undefined },
  probe: (address: string) => Promise<MulticastProbe>,
): Promise<ChosenDiscovery> {
  if (wanted === "file") return { plan: watchedFile() };
  if (wanted !== undefined && wanted !== "mdns") return reachRegistry(wanted, url);
  try {
    const { port } = await probe(LOOPBACK);
    return { plan: { mechanism: "mdns", service: SERVICE, interface: LOOPBACK, port } };
  } catch (error) {
    const problem = `Multicast does not work on the loopback interface of this machine: ${(error as Error).message}.`;
    if (wanted === "mdns") throw new Error(`${problem} Try --discovery file.`, { cause: error });
    return { plan: watchedFile(), note: `${problem} The nodes use a watched file instead.` };
  }
}

/** @throws Error if there is no folder for temporary files */
export function watchedFile(): FilePlan {
  try {
    const folder = mkdtempSync(join(tmpdir(), "rollcall-demo-"));
    const file = join(folder, "nodes.txt");
    writeFileSync(file, "# The nodes, one host:port a line.\n");
    return { mechanism: "file", folder, file };
  } catch (error) {
    const advice = "The demo needs a folder for temporary files. Set TMPDIR to a writable one";
    throw new Error(`${advice}: ${(error as Error).message}.`, { cause: error });
  }
}
