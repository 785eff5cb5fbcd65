import { exponential, type Fleets } from "../fleet.ts";
import { afterPause, FEW_CLIENTS, isFirst, slowFirst } from "./parts.ts";

const surge = (now: number) => (now > 10_000 && now < 30_000 ? 2_400 : 1_400);

/** Instances that are slow, hang or fail, and services that get more calls than they can serve. */
export const FAULTS: Fleets = {
  "one 10x slower": { slowdown: slowFirst(10) },
  "one 10x slower, no queue": { slots: 10_000, slowdown: slowFirst(10) },
  "one 10x slower for 25 s": {
    seconds: 130,
    callsPerSecond: 600,
    slowdown: (instance, now) => (instance === 0 && now < 30_000 ? 10 : 1),
    recoversAtMs: 30_000,
  },
  "one pauses 2 s in 10": { instanceWakesAt: (instance, now) => (instance === 0 ? afterPause(now, 2_000) : now) },
  "one 503": { fails: isFirst },
  "one 503 for half of its calls": {
    clients: FEW_CLIENTS,
    fails: (instance, random) => instance === 0 && random() < 0.5,
  },
  "one hangs": { hangs: isFirst },
  "one hangs, 30 s timeout": { seconds: 120, callsPerSecond: 500, timeoutMs: 30_000, hangs: isFirst },
  "one hangs, abort()": { aborts: true, hangs: isFirst },
  "5% fail everywhere, one 10x slower": {
    clients: FEW_CLIENTS,
    slowdown: slowFirst(10),
    fails: (_, random) => random() < 0.05,
  },

  "2 instances, one 10x slower": {
    instances: 2,
    clients: FEW_CLIENTS,
    seconds: 200,
    callsPerSecond: 120,
    slowdown: slowFirst(10),
  },
  "3 instances, one 10x slower": {
    instances: 3,
    clients: FEW_CLIENTS,
    seconds: 120,
    callsPerSecond: 240,
    slowdown: slowFirst(10),
  },
  "3 instances, one hangs": { instances: 3, clients: FEW_CLIENTS, seconds: 120, callsPerSecond: 240, hangs: isFirst },
  "1,000 instances, 20 are 10x slower": {
    instances: 1_000,
    slots: 1,
    clients: [1, 10],
    seconds: 40,
    callsPerSecond: 4_000,
    workMs: exponential(100),
    slowdown: (instance) => (instance < 20 ? 10 : 1),
  },

  "calls of 500 ms, one 10x slower": {
    slots: 8,
    seconds: 400,
    callsPerSecond: 80,
    workMs: exponential(500),
    timeoutMs: 30_000,
    slowdown: slowFirst(10),
  },
  "calls of 3 s, one 3x slower": {
    slots: 16,
    seconds: 900,
    callsPerSecond: 32,
    workMs: exponential(3_000),
    timeoutMs: 60_000,
    slowdown: slowFirst(3),
  },
  "calls of 10 s, one 10x slower": {
    seconds: 10_000,
    callsPerSecond: 2,
    workMs: exponential(10_000),
    timeoutMs: 300_000,
    slowdown: slowFirst(10),
  },
  "one call a minute, healthy": { clients: [1], seconds: 120_000, callsPerSecond: 1 / 60, share: [9, 11] },
  "one call a minute, one hangs": { clients: [1], seconds: 120_000, callsPerSecond: 1 / 60, hangs: isFirst },
  "one call a minute, one 10x slower": {
    clients: [1],
    seconds: 120_000,
    callsPerSecond: 1 / 60,
    slowdown: slowFirst(10),
  },

  "overload 120% for 20 s": { callsPerSecond: surge },
  "overload 120% for 20 s, 1 s timeout": { callsPerSecond: surge, timeoutMs: 1_000 },
  "overload 105%, shed at 8": { maxQueue: 8, clients: [1, 5], seconds: 25, callsPerSecond: 2_100 },
  "overload 130%, shed at 8": { maxQueue: 8, seconds: 20, callsPerSecond: 2_600 },
  "overload 200%, shed at 8": { maxQueue: 8, clients: FEW_CLIENTS, seconds: 15, callsPerSecond: 4_000 },
  "all stall 3 s, 1 s timeout, 80%": {
    seconds: 40,
    callsPerSecond: 1_600,
    timeoutMs: 1_000,
    instanceWakesAt: (_, now) => (now > 8_000 && now < 11_000 ? 11_000 : now),
  },
};
