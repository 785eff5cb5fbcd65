import type { Context } from "../state/context.js";
import { slowdown } from "../state/overload.js";
import type { Timer } from "../timing/timer-queue.js";

/** Timers run before sockets are read. So a deadline that is later than this waits one turn, in milliseconds. */
const LATE_MS = 10;

/**
 * Sets a timer for a step by which a node notices a partition. The other side takes over after a fixed time, so neither
 * stalls nor local health stretch such a step. Only a node with no instances to protect uses protocol time.
 *
 * @param run receives how late it is called. The next step has to be that much shorter, so that delays do not add up
 */
export function setDeadline(context: Context, inMs: number, run: (lateMs: number) => void): Timer {
  const { deadlines, ownsNothing, time, timerQueue } = context;
  if (ownsNothing?.()) return timerQueue.add(time.now + inMs * slowdown(context), () => run(0));
  const at = time.clockNow + inMs;
  const timer: Timer = { at, run: () => run(time.clockNow - at) };
  const ring = () => {
    const due = timer.run;
    timer.run = undefined;
    due?.();
  };
  deadlines.add(at, () => {
    if (time.clockNow - at > LATE_MS) deadlines.add(time.clockNow + 1, ring);
    else ring();
  });
  return timer;
}
