import { type Combined, derive, type WaitingOptions } from "../combinators/combinator.js";
import { supervise } from "../combinators/supervise.js";
import { follow } from "../combinators/supervised-sources.js";
import type { ServiceDiscovery } from "../contract/service-discovery.js";
import { optionRule, readOptions } from "../options/options.js";
import { systemClock } from "../runtime/clock.js";
import { listingChannel } from "../runtime/conflating-channel.js";
import { onAbort } from "../runtime/detached.js";
import { DEFAULT_GRACE_MS, DoubtedLosses } from "./doubted-losses.js";

export interface DoubtOptions extends WaitingOptions {
  /** Milliseconds for which instances that vanish together are kept. 0 keeps none. Default: 30,000. */
  readonly graceMs?: number | undefined;
}

/**
 * Doubts a listing that loses more than half of its instances within 5 s, as when a registry restarts without its data.
 * These stay listed with the metadata `doubted: "true"` until they return, as many ready ones have come, or `graceMs` has
 * passed. That is reported. Smaller losses, and removals that the registry has made on purpose, show at once.
 *
 * The source is supervised, so a subscription throws only before its first listing. `lookup` is passed on unchanged.
 *
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function doubtLosses<D extends ServiceDiscovery>(discovery: D, options: DoubtOptions = {}): Combined<D> {
  const { anything, atLeast } = optionRule;
  const rules = { graceMs: atLeast(0), backoff: anything, clock: anything, random: anything };
  const { graceMs = DEFAULT_GRACE_MS, ...waiting } = readOptions("doubtLosses", options, rules, {});
  const { clock = systemClock } = waiting;
  const source = supervise(discovery, waiting);
  return derive(source, {
    clock,
    subscribe(request) {
      const channel = listingChannel(request.signal);
      const doubt = new DoubtedLosses({
        name: source.name,
        clock,
        graceMs,
        report: request.report,
        publish: channel.push,
      });
      onAbort(request.signal, () => doubt.stop());
      let hasListed = false;
      follow(source, request, ({ failures, lastError, listing, state }) => {
        if (state === "live" && listing) {
          hasListed = true;
          doubt.see(listing);
        } else if (hasListed && listing) doubt.hold(listing);
        else if (failures > 0) channel.fail(lastError);
      });
      return channel;
    },
  }) as Combined<ServiceDiscovery> as Combined<D>;
}
