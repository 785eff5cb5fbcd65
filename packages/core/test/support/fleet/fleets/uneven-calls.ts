import type { Random } from "@rollcall/core";
import { exponential, type Fleets } from "../fleet.ts";
import { FEW_CLIENTS, longPolls, ROOMY, slowFirst } from "./parts.ts";

const shortOrLong = (longPart: number) => ({
  clients: FEW_CLIENTS,
  workMs: (random: Random) => (random() < longPart ? 2_000 : 2),
  timeoutMs: 30_000,
});
const rarelyLong = (random: Random) => (random() < 0.005 ? 3_000 : exponential(20)(random));

/** Calls whose time or outcome depends on the request. They mislead a rule that goes by latency or by calls in flight. */
export const UNEVEN_CALLS: Fleets = {
  "2 ms or 2 s, 2% long, 70%": { ...shortOrLong(0.02), slots: 8, seconds: 40, callsPerSecond: 1_330 },
  "2 ms or 2 s, 10% long, 70%": { ...shortOrLong(0.1), slots: 16, callsPerSecond: 555 },
  "2 ms or 2 s, half long, 70%": { ...shortOrLong(0.5), slots: 32, seconds: 120, callsPerSecond: 224 },
  "1 in 200 takes 3 s, 85%": { slots: 8, clients: FEW_CLIENTS, seconds: 40, callsPerSecond: 1_950, workMs: rarelyLong },
  "1 in 200 takes 3 s, 3 instances, 85%": {
    instances: 3,
    slots: 8,
    clients: FEW_CLIENTS,
    seconds: 120,
    callsPerSecond: 585,
    workMs: rarelyLong,
  },

  "5% long polls, 70%": { clients: FEW_CLIENTS, callsPerSecond: 1_470, openMs: longPolls },
  "5% long polls, one 10x slower": { clients: FEW_CLIENTS, openMs: longPolls, slowdown: slowFirst(10) },
  "1% downloads, 70%": {
    clients: FEW_CLIENTS,
    seconds: 40,
    callsPerSecond: 1_410,
    openMs: (random) => (random() < 0.01 ? 2_000 + 20_000 * random() : undefined),
  },
  "3 open streams each, 4 instances, 70%": { instances: 4, clients: FEW_CLIENTS, callsPerSecond: 560, streams: 3 },
  "10% streams stay open, a new instance": {
    clients: FEW_CLIENTS,
    openMs: (random) => (random() < 0.1 ? Infinity : undefined),
    fromMs: 20_000,
    joins: true,
    isWatched: (instance) => instance === 10,
    share: [7, 12],
  },
  "half are streams of up to a minute, 85%": {
    clients: FEW_CLIENTS,
    seconds: 25,
    callsPerSecond: 3_400,
    openMs: (random) => (random() < 0.5 ? 60_000 * random() : undefined),
  },

  "30% 404 everywhere, 85%": { clients: FEW_CLIENTS, seconds: 20, callsPerSecond: 2_430, notFound: 0.3 },
  "30% 404 everywhere, one 10x slower": {
    clients: FEW_CLIENTS,
    seconds: 40,
    callsPerSecond: 1_400,
    notFound: 0.3,
    slowdown: slowFirst(10),
  },
  "5% 404 everywhere, 2 instances, one 5x slower, its share": {
    instances: 2,
    clients: [1],
    seconds: 200,
    callsPerSecond: 120,
    notFound: 0.05,
    slowdown: slowFirst(5),
    share: [0, 32],
  },

  "half of the calls have keys, 70%": {
    clients: FEW_CLIENTS,
    seconds: 30,
    callsPerSecond: 1_400,
    key: (random) => (random() < 0.5 ? Math.floor(random() * 10_000) : undefined),
  },
  "one user's key, 404": {
    ...ROOMY,
    userCall: (random) => (random() < 0.2 ? { key: "one user", ms: 1, outcome: "rejected" } : undefined),
    share: [9, 11],
  },
  "one user's key, 400 ms": {
    ...ROOMY,
    userCall: (random) => (random() < 0.005 ? { key: "one user", ms: 400, outcome: "ok" } : undefined),
    share: [9, 11],
    shareWithOneClient: [5, 11],
  },
  "one user, bursts of 404, 85%": {
    clients: FEW_CLIENTS,
    seconds: 25,
    callsPerSecond: 1_700,
    userCall: (_, now) => (now % 2_000 < 100 ? { ms: 1, outcome: "rejected" } : undefined),
  },
  "one user, 2% requests of 2 s, 85%": {
    clients: FEW_CLIENTS,
    seconds: 25,
    callsPerSecond: 1_730,
    userCall: (random) => (random() < 0.02 ? { ms: 2_000, outcome: "ok" } : undefined),
  },
};
