import type { Invariant } from "./invariant.js";

/** What a node may use. */
export function resourceInvariants(): Invariant[] {
  return [boundedQueues(), boundedRetries()];
}

/** The maximum number of timers of a node: a base, and more per peer. */
const TIMERS = 20;
const TIMERS_A_PEER = 6;
/** The interval of checks while nothing changes, in milliseconds: `explain()` costs more than a quiet second. */
const QUIET_CHECK_MS = 5_000;

/** The data that a node keeps for others is bounded. */
function boundedQueues(): Invariant {
  let checkedAt = 0;
  return {
    name: "no queue grows without bound",
    check({ cluster, running, size, atRest, isQuiet, limits }) {
      if (isQuiet && !atRest && cluster.clock.now() - checkedAt < QUIET_CHECK_MS) return undefined;
      checkedAt = cluster.clock.now();
      // Former members may still be remembered, but not at rest.
      const peers = 2 * size + 2;
      for (const system of running) {
        const { membership, self } = system.cluster;
        const living = [...membership].filter(({ status }) => status !== "down").length;
        const associated = atRest ? living - 1 : peers;
        const { held, join } = system.cluster.explain();
        const timers = cluster.timersOf(system);
        const over = (what: string, is: number, most: number) =>
          is > most ? `${self} has ${is} ${what}, but at most ${most} are allowed` : undefined;
        const wrong =
          over("associations", held.associations, associated) ??
          over("buffered frames", held.bufferedFrames, held.associations * limits.bufferedFrames) ??
          // This includes connections that are being refused because there are too many.
          over("unauthenticated connections", held.strangers, 2 * limits.maxHandshakes) ??
          over("endpoints to join", join.endpoints.length, peers) ??
          over("concurrent attempts to join", join.attemptsUnderWay, join.maxConcurrentJoins) ??
          over("timers", timers, TIMERS + TIMERS_A_PEER * peers);
        if (wrong !== undefined) return wrong;
      }
      return undefined;
    },
  };
}

/** How often a host may dial each other host: in a burst, and per second after it. */
const BURST = 30;
const A_SECOND = 2;

/** A node that cannot reach others backs off. */
function boundedRetries(): Invariant {
  const credit = new Map<string, { atMs: number; dials: number; left: number }>();
  return {
    name: "retries are bounded",
    check({ cluster, size }) {
      const now = cluster.clock.now();
      const most = BURST * size;
      for (const [host, dials] of cluster.network.dials) {
        const known = credit.get(host) ?? { atMs: 0, dials: 0, left: most };
        const earned = (A_SECOND * size * (now - known.atMs)) / 1_000;
        const left = Math.min(most, known.left + earned) - (dials - known.dials);
        credit.set(host, { atMs: now, dials, left });
        if (left < 0) return `${host} dialled other hosts ${dials - known.dials} times in ${now - known.atMs} ms`;
      }
      return undefined;
    },
  };
}
