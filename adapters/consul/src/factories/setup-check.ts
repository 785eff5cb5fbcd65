/** Finds the options of a backend with which its nodes could have two member lists. Its requests need no permission. */
import { ConsulCalls } from "../calls.js";
import { openClient } from "../client.js";
import { type CheckedOptions, type ConsulDiscoveryOptions, checkOptions } from "../options.js";
import { Servers, type WithServers } from "../servers.js";

/** What an agent has listed. */
interface AgentList {
  readonly agent: string;
  readonly entries: readonly unknown[];
}

/**
 * Returns the reason to refuse the start, if there is one. It asks all agents at once, and returns the first reason that it
 * finds, because the start does not wait long for a silent agent. An agent that fails is left out.
 *
 * @param options of the agents that keep the member list, with the `datacenter` of the discovery
 * @param urlOption the name of the option that lists those agents
 * @throws Error if all agents are left out, so that the caller tries again
 */
export async function checkSetup(
  options: WithServers<ConsulDiscoveryOptions>,
  urlOption: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const checked = checkOptions(options);
  const { datacenter, servers } = checked;
  const over = new AbortController();
  const asking = AbortSignal.any([signal, over.signal]);
  const askAll = (path: string, what: string) => servers.urls.map((url) => listAt(url, path, what, checked, asking));
  const checks: Promise<string | undefined>[] = [];
  if (servers.urls.length > 1) {
    const lists = askAll("/status/peers", "the query of the servers");
    const first = Promise.any(lists);
    checks.push(...lists.map((list) => Promise.all([first, list]).then((pair) => twoClusters(pair, urlOption))));
  }
  if (datacenter !== undefined) {
    const first = Promise.any(askAll("/catalog/datacenters", "the query of the datacenters"));
    checks.push(first.then((list) => otherDatacenter(list, datacenter)));
  }
  if (checks.length === 0) return undefined;
  try {
    return await Promise.any(checks.map(async (check) => (await check) ?? Promise.reject()));
  } catch {
    // No check has found a reason. This rejects if none has got a response.
    return await Promise.any(checks);
  } finally {
    over.abort();
  }
}

/**
 * Each node uses the first agent that responds, so with agents of two Consul clusters, the nodes could form one cluster in
 * each. Two agents belong to different clusters if they have no server in common. Their leaders would be no proof, because
 * those differ during an election.
 */
function twoClusters([one, other]: readonly [AgentList, AgentList], urlOption: string): string | undefined {
  if (one.entries.some((peer) => other.entries.includes(peer))) return undefined;
  return (
    `${[one.agent, other.agent].sort().join(" and ")} belong to two Consul clusters, so the nodes could form two ` +
    `clusters, too. In the option ${urlOption}, list only the agents of the datacenter that the running nodes use`
  );
}

/**
 * The option `datacenter` moves only the discovery. Sessions, and so the member list, stay with the agent, so nodes with
 * agents of two datacenters would have two lists. Consul sorts the datacenters by distance, so its own one is first.
 */
function otherDatacenter({ entries: [own] }: AgentList, datacenter: string): string | undefined {
  if (typeof own !== "string" || own.toLowerCase() === datacenter.toLowerCase()) return undefined;
  return (
    `the option datacenter is not ${own}, where this node's agent keeps the member list, so the nodes could form two ` +
    `clusters. To keep the member list in ${own}, remove the option. To join the nodes of the other datacenter, set ` +
    "lease: { url } to one of its agents"
  );
}

/** @throws Error if the agent fails, or has nothing to list yet */
async function listAt(
  url: string,
  path: string,
  what: string,
  options: CheckedOptions,
  signal: AbortSignal,
): Promise<AgentList> {
  const single = { ...options, servers: new Servers([url]) };
  const open = openClient(single);
  try {
    const calls = new ConsulCalls(`consul(${options.service})`, open, single);
    const { body, server } = await calls.ask(path, { what, needs: "nothing" }, signal);
    if (!Array.isArray(body) || body.length === 0) throw new Error(`${what} at ${server} has found nothing`);
    return { agent: server, entries: body };
  } finally {
    open.close();
  }
}
