import { setMaxListeners } from "node:events";
import type { ClusterSystem } from "@rollcall/cluster";
import { endOf } from "@rollcall/cluster/internal";

const SIGNALS = new WeakMap<ClusterSystem, AbortSignal>();

/**
 * Aborts when the system has ended, with the `reason` of its termination. A signal can remove a listener, whereas the
 * promise of the termination would keep each closed server in memory.
 */
export function endSignalOf(system: ClusterSystem): AbortSignal {
  const known = SIGNALS.get(system);
  if (known !== undefined) return known;
  const ended = new AbortController();
  setMaxListeners(0, ended.signal);
  void endOf(system).then(({ reason }) => ended.abort(reason));
  SIGNALS.set(system, ended.signal);
  return ended.signal;
}
