import type { ClusterSystem } from "@rollcall/cluster";
import { actorsOf } from "@rollcall/cluster/internal";
import { wallTime } from "@rollcall/core/internal";
import { CallRecorder } from "./call-recorder.js";

export type { CallRecorder } from "./call-recorder.js";

const RECORDERS = new WeakMap<object, CallRecorder>();

/** Records the calls that a node handles and makes, from the first call of this function until the system ends. */
export function recordCalls(system: ClusterSystem): CallRecorder {
  const actors = actorsOf(system);
  let recorder = RECORDERS.get(actors);
  if (recorder === undefined) {
    const { clock } = actors.node;
    recorder = new CallRecorder({ now: clock.now.bind(clock), origin: wallTime(clock) - clock.now() });
    RECORDERS.set(actors, recorder);
    actors.observeCalls(recorder);
  }
  return recorder;
}
