import { addressOf, count, grouped } from "@rollcall/core/internal";
import type { MemberReport, MethodFigures, NodeReport } from "../reports.js";
import { enumerate } from "./text.js";

/**
 * A sentence that names the nodes whose actors have failed in a method. Undefined if there are none.
 *
 * @param members supply the versions
 */
export function failingNodesText(
  { actorClass, method }: MethodFigures,
  reports: readonly NodeReport[],
  members: readonly MemberReport[] = [],
): string | undefined {
  const failing = reports.flatMap(({ calls, node }) => {
    const handled = calls?.methods.find((each) => each.actorClass === actorClass && each.method === method);
    return handled?.errors ? { ...handled, node } : [];
  });
  if (failing.length === 0) return undefined;
  const nodes = failing
    .sort((one, other) => other.errors - one.errors)
    .map(({ calls, errors, node }) => {
      const version = members.find((member) => member.node === node)?.attributes?.version;
      return `${addressOf(node)} (${version ? `version ${version}, ` : ""}${grouped(errors)} of ${count(calls, "call")})`;
    });
  return `${actorClass}.${method} has failed on ${enumerate(nodes)}.`;
}
