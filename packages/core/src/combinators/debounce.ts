import { requireOption } from "../contract/discovery-error.js";
import type { ServiceDiscovery } from "../contract/service-discovery.js";
import { checkOptionNames } from "../options/options.js";
import { forEach } from "../runtime/async-iteration.js";
import { after, type Clock, systemClock } from "../runtime/clock.js";
import { listingChannel } from "../runtime/conflating-channel.js";
import { onAbort } from "../runtime/detached.js";
import { type Combined, derive } from "./combinator.js";

export interface DebounceOptions {
  /**
   * Maximum delay of a change in milliseconds. It applies if the source never becomes quiet, so that an instance that
   * flaps cannot hide all other changes. Default: five times `quietMs`.
   */
  readonly maxWaitMs?: number;
  /** Default: the monotonic clock of the process. */
  readonly clock?: Clock;
}

/**
 * Passes on the first listing at once, and changes after the source has been quiet for `quietMs`. If the source fails
 * or ends, its last change comes first. Lookups and announcements are not delayed.
 *
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function debounce<D extends ServiceDiscovery>(
  discovery: D,
  quietMs: number,
  options: DebounceOptions = {},
): Combined<D> {
  checkOptionNames("debounce", options, ["maxWaitMs"]);
  const { clock = systemClock, maxWaitMs = 5 * quietMs } = options;
  requireOption("debounce", "quietMs", quietMs >= 0, "at least 0");
  requireOption("debounce", "maxWaitMs", maxWaitMs >= 0, "at least 0");
  return derive(discovery, {
    clock,
    subscribe(request) {
      const channel = listingChannel(request.signal);
      let cancel = () => {};
      let flush = () => {};
      /** When the pending change is due at the latest. `undefined` without one. */
      let deadline: number | undefined;
      let first = true;
      onAbort(request.signal, () => cancel());
      const reading = forEach(discovery.subscribe(request), request.signal, (listing) => {
        cancel();
        flush = () => {
          cancel();
          deadline = undefined;
          channel.push(listing);
        };
        if (first) flush();
        else {
          const now = clock.now();
          deadline ??= now + maxWaitMs;
          cancel = after(clock, Math.min(quietMs, deadline - now), flush);
        }
        first = false;
      });
      reading.finally(() => flush()).then(channel.end, channel.fail);
      return channel;
    },
  });
}
