import type { ScheduleExplanation } from "@rollcall/cluster/internal";
import { addressOf, count, excerpt, MAX_MESSAGE } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { firstFindings } from "./excerpts.js";
import { pastOf } from "./history.js";
import { serverOf } from "./mechanisms.js";
import type { RelatedFinding } from "./outages.js";
import { outageOf } from "./recovery.js";
import { jobsOf } from "./reported.js";
import { clockTime, duration } from "./text.js";

/** Follows the time of the next run while no known node has the job. */
export const IF_OWNED = ", if a node has the job by then";

/** A job resumes within this time after a fault has ended, and then finds the run that has no result. In milliseconds. */
const RESUME_MS = 30_000;

/** A job as all members report it. */
export interface JobSummary extends ScheduleExplanation {
  /** Address of the node that has the job. */
  readonly runsOn: string | undefined;
}

/** Jobs with trouble first, then by name. */
export function findJobs({ reports }: ClusterReport): JobSummary[] {
  const entries = reports.flatMap(({ node, explanation }) =>
    jobsOf(explanation).map((job) => ({ ...job, runsOn: job.here && addressOf(node) })),
  );
  const jobs = [...Map.groupBy(entries, ({ name }) => name).values()].flatMap((known) => {
    // The node that has the job knows best. Without it, the one that has heard the latest result does.
    const endedAt = ({ lastResult }: JobSummary) => Date.parse(lastResult?.endedAt ?? "") || 0;
    return known.find(({ here }) => here !== undefined) ?? known.sort((a, b) => endedAt(b) - endedAt(a)).slice(0, 1);
  });
  return jobs.sort((a, b) => Number(hasTrouble(b)) - Number(hasTrouble(a)) || (a.name < b.name ? -1 : 1));
}

function hasTrouble({ here, lastResult }: JobSummary): boolean {
  const isStuck = here?.isOverdue === true || here?.storeProblem !== undefined;
  return isStuck || here?.missedSince !== undefined || (lastResult?.failures ?? 0) > 0;
}

export function jobFindings(clusterReport: ClusterReport): Finding[] {
  const troubled = findJobs(clusterReport).filter(hasTrouble);
  const findings = troubled.map((job) => {
    if (job.here?.storeProblem !== undefined) return withoutStore(job);
    return job.here?.isOverdue ? overdue(job) : job.here?.missedSince ? missed(job) : failing(job, clusterReport);
  });
  return firstFindings(findings, "More jobs fail or are overdue.", "The metrics rollcall_job_* name them.");
}

function withoutStore({ here, name, runsOn }: JobSummary): RelatedFinding {
  return {
    follows: ["the store"],
    code: "JOB_STORE_FAILING",
    severity: "warning",
    what: `The job ${excerpt(name)} on ${runsOn} cannot use its store.`,
    todo: "Check the database, and the record of the job in it. No run begins until then.",
    more: excerpt(here?.storeProblem ?? "", MAX_MESSAGE),
  };
}

function overdue({ here, name, runsOn }: JobSummary): Finding {
  const skipped = here?.skipped ? ` This node has skipped ${count(here.skipped, "run")} of the job.` : "";
  return {
    code: "JOB_OVERDUE",
    severity: "warning",
    what: `A run of the job ${excerpt(name)} on ${runsOn} does not end.`,
    todo: "Find what it waits for, or restart that node. If the job needs this long, raise its option overdueMs.",
    more: `It began ${duration(here?.runningMs ?? 0)} ago.${skipped}`,
  };
}

function missed({ here, name }: JobSummary): Finding {
  return {
    code: "JOB_MISSED",
    severity: "warning",
    what: `The job ${excerpt(name)} has missed its run of ${here?.missedSince}.`,
    todo: 'No node could run it in time, or a member is unreachable. runNow() starts a run, and missed: "run-once" does so by itself.',
  };
}

function failing({ lastResult, name, nextRun, runsOn }: JobSummary, clusterReport: ClusterReport): Finding {
  const { endedAt = "", error, failures = 0, outcome } = lastResult ?? {};
  const inRow = failures > 1 ? `${count(failures, "run")} in a row have not succeeded. ` : "";
  const condition = runsOn === undefined ? IF_OWNED : "";
  const next =
    nextRun === undefined
      ? "No further run is due."
      : `The next run is at ${clockTime(Date.parse(nextRun))}${condition}.`;
  if (outcome === "lost") {
    const server = unavailableAround(Date.parse(endedAt), clusterReport);
    const cause = server
      ? ` by an outage of ${server}`
      : ": its node crashed, left, was suspended, or could not use its store";
    return {
      code: "JOB_INTERRUPTED",
      severity: "warning",
      what: `The last run of the job ${excerpt(name)} was cut short${cause}.`,
      todo: 'Check how far the run came. runNow() starts another one, and guarantee: "at-least-once" does so by itself.',
      more: `Noticed at ${clockTime(Date.parse(endedAt))}. ${inRow}${next}`,
    };
  }
  const why = error === undefined ? "" : `Error: ${excerpt(error, MAX_MESSAGE).replace(/[^.…。]$/u, "$&.")} `;
  return {
    code: "JOB_FAILING",
    severity: "warning",
    what: `The job ${excerpt(name)} fails.`,
    todo: `Correct the cause; the log says where the error was thrown.${runsOn ? ` The job is on ${runsOn} now.` : ""}`,
    more: `${why}${inRow}${next}`,
  };
}

/**
 * The server of the backend, if its outage explains a run that was found lost at this time. The result of a run does not say
 * why it was lost. So if a member has gone meanwhile, either can be the cause, and this function names none.
 */
function unavailableAround(noticedAt: number, { reports }: ClusterReport): string | undefined {
  const changes = reports.flatMap(pastOf);
  const witness = reports.find((report) => {
    const outage = outageOf(report);
    if (outage === undefined || noticedAt < outage.beganAt || noticedAt > outage.endedAt + RESUME_MS) return false;
    const meanwhile = changes.filter(({ at }) => at > outage.beganAt - RESUME_MS && at <= noticedAt);
    return !meanwhile.some(({ change }) => change === "down" || change === "leaving" || change === "unreachable");
  });
  return witness && serverOf(witness.explanation?.backend?.name, "database");
}
