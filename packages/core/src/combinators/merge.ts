import { isDiscoveryError, toDiscoveryError } from "../contract/discovery-error.js";
import type { ServiceDiscovery } from "../contract/service-discovery.js";
import { after } from "../runtime/clock.js";
import { listingChannel } from "../runtime/conflating-channel.js";
import { onAbort } from "../runtime/detached.js";
import { allFailed, type Combined, combine, type WaitingOptions } from "./combinator.js";
import { listingMerger } from "./merged-listing.js";
import { allDown, follow, superviseAll } from "./supervised-sources.js";

export interface MergeOptions extends WaitingOptions {
  /**
   * Maximum time in milliseconds that the first listing waits for sources that have neither delivered a listing nor
   * failed. A higher value makes the first listing more complete, a lower one makes it sooner. Default: 1000.
   */
  readonly settleMs?: number;
}

/**
 * Combines the instances of several discoveries. Of two with one address, the ready one is listed, or else that of
 * the earlier source. Each source is supervised: after a failure its last listing stays in force, and it is opened again.
 * Meanwhile, the working sources alone decide about each instance that they know.
 *
 * The first listing comes when each source has delivered a listing or failed once, or after `settleMs` if there is a
 * listing by then. The subscription throws only if all sources fail before the first listing. `lookup` asks all
 * sources, succeeds if one does, and reports the other errors. `announce` registers in all sources that can, and
 * retries failures as long as one succeeds.
 *
 * @throws DiscoveryError `INVALID_OPTION` without a source
 */
export function merge<S extends readonly ServiceDiscovery[]>(...discoveries: S): Combined<S[number]>;
export function merge<const S extends readonly ServiceDiscovery[]>(
  discoveries: S,
  options?: MergeOptions,
): Combined<S[number]>;
export function merge(
  ...args: readonly ServiceDiscovery[] | readonly [readonly ServiceDiscovery[], MergeOptions]
): Combined<ServiceDiscovery> {
  const { sources, options, base } = superviseAll<MergeOptions>("merge", "settleMs", args);
  const { settleMs = 1_000 } = options;

  return combine(sources, {
    ...base,
    async lookup(request) {
      const answers = await Promise.all(
        sources.map((source) => source.lookup(request).catch((error) => toDiscoveryError(error, source.name))),
      );
      const errors = answers.filter(isDiscoveryError);
      if (errors.length === sources.length) throw allFailed(base.name, errors);
      for (const error of errors) request.report(error);
      return answers.flatMap((answer) => (isDiscoveryError(answer) ? [] : answer));
    },
    subscribe(request) {
      const channel = listingChannel(request.signal);
      const merged = listingMerger();
      let settled = false;
      const update = () => {
        const statuses = sources.map(({ status }) => status);
        settled ||= statuses.every(({ state, failures }) => state === "live" || failures > 0);
        if (!settled) return;
        const failed = allDown(base.name, sources);
        if (statuses.some(({ listing }) => listing)) channel.push(merged(statuses));
        else if (failed) channel.fail(failed);
      };
      const stopWaiting = after(base.clock, settleMs, () => {
        settled = true;
        update();
      });
      onAbort(request.signal, stopWaiting);
      for (const source of sources) follow(source, request, update);
      return channel;
    },
  });
}
