import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport } from "../../findings/cluster-report.js";
import { historyOf } from "../../findings/history.js";
import type { KeysReport, MembersReport, NodesReport } from "../../reports.js";
import { Access, RequestError } from "./net/access.js";
import { EventFeed } from "./net/event-feed.js";
import { VisibleTimer } from "./net/visible-timer.js";
import { byId } from "./view/dom.js";
import { EntityPanel } from "./view/entity-panel.js";
import { EventLog } from "./view/event-log.js";
import { type Failure, showFreshness, showPicture } from "./view/page.js";
import { SignIn } from "./view/sign-in.js";

/** Pause between an answer and the next question. Events cause earlier ones. */
const INTERVAL_MS = 5_000;
/** Several events often belong to one change. */
const AFTER_EVENT_MS = 250;
/** The node itself waits up to 2 s for the others. */
const TIME_LIMIT_MS = 8_000;

const access = new Access();
const panel = new EntityPanel(access);
const log = new EventLog();
let clusterReport: ClusterReport | undefined;
let keys: KeysReport | undefined;
let answeredAt: number | undefined;
let failure: Failure | undefined;
let frame = 0;

const timer = new VisibleTimer(ask, INTERVAL_MS);
const feed = new EventFeed({
  access,
  onEvent(event) {
    log.add(event);
    timer.runWithin(AFTER_EVENT_MS);
    show();
  },
  onLost: () => timer.runWithin(AFTER_EVENT_MS),
  onSilence: () => timer.runWithin(AFTER_EVENT_MS),
});
const signIn = new SignIn(access, () => {
  timer.isPaused = false;
});

async function ask(): Promise<void> {
  const signal = AbortSignal.timeout(TIME_LIMIT_MS);
  try {
    const [cluster, { nodes: reports, leftOut }, keysReport] = await Promise.all([
      access.read<MembersReport>("members", signal),
      access.read<NodesReport>("nodes", signal),
      access.read<KeysReport>("keys", signal),
    ]);
    keys = keysReport;
    panel.refresh();
    noteReturn(cluster);
    clusterReport = { cluster, reports, leftOut };
    log.fill(historyOf(clusterReport), feed.isSilent);
    answeredAt = Date.now();
    failure = undefined;
    signIn.hide();
    // The page may have been hidden while it waited for the answer.
    if (timer.isActive) void feed.open();
  } catch (error) {
    if (error instanceof RequestError && error.code === "UNAUTHORIZED") {
      timer.isPaused = true;
      signIn.show();
      return;
    }
    const reason = error instanceof RequestError ? error.message : "no connection";
    failure = { reason, since: failure?.since ?? Date.now() };
  }
  show();
}

/** Tells that the node answers again, and whether its process is another one. */
function noteReturn({ self }: MembersReport): void {
  if (clusterReport === undefined) return;
  if (clusterReport.cluster.self !== self) log.note(Date.now(), `${addressOf(self)} has restarted, and responds again`);
  else if (failure !== undefined) log.note(Date.now(), `${addressOf(self)} responds again`);
}

/** Shows the state before the browser paints next. In a hidden page, that is when it becomes visible. */
function show(): void {
  cancelAnimationFrame(frame);
  frame = requestAnimationFrame(() => {
    byId("silence").hidden = !feed.isSilent || failure !== undefined;
    if (!timer.isPaused) showPicture({ clusterReport, keys, failure, log, answeredAt });
  });
}

const pause = byId<HTMLButtonElement>("pause");
pause.addEventListener("click", () => {
  timer.isPaused = !timer.isPaused;
  pause.textContent = timer.isPaused ? "Continue" : "Pause";
  show();
});
setInterval(() => showFreshness({ answeredAt, failure, isPaused: timer.isPaused, isSilent: feed.isSilent }), 1_000);
timer.runWithin(0);
