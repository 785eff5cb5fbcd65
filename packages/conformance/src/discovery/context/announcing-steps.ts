import {
  type Announcement,
  type Listing,
  type ServiceDiscovery,
  type ServiceInstance,
  sleep,
  systemClock,
} from "@rollcall/core";
import { check, find, outcome, show, showError, timeOut, within } from "../../verdict.js";
import type { CaseContext } from "./case-context.js";
import type { Watcher } from "./watcher.js";

export const APPEARS = "announce resolves once the mechanism lists the instance for others";
export const GONE = "withdrawing removes the instance from the registry";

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
  const isReached = (listing: Listing) => {
    see(listing);
    return (find(listing, instance) === undefined) === (is === "gone");
  };
  if (await sees(context, withinMs, isReached)) return;
  timeOut(`${show([instance])} was still ${is === "gone" ? "listed" : "missing"} after ${withinMs} ms: ${advice}.`);
}

/** Checks with lookups for `quietMs` that an instance is not listed. */
export async function staysGone(context: CaseContext, instance: ServiceInstance, advice: string): Promise<void> {
  const isListed = await sees(context, context.timing.quietMs, (listing) => lists(listing, instance, {}));
  check(!isListed, `${show([instance])} is listed: ${advice}.`);
}

/** Waits until the lookups of a discovery succeed again. Its client may need some attempts to reconnect. */
export async function looksUpAgain(context: CaseContext, discovery: ServiceDiscovery, advice: string): Promise<void> {
  const { settleMs } = context.timing;
  for (const end = performance.now() + settleMs; ; await sleep(systemClock, 20)) {
    const seen = await outcome(discovery.lookup(), settleMs);
    if (seen.state === "fulfilled") return;
    if (performance.now() < end) continue;
    const how = seen.state === "rejected" ? `fail with ${showError(seen.reason)}` : "hang";
    timeOut(`after ${settleMs} ms, the lookups of the announcing discovery still ${how}: ${advice}.`);
  }
}

export async function setReady(announcement: Announcement, isReady: boolean): Promise<void> {
  check(announcement.setReady, "the announcement has no setReady(): use defineDiscovery.");
  await announcement.setReady(isReady);
}

type Metadata = Readonly<Record<string, string>>;

/** Waits until the address of an instance is listed with at least these metadata. */
export async function listedAs(context: CaseContext, self: ServiceInstance, metadata: Metadata, advice: string) {
  const { settleMs } = context.timing;
  if (await sees(context, settleMs, (listing) => lists(listing, self, metadata))) return;
  timeOut(`${show([self])} was not listed with ${JSON.stringify(metadata)} after ${settleMs} ms: ${advice}.`);
}

/** Whether all lookups during `quietMs` list the address of an instance with at least these metadata. */
export async function staysAs(context: CaseContext, self: ServiceInstance, metadata: Metadata): Promise<boolean> {
  return !(await sees(context, context.timing.quietMs, (listing) => !lists(listing, self, metadata), 2));
}

function lists(listing: Listing, self: ServiceInstance, metadata: Metadata): boolean {
  const found = find(listing, self);
  return found !== undefined && Object.entries(metadata).every(([name, value]) => found.metadata?.[name] === value);
}

/** Whether a lookup of another discovery matches within this time. */
async function sees(
  context: CaseContext,
  withinMs: number,
  matches: (listing: Listing) => boolean,
  pauseMs = 20,
): Promise<boolean> {
  const other = await context.create();
  const end = performance.now() + withinMs;
  while (!matches(await other.lookup())) {
    if (performance.now() > end) return false;
    await sleep(systemClock, pauseMs);
  }
  return true;
}
