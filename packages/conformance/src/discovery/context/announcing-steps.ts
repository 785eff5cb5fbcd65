import { type Announcement, type Listing, type ServiceInstance, sleep, systemClock } from "@rollcall/core";
import { check, find, show, timeOut, within } from "../../verdict.js";
import type { CaseContext } from "./case-context.js";
import type { Watcher } from "./watcher.js";

export const APPEARS = "announce resolves once the mechanism lists the instance for others";

/** Announces through a new discovery. */
export async function announce(
  context: CaseContext,
  self: ServiceInstance,
  signal?: AbortSignal,
): Promise<Announcement> {
  const discovery = await context.createAnnouncer();
  return discovery.announce(self, signal === undefined ? {} : { signal });
}

/** Announces instance 1 and waits until another discovery lists it. */
export async function announced(context: CaseContext, signal?: AbortSignal) {
  const self = context.instance(1);
  const observer: Watcher = await context.settled();
  const discovery = await context.createAnnouncer();
  const announcement = await discovery.announce(self, signal === undefined ? {} : { signal });
  await observer.until([context.baselineInstance, self], APPEARS);
  return { self, observer, discovery, announcement };
}

export async function withdraw(context: CaseContext, announcement: Announcement): Promise<void> {
  const late = "withdrawing did not finish: resolve once the mechanism no longer lists the instance";
  await within(announcement[Symbol.asyncDispose](), context.timing.settleMs, late);
}

/**
 * Waits with lookups until an instance is listed, or no longer listed. A subscription may miss a short absence.
 *
 * @param advice follows "… was still (not) listed after … ms: "
 * @param see is called with each listing
 */
export async function waitUntil(
  context: CaseContext,
  instance: ServiceInstance,
  is: "listed" | "gone",
  withinMs: number,
  advice: string,
  see: (listing: Listing) => void = () => {},
): Promise<void> {
  const other = await context.create();
  const deadline = performance.now() + withinMs;
  for (;;) {
    const listing = await other.lookup();
    see(listing);
    if ((find(listing, instance) === undefined) === (is === "gone")) return;
    const state = is === "gone" ? "still listed" : "still missing";
    if (performance.now() > deadline) timeOut(`${show([instance])} was ${state} after ${withinMs} ms: ${advice}.`);
    await sleep(systemClock, 20);
  }
}

/** Checks with lookups for `quietMs` that an instance is not listed. */
export async function staysGone(context: CaseContext, instance: ServiceInstance, advice: string): Promise<void> {
  const other = await context.create();
  const end = performance.now() + context.timing.quietMs;
  do {
    const found = await other.lookup();
    check(find(found, instance) === undefined, `${show([instance])} is listed: ${advice}.`);
    await sleep(systemClock, 20);
  } while (performance.now() < end);
}
