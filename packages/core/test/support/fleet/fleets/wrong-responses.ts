import { exponential, type Fleet, type Fleets } from "../fleet.ts";
import { FEW_CLIENTS, isFirst, ROOMY } from "./parts.ts";

const asSuccess = () => "ok" as const;
const asRejection = () => "rejected" as const;

/** After a minute, the first instances become black holes: they respond at once, by default with an empty success. */
function blackHoles(holes: number, instances: number): Partial<Fleet> {
  const isHole = (instance: number) => instance < holes;
  return {
    instances,
    slots: 80,
    clients: FEW_CLIENTS,
    seconds: 180,
    callsPerSecond: 200,
    workMs: exponential(200),
    fromMs: 60_000,
    fails: isHole,
    failsAs: asSuccess,
    isWatched: isHole,
  };
}

/** Instances that are fast because they do no work. Their speed must not attract more calls than calls in flight give them. */
export const WRONG_RESPONSES: Fleets = {
  "one 429, taken for a success": { clients: FEW_CLIENTS, fails: isFirst, failsAs: asSuccess },
  "one rejects, as in gRPC": { clients: FEW_CLIENTS, fails: isFirst, failsAs: asRejection },
  "2 instances, one rejects from the start, calls of 200 ms": {
    instances: 2,
    slots: 80,
    clients: FEW_CLIENTS,
    callsPerSecond: 200,
    workMs: exponential(200),
    startsTroubled: true,
    fails: isFirst,
    failsAs: asRejection,
    share: [0, 50],
  },

  "hole: 1 of 2 is empty at once": { ...blackHoles(1, 2), share: [0, 52], shareWithOneClient: [0, 93] },
  "hole: 1 of 2, from the start": { ...blackHoles(1, 2), fromMs: 0, share: [0, 52], shareWithOneClient: [0, 93] },
  "hole: 1 of 3": { ...blackHoles(1, 3), share: [0, 36], shareWithOneClient: [0, 68] },
  "hole: 2 of 4": { ...blackHoles(2, 4), share: [0, 53], shareWithOneClient: [0, 92] },
  "hole: 3 of 5": { ...blackHoles(3, 5), share: [0, 63], shareWithOneClient: [0, 96] },
  "hole: 2 of 3": { ...blackHoles(2, 3), share: [0, 71], shareWithOneClient: [0, 97.5] },
  "hole: 8 of 10": { ...blackHoles(8, 10), share: [0, 82], shareWithOneClient: [0, 97] },
  "hole: 2 of 3, from the start": { ...blackHoles(2, 3), fromMs: 0, share: [0, 71], shareWithOneClient: [0, 97.5] },

  "hole: 1 of 2 rejects": { ...blackHoles(1, 2), failsAs: asRejection, share: [0, 10] },
  "hole: 1 of 2 rejects, 20% 404 everywhere": {
    ...blackHoles(1, 2),
    notFound: 0.2,
    failsAs: asRejection,
    share: [0, 20],
  },
  "hole: 1 of 2 rejects half at once, and is empty otherwise": {
    ...blackHoles(1, 2),
    failsAs: (random) => (random() < 0.5 ? "rejected" : "ok"),
    share: [0, 53],
  },
  "hole: 2 of 3 reject": { ...blackHoles(2, 3), failsAs: asRejection, share: [0, 67] },
  "hole: fast with 2% errors, the other 50x slower": {
    ...ROOMY,
    instances: 2,
    callsPerSecond: 100,
    workMs: () => 10,
    slowdown: (instance) => (instance === 0 ? 1 : 50),
    fails: (instance, random) => instance === 0 && random() < 0.02,
    share: [0, 58],
  },
};
