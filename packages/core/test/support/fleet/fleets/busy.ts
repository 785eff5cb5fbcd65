import type { Fleets } from "../fleet.ts";
import { afterPause, FEW_CLIENTS } from "./parts.ts";

/** Services with little spare capacity or with ordinary pauses, in which a needless throttle makes the other instances queue. */
export const BUSY_FLEETS: Fleets = {
  "healthy 90%": { seconds: 30, callsPerSecond: 1_800 },
  "2 instances, healthy 80%": { instances: 2, clients: FEW_CLIENTS, seconds: 120, callsPerSecond: 320 },
  "85%, 3 instances": { instances: 3, clients: [1, 50, 300], seconds: 100, callsPerSecond: 510 },
  "85%, three are 2x slower": {
    clients: [1, 50, 300],
    seconds: 40,
    callsPerSecond: 1_450,
    slowdown: (instance) => (instance < 3 ? 2 : 1),
  },
  "85%, all pause 300 ms in 10 s in turn": {
    clients: [1, 50, 300],
    seconds: 40,
    callsPerSecond: 1_700,
    instanceWakesAt: (instance, now) => afterPause(now, 300, 1_000 * instance),
  },
  "85%, the clock jumps by an hour": {
    clients: FEW_CLIENTS,
    seconds: 25,
    callsPerSecond: 1_700,
    clockOffsetMs: (now) => (now > 10_000 ? 3_600_000 : 0),
  },
  "clients stall 500 ms in 10 s": {
    clients: [1, 10],
    clientWakesAt: (client, now) => afterPause(now, 500, 1_999 * client),
  },
};
