import {
  type Announcer,
  type DefinedDiscovery,
  defineDiscovery,
  type InstanceLike,
  type SessionRequest,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import { SharedConnections } from "@rollcall/core/adapter";
import { browse, type LastSession } from "./browse/browse.js";
import type { OpenBus } from "./bus/bus.js";
import { OpenBuses } from "./bus/open-buses.js";
import { natsRegistration } from "./registration.js";
import { dialer } from "./setup/dialer.js";
import { busOpener } from "./setup/open-bus.js";
import { checkOptions, type NatsDiscoveryOptions } from "./setup/options.js";
import { allStepsMs, type Setup } from "./setup/setup.js";
import { SharedClients } from "./setup/shared-clients.js";
import { subjectsOf } from "./wire/messages.js";

const sharing = new SharedConnections<SharedClients>();

/**
 * Finds and announces instances of a service among the clients of the same NATS servers.
 *
 * The lookups and subscriptions of a process share a connection, and each announcement has its own. A subscription fails
 * with `UNAVAILABLE` or `TIMED_OUT` if its connection is lost or the server stops answering, with `UNAUTHENTICATED`
 * or `FORBIDDEN` if the server rejects it, and with `MISCONFIGURED` if TLS is not possible. An announcement
 * reconnects by itself, and reports the reason.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function natsDiscovery(options: NatsDiscoveryOptions): DefinedDiscovery & Announcer {
  return createDiscovery(options);
}

/** @param open replaced in tests */
export function createDiscovery(options: NatsDiscoveryOptions, open?: OpenBus): DefinedDiscovery & Announcer {
  const checked = checkOptions(options);
  const { clock = systemClock, random = systemRandom } = checked;
  const name = `nats(${checked.service})`;
  const subjects = subjectsOf(checked.prefix, checked.service);
  const key = [checked.servers, checked.auth, checked.tls, checked.timeoutMs];
  const share = sharing.shareFor({ name, key, create: () => new SharedClients(dialer(random, checked)) });
  const buses = new OpenBuses(name, open ?? busOpener(name, subjects.all, checked, share));
  const setup: Setup = { ...checked, name, subjects, clock, random, open: buses.open, ownLeases: new Set() };
  const lastSession: LastSession = { leases: [] };
  // A lookup has no later listing to complete it, so it collects answers for the whole time. It ends before a
  // check of the routes from other servers would have a result.
  const lookup = (request: SessionRequest) =>
    firstListing(browse({ ...setup, settleMs: setup.gatherMs, servers: [] }, request, { leases: [] }));
  const hosts = () => (checked.client ? [checked.client.getServer()] : checked.servers);
  const finder = defineDiscovery({
    // A session checks the routes between the servers.
    checkMs: Infinity,
    name,
    clock,
    random,
    lookup,
    timeoutMs: allStepsMs(setup) + setup.gatherMs,
    addressHints: () => ({ registryHosts: hosts() }),
    describeQuery() {
      const servers = hosts().join(", ") || "the server of the option client";
      return `NATS at ${servers} for the service ${checked.service}, with the prefix ${checked.prefix}`;
    },
    subscribe: (request) => browse(setup, request, lastSession),
  });
  // A withdrawal delays the end of the program, so it has less time than a lookup.
  const announcer = defineDiscovery({
    name,
    clock,
    random,
    lookup,
    registration: (self) => natsRegistration(self, setup),
    dispose: () => Promise.all([buses.close(), share.close()]),
  });
  return {
    ...finder,
    announce: announcer.announce,
    async [Symbol.asyncDispose]() {
      await Promise.all([finder, announcer].map((part) => part[Symbol.asyncDispose]()));
    },
  };
}

async function firstListing(session: AsyncIterable<Iterable<InstanceLike>>): Promise<Iterable<InstanceLike>> {
  for await (const listing of session) return listing;
  return []; // aborted, so the result is not used
}
