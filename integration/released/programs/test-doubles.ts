/** A program for the fourth release, which is only compiled. Its tests have doubles of a context. */
import type { ActorContext, ActorStorage, KeyedActorContext, TimedActorContext } from "@rollcall/cluster/actors";
import { DistributedActor } from "@rollcall/cluster/actors";

declare function unused(): never;

const context: ActorContext = {
  id: unused(),
  signal: unused(),
  fence: 1,
  ref: unused,
  watchTermination: unused,
  stop: unused,
};
const alarms = { setAlarm: unused, getAlarm: unused, deleteAlarm: unused, clear: unused, flush: unused };
const storage: ActorStorage = { ...alarms, get: unused, set: unused, delete: unused, names: unused, as: unused };
const timed: TimedActorContext = { ...context, clock: unused(), now: () => 0, storage };

/** The step in ../README.md, for the doubles of each release. */
const doubles: [Partial<ActorContext>, Partial<TimedActorContext>] = [context, timed];

export class Tested extends DistributedActor {
  protected override get context(): KeyedActorContext {
    return (doubles[0] as KeyedActorContext) ?? (doubles[1] as KeyedActorContext);
  }
}
