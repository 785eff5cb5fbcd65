import { type Clock, systemClock } from "@rollcall/core";
import type { MemberProcess } from "@rollcall/membership/internal";
import { readProcess } from "@rollcall/membership/internal";

/** The host name and id of this process. Undefined in a simulation, which must not depend on the machine. */
export function ownProcess(clock: Clock): MemberProcess | undefined {
  if (clock !== systemClock) return undefined;
  return readProcess({ hostname: process.getBuiltinModule("node:os").hostname(), pid: process.pid });
}

export function heapBytes(): number {
  return process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit;
}
