import type { LeaseExplanation } from "@rollcall/cluster";
import { addressOf, excerpt, MAX_MESSAGE } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { firstFindings } from "./excerpts.js";
import { checkAdvice, serverOf } from "./mechanisms.js";
import type { RelatedFinding } from "./outages.js";
import { duration, enumerate } from "./text.js";

/** How long a lost lease is a finding, in milliseconds. */
const RECENT_MS = 10 * 60_000;

/** A key as all members report it. */
export interface LeaseSummary {
  readonly key: string;
  /** Addresses of nodes. */
  readonly heldBy: readonly string[];
  readonly waiting: readonly string[];
  /** The latest loss. */
  readonly loss: { readonly node: string; readonly reason: string; readonly agoMs: number } | undefined;
}

/** Why a registry gives no leases to a node. */
export function problemOf({ problem, requestProblem }: LeaseExplanation): string | undefined {
  return requestProblem ?? problem;
}

function registriesOf({ reports }: ClusterReport) {
  return reports.flatMap(({ node, explanation }) =>
    (explanation?.leases ?? []).map((registry) => ({ ...registry, node: addressOf(node) })),
  );
}

/** Lost leases first, the latest at the top, then by key. */
export function findLeases(clusterReport: ClusterReport): LeaseSummary[] {
  const registries = registriesOf(clusterReport);
  const keys = registries.flatMap(({ keys, node }) => keys.map((each) => ({ ...each, node })));
  const losses = registries
    .flatMap(({ node, program }) => (program?.losses ?? []).map((loss) => ({ ...loss, node })))
    .sort((a, b) => a.agoMs - b.agoMs);
  const byKey = Map.groupBy(keys, ({ key }) => key);
  const nodesOf = (key: string, state: string) => [
    ...new Set(byKey.get(key)?.flatMap((each) => (each.state === state ? each.node : []))),
  ];
  return [...new Set([...losses.map(({ key }) => key), ...[...byKey.keys()].sort()])].map((key) => ({
    key,
    heldBy: nodesOf(key, "held"),
    waiting: nodesOf(key, "asking"),
    loss: losses.find((loss) => loss.key === key),
  }));
}

export function isRecent(loss: LeaseSummary["loss"]): boolean {
  return loss !== undefined && loss.agoMs < RECENT_MS;
}

/** Registries that give no leases. */
export function leaseOutages(clusterReport: ClusterReport): Finding[] {
  const failing = registriesOf(clusterReport).filter((registry) => problemOf(registry) !== undefined);
  return [...Map.groupBy(failing, ({ name }) => name)].map(
    ([name, known]): RelatedFinding => ({
      outage: { service: "leases", name },
      code: "LEASES_FAILING",
      severity: "warning",
      what: `${serverOf(name).replace(/^the /, "The ")} gives no leases to ${enumerate(known.map(({ node }) => node).sort())}.`,
      todo: `${checkAdvice(name)} Until then, work that needs a lease or a fence waits.`,
      more: excerpt(known.map(problemOf)[0] ?? "", MAX_MESSAGE),
    }),
  );
}

export function leaseFindings(clusterReport: ClusterReport): Finding[] {
  const losses = findLeases(clusterReport).flatMap(({ heldBy, key, loss }): RelatedFinding[] => {
    if (loss === undefined || !isRecent(loss)) return [];
    const isHeld = heldBy.length > 0;
    return [
      {
        code: "LEASE_LOST",
        severity: isHeld ? "notice" : "warning",
        follows: ["leases"],
        what: `${loss.node} lost the lease ${excerpt(key)}${isHeld ? `, and ${enumerate(heldBy)} holds it now` : ""}.`,
        todo: "The work under it was told to stop. Look for an outage of the registry, or a pause of that process.",
        more: `${duration(loss.agoMs)} ago: ${excerpt(loss.reason, MAX_MESSAGE)}`,
      },
    ];
  });
  losses.sort((a, b) => Number(a.severity === "notice") - Number(b.severity === "notice"));
  const todo = "rollcall_leases_lost_total has their number.";
  return firstFindings(losses, "More leases were lost.", todo);
}
