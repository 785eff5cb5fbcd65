/** Finds the settings with which the adapter would use another namespace or another cluster than users expect. */
import { existsSync } from "node:fs";
import { delimiter } from "node:path";
import { strayCharactersOf } from "@rollcall/core/adapter";

/**
 * kubectl uses the pod's namespace if the context has none (`DeferredLoadingClientConfig.Namespace` in client-go). The
 * adapter does not guess, because the leases of running nodes can be in `default`.
 */
export const UNCLEAR_NAMESPACE =
  "the context of the kubeconfig names no namespace, so this node would use the namespace default, and not that of its " +
  'pod. To keep the present leases, set the option namespace to "default". For another namespace, stop all nodes first';

/**
 * A missing file in `KUBECONFIG` is skipped, as in kubectl. That would hide the characters that a `.env` file leaves in a
 * path. Returns the reason to refuse such a path, if there is one.
 */
export function strayPathProblem(isFromAccount: boolean): string | undefined {
  for (const path of (process.env.KUBECONFIG ?? "").split(delimiter)) {
    const stray = strayCharactersOf(path);
    if (stray === undefined || path.trim() === "" || existsSync(path)) continue;
    const used = isFromAccount ? "the pod's service account" : "only the other files";
    return (
      `a path in the variable KUBECONFIG has ${stray} around it, so this node would use ${used}. To keep the present ` +
      `leases, remove the path. To use its file, remove the ${stray}`
    );
  }
  return undefined;
}
