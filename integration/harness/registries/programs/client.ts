/**
 * `client.ts SETUP`: subscribes, and can announce an instance; see {@link ClientSetup}. Prints each listing as a
 * line of JSON, and the size of its heap on SIGUSR2. SIGHUP changes its time of day. On SIGTERM it disposes
 * everything, and ends if nothing keeps it running.
 */

import { setTimeout as pause } from "node:timers/promises";
import {
  type Announcer,
  isDiscoveryError,
  type ServiceDiscovery,
  type ServiceInstance,
  supervise,
} from "@rollcall/core";
import { exponentialBackoff } from "@rollcall/core/adapter";
import { emit, openAdapter, readSetup } from "../../processes/parent.ts";
import type { ClientEvent, ClientSetup } from "../client-process.ts";

const ANNOUNCE_AGAIN_MS = 200;
const HOUR_MS = 3_600_000;
const SHIFTS_MS = [HOUR_MS, -24 * HOUR_MS];
const RealDate = Date;
let jumps = 0;

const { announce, ...adapter } = readSetup<ClientSetup>();
const say = emit<ClientEvent>;

const discovery = supervise(await openAdapter<ServiceDiscovery & Announcer>(adapter), {
  backoff: exponentialBackoff({ initialMs: 100, factor: 2, maxMs: 1_000 }),
  onChange({ state, lastError }) {
    if (state === "retrying" && lastError) say({ kind: "trouble", code: lastError.code });
  },
});

process.once("SIGTERM", async () => {
  // If the registry is unavailable, the failed withdrawal is reported, and the registration expires.
  await discovery[Symbol.asyncDispose]?.();
  say({ kind: "disposed" });
});
process.on("SIGUSR2", () => {
  globalThis.gc?.();
  say({ kind: "heap", bytes: process.memoryUsage().heapUsed });
});
process.on("SIGHUP", jump);

if (announce) void announceUntilItIsThere(announce);
for await (const listing of discovery.subscribe()) {
  say({ kind: "listing", ids: listing.map(({ id, host }) => id ?? host).sort() });
}

/** Repeats a failed announcement, as a cluster does. */
async function announceUntilItIsThere(self: ServiceInstance): Promise<void> {
  for (;;) {
    try {
      await discovery.announce(self, { report: ({ message }) => console.error(message) });
      return say({ kind: "announced" });
    } catch (error) {
      console.error((error as Error).message);
      if (isDiscoveryError(error) && error.code === "DISPOSED") return;
      await pause(ANNOUNCE_AGAIN_MS);
    }
  }
}

/** Changes the time of day by an hour forward, and the next time by a day back. */
function jump(): void {
  const shiftMs = SHIFTS_MS[jumps++ % SHIFTS_MS.length] as number;
  globalThis.Date = class extends RealDate {
    constructor(...parts: []) {
      super(...(parts.length === 0 ? ([RealDate.now() + shiftMs] as unknown as []) : parts));
    }
    static override now(): number {
      return RealDate.now() + shiftMs;
    }
  } as DateConstructor;
}
