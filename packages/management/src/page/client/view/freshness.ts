import type { ClusterReport } from "../../../findings/cluster-report.js";
import { pastOf } from "../../../findings/history.js";
import { ownEnd } from "../../../findings/join-findings.js";
import { clockTime, duration } from "../../../findings/text.js";
import type { Picture } from "../net/look.js";
import { byId } from "./dom.js";

/**
 * The page pauses for 2 s, and the node waits up to 2 s for a silent member. So reports arrive more often than this, unless
 * the tab was hidden, the computer slept, or a request hangs.
 */
const LIVE_MS = 6_000;

export interface Freshness {
  readonly picture: Picture | undefined;
  readonly headline: string | undefined;
  readonly hasFailed: boolean;
  readonly isPaused: boolean;
}

/** Says how old the shown state is, and marks it if it is old. The title of the tab keeps no old verdict either. */
export function showFreshness({ picture, headline, hasFailed, isPaused }: Freshness): void {
  if (headline === undefined) return;
  const receivedAt = picture?.receivedAt;
  const endedAt = picture && endOf(picture.clusterReport);
  const isStopped = isPaused || document.hidden;
  const isOld = receivedAt !== undefined && (isStopped || hasFailed || Date.now() - receivedAt > LIVE_MS);
  const title = isOld && (isStopped || !hasFailed) ? "Not up to date" : headline.replace(/\.$/, "");
  document.title = `${title} – ${byId("system").textContent}`;
  byId("old").hidden = !isOld && endedAt === undefined;
  if (receivedAt === undefined) return;
  const state = isPaused ? "Paused" : hasFailed ? "No response" : isOld ? "Waiting" : "Live";
  write("freshness", `${state}, updated ${duration(Date.now() - receivedAt)} ago`);
  write("old", `Not up to date: this is the state of ${clockTime(endedAt ?? receivedAt)}.`);
}

/** A node that is no longer a member still responds, but with the cluster as it has last seen it. */
function endOf(clusterReport: ClusterReport): number | undefined {
  return ownEnd(clusterReport) && pastOf(clusterReport.reports[0])[0]?.at;
}

/** Keeps a selection if the text is the same. */
function write(id: string, text: string): void {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}
