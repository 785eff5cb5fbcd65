/** The invariants of scenarios with ordinary applications. Each name begins with its topic. */
export const APPLICATION_RULES = Object.freeze({
  keepsState: "state: only a key that still works when the time is up loses its state",
  rightState: "state: no state is wrong or stale, and no stored count goes back",
  countsLoss: "state: terminated.lostStates counts each lost state",
  withinGrace: "waits: a leave ends within its grace period",
  noFailure:
    "calls: only calls that depend on the shard of a hanging or lost key, or call back to a leaving node, fail",
});
