import type { ClusterSystem } from "@rollcall/cluster";
import { actorsOf, NodeStorage } from "@rollcall/cluster/internal";
import { withoutSecrets } from "@rollcall/core/internal";
import type { CheckReport } from "../reports.js";

/**
 * A failed check if the database of this node is missing or another one, and otherwise no check.
 *
 * `/live` ignores it: a process that a supervisor starts in the middle of a restore would use the empty tables.
 */
export function storeCheck(system: ClusterSystem): Record<string, CheckReport> {
  const problem = NodeStorage.probe(actorsOf(system));
  return problem === undefined ? {} : { "rollcall:store": { ready: false, message: withoutSecrets(problem) } };
}
