import {
  DiscoveryError,
  type Registration,
  type ServiceInstance,
  type SessionRequest,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import { AnnouncedService } from "./announce/announced-service.js";
import { isLoopback, isWildcard } from "./dns/address.js";
import { readTxt } from "./dns/txt.js";
import { describeInstance, type ResolveHost, txtOf } from "./instance-description.js";
import { noLink } from "./net/failures.js";
import type { Link, Network } from "./net/network.js";
import type { CheckedOptions } from "./options.js";

/**
 * Announces an instance until it is withdrawn. Resolves once it is announced on every interface, after about a second.
 * Rejects if there is no usable interface, or if the signal aborts before that.
 */
export async function announce(
  self: ServiceInstance,
  name: string,
  options: CheckedOptions,
  network: Network,
  resolve: ResolveHost,
  { signal, report, wildcard }: SessionRequest,
): Promise<Registration> {
  const { clock = systemClock, random = systemRandom } = options;
  const description = await describeInstance(self, options, { name, clock, signal, resolve, wildcard });
  signal.throwIfAborted();

  let ready = false;
  const announced = Promise.withResolvers<void>();
  const check = () => {
    if (ready && service.isAnnounced) announced.resolve();
  };
  const service = new AnnouncedService({
    description,
    clock,
    random,
    onProgress: check,
    onRenamed: (newName) => report(renamed(name, newName)),
  });
  let warned = false;
  let hasNetwork = options.interfaces !== undefined;
  const linkUp = (link: Link) => {
    hasNetwork ||= !link.isLoopback;
    service.linkUp(link);
    if (
      warned ||
      link.isLoopback ||
      description.scope !== "all" ||
      !(service.addresses.length > 0 && service.addresses.every(isLoopback))
    )
      return;
    warned = true;
    report(loopbackOnly(name, self.host));
  };
  const open = network.open({
    linkUp,
    linkChanged: linkUp,
    linkDown: (link) => service.linkDown(link),
    received: (link, message, from) => service.received(link, message, from),
    problem: report,
    lost: report,
  });

  const abort = () => announced.reject(signal.reason);
  signal.addEventListener("abort", abort);
  try {
    await Promise.race([open.ready, announced.promise]);
    if (service.addresses.length === 0) throw hasNetwork ? unreachable(name, self.host) : noLink(name, [], []);
    ready = true;
    check();
    await announced.promise;
  } catch (error) {
    await service.withdraw();
    await open.close();
    throw error;
  } finally {
    signal.removeEventListener("abort", abort);
  }
  const [address] = service.addresses;
  return {
    instance: isWildcard(self.host) && address !== undefined ? { ...self, host: address } : self,
    update: async (changed) => service.update(txtOf(changed, readTxt(description.txt).host, name)),
    async withdraw() {
      await service.withdraw();
      await open.close();
    },
  };
}

function renamed(adapter: string, newName: string): DiscoveryError {
  const message = `${adapter}: another instance has the wanted name; this one is now announced as ${newName}.`;
  return new DiscoveryError("CONFLICT", message, { adapter });
}

function loopbackOnly(adapter: string, host: string): DiscoveryError {
  const message =
    `${adapter}: the announced address ${host} leads other machines to themselves. Announce an address that they can ` +
    'reach, or 0.0.0.0 for those of each interface. To stay on one machine, set interfaces to ["127.0.0.1"].';
  return new DiscoveryError("MISCONFIGURED", message, { adapter });
}

function unreachable(adapter: string, host: string): DiscoveryError {
  const message =
    `${adapter}: cannot announce ${host}: it is not reachable by any of the interfaces in use. Announce an address ` +
    "of one of them, or choose others with the option interfaces.";
  return new DiscoveryError("MISCONFIGURED", message, { adapter, retryable: true });
}
