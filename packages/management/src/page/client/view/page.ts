import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "../../../findings/cluster-report.js";
import { findAll } from "../../../findings/find-all.js";
import { reachabilityMatrix } from "../../../findings/reachability.js";
import { clockTime, duration } from "../../../findings/text.js";
import type { KeysReport } from "../../../reports.js";
import { callsView } from "./calls.js";
import { byId, type Child, element, update } from "./dom.js";
import type { EventLog, LogEntry } from "./event-log.js";
import { keysView } from "./keys.js";
import { matrixView } from "./matrix.js";
import { membersView } from "./members.js";
import { outsidersView } from "./outsiders.js";
import { ownedView } from "./owned.js";
import { verdictView } from "./verdict.js";
import { workView } from "./work.js";

/** Why the node that serves the page does not answer. */
export interface Failure {
  readonly reason: string;
  readonly since: number;
}

export interface Shown {
  readonly clusterReport: ClusterReport | undefined;
  readonly keys: KeysReport | undefined;
  readonly failure: Failure | undefined;
  readonly log: EventLog;
  /** When the report came. */
  readonly answeredAt: number | undefined;
}

/** Shows everything that is known. */
export function showPicture({ clusterReport, keys, failure, log, answeredAt }: Shown): void {
  const lost = failure === undefined ? [] : [noAnswer(failure, clusterReport, answeredAt)];
  const findings = [...lost, ...(clusterReport === undefined ? [] : findAll(clusterReport))];
  const [first] = findings;
  const headline = first === undefined || first.severity === "notice" ? "The cluster is well." : first.what;
  const system = clusterReport?.cluster.self.split("@")[0] ?? "Rollcall";
  document.title = `${headline.replace(/\.$/, "")} – ${system}`;
  const announcement = byId("announcement");
  // Screen readers read each change aloud.
  if (announcement.textContent !== headline) announcement.textContent = headline;
  update(byId("verdict"), ...verdictView(clusterReport, findings, log.entries[0]?.at));
  if (clusterReport === undefined) return;

  byId("details").hidden = false;
  byId("system").textContent = system;
  byId("source").textContent = addressOf(clusterReport.cluster.self);
  const matrix = reachabilityMatrix(clusterReport);
  update(byId("members"), ...membersView(clusterReport, matrix, log.leaderSince(clusterReport.cluster.leader)));
  update(byId("reachability"), ...matrixView(matrix));
  update(byId("outsiders"), ...outsidersView(clusterReport));
  update(byId("owned"), ...ownedView(clusterReport));
  const types = keys?.types.map(({ type }) => element("option", { "data-key": type }, type)) ?? [];
  byId("keys-section").hidden = types.length === 0;
  update(byId("look-up-type"), ...types);
  if (keys !== undefined) update(byId("keys"), ...keysView(keys));
  update(byId("work"), ...workView(clusterReport));
  update(byId("calls"), ...callsView(clusterReport));
  update(byId("events"), ...eventsView(log.entries));
}

function noAnswer(
  { reason, since }: Failure,
  clusterReport: ClusterReport | undefined,
  answeredAt: number | undefined,
): Finding {
  const others = (clusterReport?.cluster.members ?? []).filter(({ isSelf }) => !isSelf).map(({ address }) => address);
  return {
    code: "MANAGEMENT_UNREACHABLE",
    severity: "critical",
    what: `This node has not responded since ${clockTime(since)}: ${reason}.`,
    todo: `The page tries again. If it lasts, check the process of this node, and open the page of another one.`,
    more:
      answeredAt === undefined
        ? undefined
        : `Below is the state of ${clockTime(answeredAt)}. Other members: ${others.join(", ") || "none"}.`,
  };
}

export interface Freshness {
  readonly answeredAt: number | undefined;
  readonly failure: Failure | undefined;
  readonly isPaused: boolean;
  /** Whether the stream of events carries nothing. */
  readonly isSilent: boolean;
}

/** Says how old the shown state is. Runs every second. */
export function showFreshness({ answeredAt, failure, isPaused, isSilent }: Freshness): void {
  if (answeredAt === undefined) return;
  const state = isPaused ? "Paused" : failure !== undefined ? "No response" : isSilent ? "No events" : "Live";
  const text = `${state}, updated ${duration(Date.now() - answeredAt)} ago`;
  const target = byId("freshness");
  if (target.textContent !== text) target.textContent = text;
}

function eventsView(entries: readonly LogEntry[]): Child[] {
  if (entries.length === 0) return [element("p", {}, "Nothing has changed yet.")];
  return [
    element(
      "ol",
      { class: "log", tabindex: 0, "aria-label": "Events, newest first" },
      ...entries.map(({ number, at, text, isBad }) =>
        element("li", { "data-key": number }, timeElement(at), element("span", { class: isBad && "bad" }, text)),
      ),
    ),
  ];
}

/** With the complete time in UTC, as in most logs, for the pointer. */
function timeElement(at: number): HTMLElement {
  const exact = new Date(at).toISOString();
  return element("time", { datetime: exact, title: exact }, clockTime(at));
}
