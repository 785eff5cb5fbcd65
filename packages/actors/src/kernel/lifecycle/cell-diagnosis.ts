import { suspendedText } from "../calls/call-errors.js";
/** What callers are told when an actor delays or refuses their calls. */

import { Refusal } from "../errors/actor-error.js";
import { titleOf } from "../errors/actor-title.js";
import type { Limit } from "./admission-control.js";
import { type HeldCell, heldBy } from "./held-by.js";
import type { WaitingBytes } from "./waiting-bytes.js";

const LESS_LOAD = "Call it less often, spread its work over more actors, or make it reentrant if it waits for I/O.";

interface DiagnosedCell extends HeldCell {
  readonly current: string;
  readonly waiting: number;
  readonly runningMs: number | undefined;
  readonly isOverloaded: boolean;
  readonly isStopping: boolean;
  isBusy(): boolean;
}

export function explainDelay(cell: DiagnosedCell, isHookRunning: boolean, waitedMs: number): string | undefined {
  const holder = heldBy(cell);
  if (holder === "guard") return suspendedText(cell.group.guard);
  if (holder === "storage")
    return "Its node waits for its store to confirm that it is the owner. The store is slow, or the process has paused, as at a breakpoint.";
  if (!cell.isBusy()) return undefined;
  const others = cell.waiting === 1 ? "1 call waits" : `${cell.waiting} calls wait`;
  const line = cell.waiting === 0 ? "" : `, and ${others} for it`;
  const isCrowded = cell.isOverloaded && (cell.runningMs ?? 0) < waitedMs / 2;
  if (isCrowded) return `The actor gets more calls than it can handle${line}. ${LESS_LOAD}`;
  if (isHookRunning) return `The actor is still ${cell.isStopping ? "stopping" : "starting"}.`;
  const advice =
    "Give a timeout to whatever that method awaits. If it waits for this actor, or for one that waits for it, use a query or a send for one of the calls, or make one of the actors reentrant.";
  return `The actor is still handling ${cell.current}${line}. ${advice}`;
}

export function actorStopped(actor: string, cause: unknown): Refusal {
  return new Refusal("ACTOR_STOPPED", `${titleOf(actor)} has stopped and did not handle the call.`, { actor, cause });
}

/** @param calls the number of calls that wait for the actor */
export function mailboxFull(actor: string, limit: Limit, calls: number, memory: WaitingBytes): Refusal {
  return new Refusal("MAILBOX_FULL", explainLimit(titleOf(actor), limit, calls, memory), { actor });
}

function explainLimit(title: string, limit: Limit, calls: number, memory: WaitingBytes): string {
  if (limit === "bytes") return memory.whyFull(title);
  if (limit === "node")
    return `The node of ${title} gets more calls than its event loop can handle within their timeouts. Call less often, add nodes, or move computations to a worker thread.`;
  if (limit === "time") return `${title} gets more calls than it can handle within their timeouts. ${LESS_LOAD}`;
  return `${calls} calls wait for ${title}. ${LESS_LOAD} For bursts, raise settings.actors.mailboxSize.`;
}
