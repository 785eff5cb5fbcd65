/** Warns of the settings that the adapter does not use, where it connects to another place than users expect, or less safely. */
import { existsSync } from "node:fs";
import { delimiter } from "node:path";
import { checkUnusedParts, strayCharactersOf } from "@rollcall/core/adapter";

/**
 * kubectl uses the pod's namespace if the context has none (`DeferredLoadingClientConfig.Namespace` in client-go). The
 * adapter cannot follow it, because running nodes hold their leases in `default`.
 */
export function refusePodNamespace(): void {
  checkUnusedParts("kubernetes", [{ part: "the pod's namespace", topic: "place" }], {
    place: {
      does: "uses the namespace default, because the context of its kubeconfig names none",
      advice:
        'To keep the present leases, set the option namespace to "default". For another namespace, stop all nodes first',
    },
  });
}

/** kubectl refuses this combination. */
export function refuseUncheckedCa(): void {
  checkUnusedParts("kubernetes", [{ part: "the certificate-authority in the kubeconfig", topic: "tls" }], {
    tls: { does: "accepts any certificate of the server", advice: "Remove insecure-skip-tls-verify from the cluster" },
  });
}

/** A missing file in `KUBECONFIG` is skipped, as in kubectl. That hides the characters that a `.env` file leaves in a path. */
export function checkSkippedPaths(isFromAccount: boolean): void {
  for (const path of (process.env.KUBECONFIG ?? "").split(delimiter)) {
    const stray = strayCharactersOf(path);
    if (stray === undefined || path.trim() === "" || existsSync(path)) continue;
    checkUnusedParts("kubernetes", [{ part: `a path with ${stray} in the variable KUBECONFIG`, topic: "place" }], {
      place: {
        does: isFromAccount ? "uses the pod's service account" : "uses only the other files",
        advice: `To keep the present leases, remove the path. To use its file, remove the ${stray}`,
      },
    });
  }
}
