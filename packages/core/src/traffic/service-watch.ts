import { sourcesOf } from "../address/sources.js";
import { type SupervisedDiscovery, supervise } from "../combinators/supervise.js";
import { follow } from "../combinators/supervised-sources.js";
import { isSupervised, type Supervised, type SupervisionStatus } from "../combinators/supervision-status.js";
import { DiscoveryError, failure } from "../contract/discovery-error.js";
import type { Listing, ServiceDiscovery } from "../contract/service-discovery.js";
import { isReady, sameListing } from "../listings/listing.js";
import { removedFrom } from "../listings/removal.js";
import { openScope } from "../runtime/abort.js";
import { after, type Clock } from "../runtime/clock.js";
import { detached, onAbort } from "../runtime/detached.js";
import { DoubtedLosses } from "./doubted-losses.js";
import { metadataProblems } from "./metadata.js";
import { oncePerOutage } from "./outage-reports.js";
import { byReadiness } from "./readiness.js";

/** The instances that can get calls, at least one; or why there is none. */
export type Resolution =
  | { readonly ready: Listing }
  | {
      readonly error: DiscoveryError;
      /** Whether the discovery works. */
      readonly isListed: boolean;
    };

export interface WatchSettings {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly graceMs: number;
  /** Must not throw. */
  readonly report: (problem: DiscoveryError) => void;
}

/** Follows a discovery for clients, with one subscription that is open while there is a follower. */
export class ServiceWatch {
  readonly #discovery: SupervisedDiscovery;
  readonly #settings: WatchSettings;
  readonly #followers = new Set<() => void>();
  #close: (() => void) | undefined;
  #resolution: Resolution | undefined;
  /** The messages about the metadata of the latest listing. */
  #reported = new Set<string>();

  constructor(discovery: ServiceDiscovery, settings: WatchSettings) {
    this.#discovery = supervise(discovery, { clock: settings.clock });
    this.#settings = settings;
  }

  /** Undefined until the discovery has listed, failed or timed out. The same object until it changes. */
  get resolution(): Resolution | undefined {
    return this.#resolution;
  }

  /** Calls `onChange` after each change of {@link resolution}. Returns a function that ends this. */
  follow(onChange: () => void): () => void {
    this.#followers.add(onChange);
    // The subscription outlives the call that opens it.
    this.#close ??= detached(() => this.#open());
    return () => {
      if (!this.#followers.delete(onChange) || this.#followers.size > 0) return;
      this.#close?.();
      this.#close = undefined;
      this.#resolution = undefined;
    };
  }

  #open(): () => void {
    const discovery = this.#discovery;
    const { name } = discovery;
    const { clock, graceMs, timeoutMs, report } = this.#settings;
    const { signal, close } = openScope();
    const doubt = new DoubtedLosses({ name, clock, graceMs, report, publish: (listing) => this.#listed(listing) });
    const reportOnce = oncePerOutage(discovery, { signal, report }, clock);
    const sources = supervisedSources(discovery);
    let isFailing = false;

    /** While the discovery fails, calls go to its last listing, however old, and also if an earlier subscription has read it. */
    const fallBack = (error: DiscoveryError) => {
      const { listing } = discovery.status;
      if (listing) doubt.hold(listing);
      else this.#publish({ error, isListed: false });
    };
    // The session continues, because a slow discovery would never finish if it had to start again.
    const stopWaiting = after(clock, timeoutMs, () =>
      fallBack(failure(name, "TIMED_OUT", `no listing within ${timeoutMs} ms.`)),
    );
    const hear = ({ failures, lastError, listing, state }: SupervisionStatus) => {
      if (state === "live" && listing) {
        // `merge` lists without a slow source. In a move between registries, that source has all instances.
        if (this.#resolution === undefined && !listing.some(isReady) && sources.some(isSilent)) return;
        stopWaiting();
        isFailing = false;
        doubt.see(listing);
      } else if (failures > 0 && lastError) {
        stopWaiting();
        fallBack(lastError);
        if (!isFailing) reportOnce(lastError);
        isFailing = true;
      }
    };
    // The failure of a silent source does not change the listing, and has to end the wait.
    const hearSource = ({ failures }: SupervisionStatus) =>
      failures > 0 && this.#resolution === undefined && hear(discovery.status);
    for (const source of sources) onAbort(signal, source.watchStatus(hearSource));
    follow(discovery, { signal, report: reportOnce }, hear);
    return () => {
      stopWaiting();
      doubt.stop();
      close();
    };
  }

  /** Chooses the instances that can get calls. Adapters also list those that are not ready, because a cluster has to find them. */
  #listed(listing: Listing): void {
    const { name } = this.#discovery;
    const problems = metadataProblems(name, listing);
    for (const problem of problems) if (!this.#reported.has(problem.message)) this.#settings.report(problem);
    this.#reported = new Set(problems.map(({ message }) => message));
    // If no instance is ready, use those that are stopping and still serve, as kube-proxy does with terminating pods.
    const { ready } = byReadiness(listing.some(isReady) ? listing : removedFrom(listing).serving);
    const none = () =>
      new DiscoveryError("UNAVAILABLE", `${name} lists no instance${whyNone(listing)}.`, { adapter: name });
    this.#publish(ready.length > 0 ? { ready } : { error: none(), isListed: true });
  }

  #publish(resolution: Resolution): void {
    if (this.#resolution && isSame(this.#resolution, resolution)) return;
    this.#resolution = resolution;
    for (const onChange of this.#followers) onChange();
  }
}

/** Tells a misspelt service from one whose checks all fail, as far as the registry has said that. */
function whyNone(listing: Listing): string {
  if (listing.length > 0) return ` that is ready, and ${listing.length} not ready`;
  const { length } = removedFrom(listing).gone;
  if (length === 0) return ". Check the name of the service, and that its servers run";
  return `, and has taken out ${length} because of a failed check or a stop`;
}

/** The sources of a combinator, and theirs. */
function supervisedSources(discovery: ServiceDiscovery): Supervised[] {
  return sourcesOf(discovery).flatMap((source) => [
    ...(isSupervised(source) ? [source] : []),
    ...supervisedSources(source),
  ]);
}

/** Whether a source has neither listed nor failed yet. */
function isSilent({ status }: Supervised): boolean {
  return status.state === "opening" && status.failures === 0;
}

function isSame(a: Resolution, b: Resolution): boolean {
  if ("ready" in a) return "ready" in b && sameListing(a.ready, b.ready);
  return "error" in b && a.error.message === b.error.message;
}
