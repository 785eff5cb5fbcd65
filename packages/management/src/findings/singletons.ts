import { addressOf, count } from "@rollcall/core/internal";
import type { ClusterReport } from "./cluster-report.js";
import { isUnsettled } from "./history.js";
import { serverOf } from "./mechanisms.js";
import type { RelatedFinding } from "./outages.js";
import { enumerate } from "./text.js";

/** A singleton as all members report it. */
export interface SingletonSummary {
  readonly name: string;
  /** Address of the node that runs the instance. */
  readonly runsOn: string | undefined;
  /** Whether that node has failed to report, so that `runsOn` is only what the other members knew last. */
  readonly isUnconfirmed: boolean;
  /** Whether all its hosts have suspended what they own. */
  readonly isSuspended: boolean;
  /** Addresses of the nodes that may run it. */
  readonly hosts: readonly string[];
  /** Calls of all nodes that wait for an instance. */
  readonly waitingCalls: number;
  /** Why there is no instance, or why it cannot move. */
  readonly problem: string | undefined;
  /** Whether a host reports a failure. Otherwise the singleton only waits for members. */
  readonly hasFailed: boolean;
}

export function findSingletons({ reports }: ClusterReport): SingletonSummary[] {
  const entries = reports.flatMap(({ node, explanation }) =>
    (explanation?.actors?.singletons ?? []).map((singleton) => ({
      ...singleton,
      node: addressOf(node),
      isSuspended: explanation?.downing.suspended !== undefined,
      server: serverOf(explanation?.backend?.name),
    })),
  );
  const byName = Map.groupBy(entries, ({ name }) => name);
  return [...byName.entries()]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, known]) => {
      const hosting = known.filter(({ host }) => host !== undefined);
      // The node that runs the instance knows best.
      const running = known.find(({ instanceOn, node }) => instanceOn !== undefined && addressOf(instanceOn) === node);
      const instanceOn = (running ?? known.find((entry) => entry.instanceOn !== undefined))?.instanceOn;
      const awaited = [...new Set(hosting.flatMap(({ host }) => host?.waitingFor ?? []))].map(addressOf);
      const isSuspended = hosting.length > 0 && hosting.every((each) => each.isSuspended);
      const failed = hosting.find(({ host }) => host?.problem !== undefined);
      // The reader would take "this node" for the node that reports on the cluster.
      const problem = failed?.host?.problem
        ?.replace(/^this node\b/, failed.node)
        .replace("its backend", () => failed.server);
      // A host gives no reason while it does not try to start the instance.
      const suspension = isSuspended ? "its hosts have suspended what they own" : undefined;
      return {
        name,
        runsOn: instanceOn === undefined ? undefined : addressOf(instanceOn),
        isUnconfirmed: reports.some(({ error, node }) => node === instanceOn && error !== undefined),
        isSuspended,
        hosts: hosting.map(({ node }) => node),
        waitingCalls: known.reduce((sum, { waitingCalls }) => sum + waitingCalls, 0),
        hasFailed: problem !== undefined,
        problem: problem ?? suspension ?? (awaited.length > 0 ? `waits for ${enumerate(awaited)}` : undefined),
      };
    });
}

function adviceFor(hasFailed: boolean, problem: string | undefined): string {
  if (hasFailed) return "Correct that cause, if it lasts. The log of the nodes that host it has more.";
  if (problem === undefined) return "Wait a moment. If it lasts, see the other findings, and the log of its hosts.";
  return "It starts when every member has agreed, or is down. Bring back the awaited members, or down them.";
}

export function singletonFindings(clusterReport: ClusterReport): RelatedFinding[] {
  const stopped = findSingletons(clusterReport).filter(({ runsOn }) => runsOn === undefined);
  const suspended = stopped.filter(({ isSuspended }) => isSuspended).map(({ name }) => name);
  const effect =
    suspended.length === 1
      ? `The singleton ${suspended[0]} is suspended.`
      : `The singletons ${enumerate(suspended)} are suspended.`;
  return stopped.map(({ name, hasFailed, hosts, isSuspended, problem, waitingCalls }) => {
    const why = hosts.length === 0 ? "no member hosts it" : (problem ?? "it is about to start");
    const more = waitingCalls === 0 ? undefined : `${count(waitingCalls, "call waits", "calls wait")} for it.`;
    const todo =
      hosts.length === 0
        ? "Start a node whose program hosts it (system.singleton.host)."
        : adviceFor(hasFailed, problem);
    // The wait follows from a change or a loss, which has its own finding.
    const severity = hosts.length > 0 && !hasFailed && isUnsettled(clusterReport) ? "notice" : "warning";
    return {
      code: "SINGLETON_NOT_RUNNING",
      severity,
      what: `The singleton ${name} does not run: ${why}.`,
      todo,
      more,
      ...(isSuspended && { follows: ["members"] as const, effect }),
    };
  });
}
