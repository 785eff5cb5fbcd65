/**
 * Tells a change that a watch has reported from a change that a poll has found.
 *
 * Core backs up each watch with lookups, so a subscription also shows what its watch misses, only later. In production,
 * that is up to 30 s later. But a new subscription polls every 5 s until a poll has found nothing new, and so a broken
 * watch would pass all cases that wait for `settleMs`.
 *
 * A change that arrives before that first poll has come from the watch. So a case first plays its changes at once, which
 * is all that a correct adapter needs. If a change is late, the machine may just be busy. The case then begins again, and
 * lets the first poll pass before it changes anything. That leaves the watch enough time on any machine.
 */
import { AssertionError } from "node:assert";
import { type Listing, type ServiceDiscovery, type ServiceInstance, sleep, systemClock } from "@rollcall/core";
import { DISCOVERY_DEFAULTS } from "@rollcall/core/adapter";
import { find, samePlaces, timeOut } from "../../verdict.js";
import type { CaseContext } from "./case-context.js";
import type { Watcher } from "./watcher.js";

const BEFORE_FIRST_POLL_MS = DISCOVERY_DEFAULTS.pollMs - 1_000;
export const AFTER_FIRST_POLL_MS = DISCOVERY_DEFAULTS.pollMs + 1_000;
/** After the first poll, the next lookup of core is at least 12 s away. */
const BEFORE_NEXT_POLL_MS = 10_000;
/** Core looks up within 200 ms of an event. The lookup for an earlier event must not find the next change. */
const PAUSE_MS = 250;

/** The steps of a case about a watch. */
export class UnaidedWatch {
  /** How long the watch may take for a change, in milliseconds. */
  readonly withinMs: number;
  readonly #context: CaseContext;
  readonly #quietMs: number;

  private constructor(context: CaseContext, quietMs: number, withinMs: number) {
    this.#context = context;
    this.#quietMs = quietMs;
    this.withinMs = Math.min(context.timing.settleMs, withinMs);
  }

  /** Runs a case, and runs it again with a new fixture if a change was late. */
  static async play(context: CaseContext, run: (watch: UnaidedWatch) => Promise<void>): Promise<void> {
    try {
      await run(new UnaidedWatch(context, 0, BEFORE_FIRST_POLL_MS));
    } catch (error) {
      if (!(error instanceof AssertionError && error.operator === "timeout")) throw error;
      await context.reopen();
      // `quietMs` has room for two polls of a discovery that only polls.
      const withinMs = Math.max(BEFORE_NEXT_POLL_MS, context.timing.quietMs);
      await run(new UnaidedWatch(context, AFTER_FIRST_POLL_MS, withinMs));
    }
  }

  /** Opens a subscription that has listed these instances. @param discovery default: a new one */
  async subscribe(registered: readonly ServiceInstance[], discovery?: ServiceDiscovery): Promise<Watcher> {
    const watcher = await this.#context.watching(discovery ?? (await this.#context.createWithoutPolling()), registered);
    await sleep(systemClock, this.#quietMs);
    return watcher;
  }

  /** Changes the registry, and waits until the subscription lists these instances, with their metadata `release`. */
  async reports(watcher: Watcher, change: () => Promise<void>, expected: Listing, advice: string): Promise<void> {
    await sleep(systemClock, PAUSE_MS);
    await change();
    const deadline = performance.now() + this.withinMs;
    const late = `the watch itself has to report this change, because the next poll can be 30 s away; ${advice}`;
    while (!matches(await watcher.next(late, this.withinMs), expected)) {
      if (performance.now() > deadline) timeOut(`no listing showed the change within ${this.withinMs} ms: ${late}.`);
    }
  }
}

function matches(listing: Listing, expected: Listing): boolean {
  const hasRelease = (instance: ServiceInstance) =>
    instance.metadata?.release === undefined ||
    find(listing, instance)?.metadata?.release === instance.metadata.release;
  return samePlaces(listing, expected) && expected.every(hasRelease);
}
