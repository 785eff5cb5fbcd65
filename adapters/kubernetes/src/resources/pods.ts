import type { CheckedOptions } from "../options.js";
import type { Pod } from "./kubernetes-objects.js";
import { choosePort, NOTHING, type Resource } from "./resource.js";

const ZONE_LABEL = "topology.kubernetes.io/zone";
/** Phases of pods that have ended for good. */
const OVER: ReadonlySet<string | undefined> = new Set(["Succeeded", "Failed"]);

/** The pods with a label. */
export function podsByLabel(labelSelector: string, options: CheckedOptions): Resource<Pod> {
  return {
    apiGroup: "",
    plural: "pods",
    verbs: ["list", "watch"],
    labelSelector,
    read({ metadata = {}, spec = {}, status = {} }) {
      const isTerminating = Boolean(metadata.deletionTimestamp);
      if (OVER.has(status.phase)) return NOTHING;
      const hosts = [status.podIP, ...(status.podIPs ?? []).map(({ ip }) => ip)].flatMap((ip) => ip || []);
      // The pod has no address yet. The watch delivers the change that adds it.
      if (hosts.length === 0) return NOTHING;
      const containers = [
        ...(spec.containers ?? []),
        ...(spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always"),
      ];
      const offered = containers.flatMap(({ ports }) => ports ?? []);
      const choice = choosePort(
        offered.map(({ containerPort, ...rest }) => ({ ...rest, port: containerPort })),
        options,
      );
      if ("problem" in choice) return isTerminating ? NOTHING : { places: [], problem: choice.problem };
      const ready = (status.conditions ?? []).some(({ type, status }) => type === "Ready" && status === "True");
      const places = [...new Set(hosts)].map((host, rank) => ({
        uid: metadata.uid,
        host,
        port: choice.port,
        ready,
        isTerminating,
        rank,
        pod: metadata.name,
        node: spec.nodeName || undefined,
        // Kubernetes copies the label from the node since 1.35; some providers did before.
        zone: metadata.labels?.[ZONE_LABEL] || undefined,
      }));
      return { places };
    },
  };
}
