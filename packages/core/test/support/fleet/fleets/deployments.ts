import type { Random } from "@rollcall/core";
import { exponential, type Fleet, type Fleets } from "../fleet.ts";
import { FEW_CLIENTS, isFirst, longPolls, ROOMY, slowFirst } from "./parts.ts";

const CANARY_OF_1: Partial<Fleet> = {
  instances: 2,
  slots: 400,
  weight: (instance) => (instance === 0 ? 1 : 99),
  clients: FEW_CLIENTS,
  share: [0.75, 1.25],
};
const CANARY_OF_5: Partial<Fleet> = { ...ROOMY, instances: 5, weight: (instance) => (instance === 0 ? 4 : 19) };
const THREE_ZONES: Partial<Fleet> = {
  instances: 9,
  zones: 3,
  clients: [3, 48],
  callsPerSecond: 800,
  isWatched: (instance, client) => instance % 3 === client % 3,
};
const TWO_DISTANCES: Partial<Fleet> = {
  distanceMs: (instance) => (instance % 2 === 1 ? 30 : 1),
  clients: FEW_CLIENTS,
  seconds: 30,
  workMs: exponential(5),
};

const isGreen = (instance: number) => instance < 5;
const slowGreen = (factor: number): Partial<Fleet> => ({
  ...ROOMY,
  slowdown: (instance) => (isGreen(instance) ? factor : 1),
  isWatched: isGreen,
});
const steadyWork = (random: Random) => 4 + 2 * random();

/** An instance is five times slower after its restart, and warms up within 10 s. */
const coldSince = (restartsAt: (instance: number) => number) => (instance: number, now: number) =>
  now < restartsAt(instance) ? 1 : Math.max(1, 5 - (now - restartsAt(instance)) / 2_500);

/** Instances that differ on purpose: by their version, their age, their distance or their priority. */
export const DEPLOYMENTS: Fleets = {
  "cold new one": {
    seconds: 30,
    joins: true,
    slowdown: (instance, now) => (instance === 10 ? Math.max(1, 10 - (9 * (now - 5_000)) / 20_000) : 1),
  },
  "cold in turn, 60%": {
    clients: FEW_CLIENTS,
    callsPerSecond: 1_200,
    slowdown: coldSince((instance) => 5_000 + 5_000 * instance),
  },
  "cold all at once, 30%": { clients: FEW_CLIENTS, seconds: 30, callsPerSecond: 600, slowdown: coldSince(() => 5_000) },

  "canary of 1%": CANARY_OF_1,
  "canary of 1%, slower by half": { ...CANARY_OF_1, slowdown: slowFirst(1.5) },
  "canary of 1%, faster by half": { ...CANARY_OF_1, slowdown: slowFirst(0.5) },
  "canary of 1%, 5% long polls": { ...CANARY_OF_1, openMs: longPolls },
  "canary of 5%, 10x slower": {
    ...CANARY_OF_5,
    slowdown: slowFirst(10),
    share: [3.5, 5.5],
    shareWithOneClient: [0.7, 5.5],
  },
  "canary of 5%, rejects all": { ...CANARY_OF_5, fails: isFirst, failsAs: () => "rejected", share: [4.5, 5.5] },
  "canary of 5%, 10% of its calls fail": {
    ...CANARY_OF_5,
    fails: (instance, random) => instance === 0 && random() < 0.1,
    share: [3.8, 5.5],
  },
  "canary by count, 1 of 10, 2x slower": {
    ...ROOMY,
    slowdown: slowFirst(2),
    share: [8.5, 11],
    shareWithOneClient: [7, 11],
  },

  "blue and green 50/50, green 3x slower": { ...slowGreen(3), share: [47, 52], shareWithOneClient: [35, 52] },
  "blue and green 50/50, green 10x slower": { ...slowGreen(10), share: [43, 52], shareWithOneClient: [17, 52] },
  "blue and green, one each, green 5x slower": {
    ...ROOMY,
    instances: 2,
    slowdown: slowFirst(5),
    share: [42, 52],
    shareWithOneClient: [17, 52],
  },
  "blue and green 90/10, green 5x slower": {
    ...slowGreen(5),
    weight: (instance) => (isGreen(instance) ? 2 : 18),
    share: [9, 11],
    shareWithOneClient: [6, 11],
  },

  "distances of 1 and 30 ms": TWO_DISTANCES,
  "distances of 1 and 30 ms, share of the far": {
    ...TWO_DISTANCES,
    isWatched: (instance) => instance % 2 === 1,
    share: [30, 52],
  },
  "zones 2 and 40 ms away, half far": {
    ...ROOMY,
    distanceMs: (instance) => (instance < 5 ? 40 : 2),
    workMs: steadyWork,
    isWatched: (instance) => instance < 5,
    share: [47, 52],
    shareWithOneClient: [25, 52],
  },
  "zones 2 and 40 ms away, a third far, 80%": {
    instances: 9,
    slots: 1,
    distanceMs: (instance) => (instance < 3 ? 40 : 2),
    clients: FEW_CLIENTS,
    seconds: 30,
    callsPerSecond: 1_440,
    workMs: steadyWork,
  },
  "three zones, 5% long polls, share at home": { ...THREE_ZONES, openMs: longPolls, share: [80, 100] },
  "three zones, 40 open streams each, share at home": { ...THREE_ZONES, streams: 40, share: [90, 100] },
  "second priority beside a slow instance": {
    slots: 10_000,
    priority: (instance) => (instance < 8 ? 0 : 1),
    clients: FEW_CLIENTS,
    callsPerSecond: 600,
    slowdown: slowFirst(10),
    isWatched: (instance) => instance >= 8,
    share: [0, 0],
  },
};
