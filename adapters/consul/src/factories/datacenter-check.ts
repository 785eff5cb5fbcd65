import { ConsulCalls } from "../calls.js";
import { openClient } from "../client.js";
import { type ConsulDiscoveryOptions, checkOptions } from "../options.js";
import type { WithServers } from "../servers.js";

/**
 * The warning for a backend whose option `datacenter` is not the datacenter of its agent. That option moves only the
 * discovery. Sessions, and so the member list, stay with the agent, so nodes with agents of two datacenters have two lists.
 *
 * @throws DiscoveryError if Consul does not respond
 */
export async function checkDatacenter(
  options: WithServers<ConsulDiscoveryOptions>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const checked = checkOptions(options);
  const open = openClient(checked);
  try {
    // This request needs no permission. Consul sorts the datacenters by distance, so its own one is first.
    const asked = { what: "the query of the datacenters", needs: "nothing" };
    const calls = new ConsulCalls(`consul(${checked.service})`, open, checked);
    const { body } = await calls.ask("/catalog/datacenters", asked, signal);
    const own: unknown = Array.isArray(body) ? body[0] : undefined;
    if (typeof own !== "string" || own.toLowerCase() === checked.datacenter?.toLowerCase()) return undefined;
    return (
      `the option datacenter is ${checked.datacenter}, but the member list stays in ${own}, the datacenter of this node's ` +
      "agent. All nodes have to use agents of one datacenter. Otherwise a partition can run a singleton twice"
    );
  } finally {
    open.close();
  }
}
