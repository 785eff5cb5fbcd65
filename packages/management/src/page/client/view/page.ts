import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "../../../findings/cluster-report.js";
import { findAll } from "../../../findings/find-all.js";
import { reachabilityMatrix } from "../../../findings/reachability.js";
import { clockTime, enumerate } from "../../../findings/text.js";
import type { KeysReport } from "../../../reports.js";
import type { Picture } from "../net/look.js";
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

/** Why the page gets no reports. */
export interface Failure {
  readonly reason: string;
  readonly since: number;
}

export interface Shown {
  /** The latest one. It is old if there is a failure. */
  readonly picture: Picture | undefined;
  readonly failure: Failure | undefined;
  readonly log: EventLog;
}

/** Shows everything that is known. @returns the headline */
export function showPicture({ picture, failure, log }: Shown): string {
  const { clusterReport, keys } = picture ?? {};
  // Old findings would read as present ones.
  const findings = failure ? [noResponse(failure, clusterReport)] : clusterReport ? findAll(clusterReport) : [];
  const [first] = findings;
  const headline = first === undefined || first.severity === "notice" ? "The cluster is well." : first.what;
  const announcement = byId("announcement");
  // Screen readers read each change aloud.
  if (announcement.textContent !== headline) announcement.textContent = headline;
  update(byId("verdict"), ...verdictView(clusterReport, findings, log.entries[0]?.at));
  if (clusterReport !== undefined) showDetails(clusterReport, keys, log);
  return headline;
}

function showDetails(clusterReport: ClusterReport, keys: KeysReport | undefined, log: EventLog): void {
  byId("details").hidden = false;
  byId("system").textContent = clusterReport.cluster.self.split("@")[0] ?? "";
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

/** The page cannot tell whether the node, a proxy or the network is at fault, unless the browser says so. */
function noResponse({ reason, since }: Failure, clusterReport: ClusterReport | undefined): Finding {
  const code = "MANAGEMENT_UNREACHABLE";
  if (!navigator.onLine) {
    const what = "This browser is offline, so the state of the cluster is unknown.";
    return { code, severity: "warning", what, todo: "Check the network of this computer. The page tries again." };
  }
  const members = clusterReport?.cluster.members.map(({ address }) => address);
  return {
    code,
    severity: "critical",
    what: `This page has had no response since ${clockTime(since)}: ${reason}.`,
    todo: "The page tries again. If it lasts, check the node that serves it and the way there, or open the page of another node.",
    more: members && `The members were ${enumerate(members)}.`,
  };
}

function eventsView(entries: readonly LogEntry[]): Child[] {
  if (entries.length === 0) return [element("p", {}, "Nothing has changed yet.")];
  return [
    element(
      "ol",
      { class: "log", tabindex: 0, "aria-label": "Events, newest first" },
      ...entries.map(({ key, at, text, isBad }) =>
        element("li", { "data-key": key }, timeElement(at), element("span", { class: isBad && "bad" }, text)),
      ),
    ),
  ];
}

/** With the complete time in UTC, as in most logs, for the pointer. */
function timeElement(at: number): HTMLElement {
  const exact = new Date(at).toISOString();
  return element("time", { datetime: exact, title: exact }, clockTime(at));
}
