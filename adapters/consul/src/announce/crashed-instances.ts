import type { ConsulCalls } from "../calls.js";
import type { CheckedOptions } from "../options.js";
import { ownerOf } from "./node-owner.js";

/** A node in an entry of `/v1/health/service`. All is unchecked input. */
interface NodeRecord {
  readonly Node?: unknown;
  readonly ModifyIndex?: unknown;
}

/**
 * Removes the instances of the service whose session has ended. Consul itself never does, because these nodes have no
 * agent.
 *
 * @param own the caller's node
 * @throws DiscoveryError also if another instance was faster
 * @returns the number of other instances that have a session, and the caller
 */
export async function removeCrashed(
  calls: ConsulCalls,
  own: string,
  { partition }: CheckedOptions,
  signal: AbortSignal,
): Promise<number> {
  const { entries } = await calls.health({}, signal);
  const nodes = entries.map((entry): NodeRecord => Object(Object(entry).Node));
  const others = nodes
    .map((node) => ({ ...node, session: ownerOf(node)?.session }))
    .filter(({ Node, session }) => Node !== own && session !== undefined);
  if (others.length === 0) return 1;

  const needs = "session:read on the nodes of the service";
  const { body } = await calls.ask("/session/list", { what: "the list of sessions", needs }, signal);
  const sessions = new Set((Array.isArray(body) ? body : []).map((session) => Object(session).ID));
  const missing = others.filter(({ session }) => !sessions.has(session));
  for (const { Node, ModifyIndex, session } of missing) {
    // The list can be that of a former leader, and has no sessions that the token may not read.
    const asked = {
      what: "the query of a session",
      needs,
      params: { id: session },
      query: { consistent: 1 },
    };
    const { body: found, headers } = await calls.ask("/session/info/{id}", asked, signal);
    const isHidden = headers["x-consul-results-filtered-by-acls"] === "true";
    if (isHidden || !Array.isArray(found) || found.length > 0) continue;
    // Fails if the record has changed: the instance may have registered again with another session.
    const node = { Node, ModifyIndex, ...(partition !== undefined && { Partition: partition }) };
    const put = [{ Node: { Verb: "delete-cas", Node: node } }];
    const removal = { what: "the removal of a crashed node", needs: `node:write on ${JSON.stringify(Node)}`, put };
    await calls.ask("/txn", removal, signal);
  }
  return others.length - missing.length + 1;
}
