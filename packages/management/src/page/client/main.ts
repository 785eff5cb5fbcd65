import { Access, RequestError } from "./net/access.js";
import { look, type Picture } from "./net/look.js";
import { VisibleTimer } from "./net/visible-timer.js";
import { byId } from "./view/dom.js";
import { EntityPanel } from "./view/entity-panel.js";
import { EventLog } from "./view/event-log.js";
import { showFreshness } from "./view/freshness.js";
import { type Failure, showPicture } from "./view/page.js";
import { SignIn } from "./view/sign-in.js";

/**
 * The pause between a response and the next request. The page holds no stream of events open: a browser has only six
 * connections to a server for all its tabs, and behind a load balancer a stream would show the view of another node.
 */
const INTERVAL_MS = 2_000;

const access = new Access();
const panel = new EntityPanel(access);
const log = new EventLog();
let picture: Picture | undefined;
let failure: Failure | undefined;
let headline: string | undefined;

const timer = new VisibleTimer(ask, INTERVAL_MS);
const signIn = new SignIn(access, () => {
  timer.isPaused = false;
});

async function ask(): Promise<void> {
  let next: Picture | undefined;
  try {
    next = await look(access);
    failure = undefined;
  } catch (error) {
    if (error instanceof RequestError && error.code === "UNAUTHORIZED") {
      timer.isPaused = true;
      signIn.show(error);
      return;
    }
    failure = { reason: reasonOf(error), since: failure?.since ?? Date.now() };
  }
  // The reader has pressed Pause while the request was under way.
  if (timer.isPaused) return;
  if (next !== undefined) {
    picture = next;
    log.read(next.clusterReport);
    signIn.hide();
  }
  panel.refresh();
  headline = showPicture({ picture, failure, log });
  tick();
}

function reasonOf(error: unknown): string {
  if (error instanceof RequestError) return error.message;
  if (error instanceof SyntaxError) return "a proxy sends another page, such as its login. Reload this one";
  return error instanceof DOMException && error.name === "TimeoutError" ? "requests time out" : "no connection";
}

function tick(): void {
  const { isPaused } = timer;
  showFreshness({ picture, headline, hasFailed: failure !== undefined, isPaused });
}

const pause = byId<HTMLButtonElement>("pause");
pause.addEventListener("click", () => {
  timer.isPaused = !timer.isPaused;
  pause.textContent = timer.isPaused ? "Continue" : "Pause";
  tick();
});
document.addEventListener("visibilitychange", tick);
setInterval(tick, 1_000);
timer.runNow();
