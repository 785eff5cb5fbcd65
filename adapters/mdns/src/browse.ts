import {
  DiscoveryError,
  type InstanceLike,
  listingChannel,
  type SessionRequest,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import { RecentRemovals } from "@rollcall/core/adapter";
import { Browser } from "./browse/browser.js";
import { serviceType } from "./dns/names.js";
import { noLink } from "./net/failures.js";
import type { Network } from "./net/network.js";
import type { CheckedOptions } from "./options.js";

/** One browsing session with its own sockets. Throws when no interface is usable. */
export async function* browse(
  name: string,
  options: CheckedOptions,
  network: Network,
  { signal, report }: SessionRequest,
): AsyncGenerator<Iterable<InstanceLike>, void, undefined> {
  if (signal.aborted) return;
  const channel = listingChannel(signal);
  const removals = new RecentRemovals(options.clock ?? systemClock);
  const browser = new Browser({
    ...options,
    type: serviceType(options.service),
    clock: options.clock ?? systemClock,
    random: options.random ?? systemRandom,
    onListing(instances, leaving) {
      for (const instance of instances) removals.delete(instance);
      for (const instance of leaving) removals.add(instance);
      // Without a network, an empty listing would say that there are no instances.
      if (instances.length > 0 || hasNetwork) channel.push(removals.appendTo(instances));
      else channel.fail(noLink(name, [], []));
    },
    onOverflow: () => report(overflow(name, options)),
  });
  let hasNetwork = options.interfaces !== undefined;
  const open = network.open({
    linkUp(link) {
      hasNetwork ||= !link.isLoopback;
      browser.linkUp(link);
    },
    linkChanged: (link) => browser.linkChanged(link),
    linkDown: (link) => browser.linkDown(link),
    received: (link, message, from) => browser.received(link, message, from),
    problem: report,
    // An empty listing would say that there are no instances, so the session fails instead.
    lost: (error) => channel.fail(error),
  });
  const close = () => {
    signal.removeEventListener("abort", close);
    browser.stop();
    return open.close();
  };
  signal.addEventListener("abort", close);
  try {
    await open.ready;
    yield* channel;
  } finally {
    await close();
  }
}

function overflow(name: string, { maxInstances }: CheckedOptions): DiscoveryError {
  const message =
    `${name}: more than ${maxInstances} instances are announced on one interface; the others are left out. Raise ` +
    "maxInstances, or find the host that announces them.";
  return new DiscoveryError("INVALID_RESPONSE", message, { adapter: name });
}
