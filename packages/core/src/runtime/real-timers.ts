import { builtinModule } from "./builtin-module.js";

const timers = builtinModule("node:timers");

/**
 * A test may have installed its fake timers before this module loads. Those of Jest, Vitest and Sinon all come from
 * `@sinonjs/fake-timers`, whose fakes point to a clock that keeps the originals.
 */
function original<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  return Object(owner[name]).clock?.[`_${name}`] ?? owner[name];
}

/**
 * The functions of Node.js, whatever fake timers a test installs. Sockets, databases and other nodes run in real time, so
 * a node has to do the same.
 */
export const realTimers = {
  setTimeout: original(timers, "setTimeout") as (callback: () => void, delayMs: number) => NodeJS.Timeout,
  clearTimeout: original(timers, "clearTimeout") as (handle: NodeJS.Timeout) => void,
  setImmediate: original(timers, "setImmediate") as (callback: () => void) => NodeJS.Immediate,
  clearImmediate: original(timers, "clearImmediate") as (handle: NodeJS.Immediate) => void,
  hrtime: original(process, "hrtime") as () => [seconds: number, nanoseconds: number],
};

/** Use this instead of `process.nextTick`, which Jest's fake timers stop. */
export const nextTick: (callback: () => void) => void = original(process, "nextTick");

/** Use this instead of the global function, which Jest's fake timers stop. */
export const queueMicrotask: (callback: () => void) => void = original(globalThis, "queueMicrotask");

/** `process.hrtime` at the last look. Another function means that a test has installed or removed fake timers. */
let installed = realTimers.hrtime;
/** `nowMs`: how far a test has advanced the installed fake timers. `earlierMs`: the sum for all earlier fake timers. */
const skipped = { nowMs: 0, earlierMs: 0 };

/** The time by which tests have advanced their fake timers. It does not shrink when they restore the real timers. */
export function skippedMs(): number {
  const { hrtime } = process;
  if (hrtime === installed && hrtime === realTimers.hrtime) return skipped.earlierMs;
  // A fake counts from its installation.
  const [seconds, nanoseconds] = "clock" in hrtime ? hrtime() : [0, 0];
  const nowMs = seconds * 1_000 + nanoseconds / 1_000_000;
  if (hrtime !== installed || nowMs < skipped.nowMs) skipped.earlierMs += skipped.nowMs;
  installed = hrtime;
  skipped.nowMs = nowMs;
  return skipped.earlierMs + nowMs;
}
