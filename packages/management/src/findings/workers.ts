import type { MissingWorker } from "@rollcall/cluster/internal";
import { addressOf, count, grouped } from "@rollcall/core/internal";
import type { ClusterReport } from "./cluster-report.js";
import { entitiesOf } from "./entities.js";
import { isUnsettled } from "./history.js";
import { about, keyTitle } from "./keys.js";
import type { RelatedFinding } from "./outages.js";
import { duration } from "./text.js";

/** Workers that are missing for less time are part of an ordinary start or move. In milliseconds. */
const PATIENCE_MS = 10_000;

/** The workers of one type, as all members report them. */
export interface WorkerSummary {
  readonly type: string;
  /** With those of hosts that have not reported. */
  readonly total: number;
  /** Without those of hosts that have not reported. */
  readonly wanted: number;
  readonly running: number;
  readonly failing: number;
  readonly hosts: number;
  /** Number of those that no member in the reports has to run. */
  readonly unreported: number;
  readonly shortForMs: number;
  /** A few of those that do not run, the failing ones first. */
  readonly missing: readonly (MissingWorker & { readonly node: string })[];
  readonly problem: string | undefined;
}

export function findWorkers({ reports }: ClusterReport): WorkerSummary[] {
  const known = reports.flatMap((report) =>
    entitiesOf(report).flatMap((each) => (each.wantedWorkers === undefined ? [] : { ...each, node: report.node })),
  );
  return Array.from(
    Map.groupBy(known, ({ type }) => type),
    ([type, same]) => {
      const hosts = same.flatMap(({ host, node }) => (host?.workers ? { ...host.workers, node: addressOf(node) } : []));
      const sum = (field: "wanted" | "running" | "failing") => hosts.reduce((total, host) => total + host[field], 0);
      const all = Math.max(sum("wanted"), ...same.map(({ wantedWorkers = 0 }) => wantedWorkers));
      const hostCount = Math.max(...same.map(({ hostedBy }) => hostedBy?.length ?? 0));
      const missing = hosts.flatMap(({ missing = [], node }) => missing.map((worker) => ({ ...worker, node })));
      return {
        type,
        total: all,
        wanted: hosts.length < hostCount ? sum("wanted") : all,
        running: sum("running"),
        failing: sum("failing"),
        hosts: hostCount,
        unreported: all - sum("wanted"),
        shortForMs: Math.max(0, ...hosts.map(({ shortForMs }) => shortForMs)),
        missing: missing.sort((one, other) => other.failures - one.failures || other.forMs - one.forMs),
        problem: hosts.find(({ problem }) => problem !== undefined)?.problem,
      };
    },
  );
}

const WAITS: Readonly<Record<MissingWorker["waitsFor"], { readonly text: string; readonly todo: string }>> = {
  backoff: {
    text: "fails",
    todo: "Correct run(), or what it needs; it is started again. To try now, add --restart to this command.",
  },
  rate: { text: "waits for its turn", todo: "Wait, or raise startsPerSecond." },
  starting: {
    text: "is starting",
    todo: "Find what its start, or the end of its last instance, waits for. If it hangs, add --restart --force to this command.",
  },
  owner: { text: "waits for its owner", todo: "Find what the move of its key waits for, or why its node is cut off." },
};

/** `fails (3 times): connect ECONNREFUSED` */
export function missingText({ error, failures, forMs, waitsFor }: MissingWorker): string {
  if (failures === 0) return `${WAITS[waitsFor]?.text}, for ${duration(forMs)}`;
  return `has failed ${count(failures, "time")} in a row${error ? `: ${error}` : ""}`;
}

export function workerFindings(clusterReport: ClusterReport): RelatedFinding[] {
  return findWorkers(clusterReport).flatMap((summary) => findingOf(summary, clusterReport) ?? []);
}

function findingOf(summary: WorkerSummary, clusterReport: ClusterReport): RelatedFinding | undefined {
  const { hosts, missing, problem, running, shortForMs, type, unreported, wanted } = summary;
  const [first] = missing;
  const lacking = wanted - running;
  const what = `${grouped(lacking)} of ${count(wanted, "worker")} of the type ${type} ${lacking === 1 ? "does" : "do"} not run.`;
  if (hosts === 0 && wanted > 0) {
    return {
      code: "WORKERS_NOT_HOSTED",
      severity: "warning",
      what,
      todo: "No node hosts the type. Start one that does.",
      follows: ["members"],
    };
  }
  if (problem !== undefined) {
    return {
      code: "WORKER_KEYS_UNAVAILABLE",
      severity: "warning",
      what: `The keys of the workers ${type} cannot be loaded or changed, so some may not run.`,
      todo: "Check the store. They start when it works again.",
      more: problem,
      follows: ["the store"],
    };
  }
  if (first !== undefined && (first.failures > 0 || shortForMs >= PATIENCE_MS)) {
    const waitsFor = first.failures > 0 ? "backoff" : first.waitsFor;
    return {
      code: "WORKERS_MISSING",
      severity: waitsFor === "rate" ? "notice" : "warning",
      what,
      todo: WAITS[waitsFor]?.todo ?? WAITS.owner.todo,
      more: `${keyTitle(type, first.key)} on ${first.node} ${missingText(first).replace(/[^.…。]$/u, "$&.")}`,
      follows: waitsFor === "owner" ? ["members"] : ["the store"],
      ...about(type, first.key),
    };
  }
  const todo = "They start when their node has responded, has left or is down.";
  if (shortForMs >= PATIENCE_MS)
    return { code: "WORKERS_MISSING", severity: "warning", what, todo, follows: ["members"] };
  if (unreported === 0 || !isUnsettled(clusterReport)) return undefined;
  const unknown = `${count(unreported, "worker")} of the type ${type} may not run.`;
  return { code: "WORKERS_MISSING", severity: "notice", what: unknown, todo, follows: ["members"] };
}
