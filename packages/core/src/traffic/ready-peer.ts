import { sourcesOf } from "../address/sources.js";
import {
  type Announcer,
  canAnnounce,
  type ServiceDiscovery,
  type ServiceInstance,
} from "../contract/service-discovery.js";
import { isWorker } from "../define/workers.js";
import { endpointKey, isReady } from "../listings/listing.js";

/** Whether an instance is a worker, and another one is ready at its address. A crashed one counts until it expires. */
export async function hasReadyPeer(announcer: Announcer, self: ServiceInstance, signal: AbortSignal): Promise<boolean> {
  if (!isWorker(self) || !("lookup" in announcer)) return false;
  const discovery = announcer as Announcer & ServiceDiscovery;
  const listings = await Promise.all(registriesOf(discovery).map((each) => each.lookup({ signal })));
  // A server that lags can still have the worker's own record.
  const isPeer = (other: ServiceInstance) =>
    endpointKey(other) === endpointKey(self) && other.id !== self.id && isReady(other);
  return listings.length > 0 && listings.every((listing) => listing.some(isPeer));
}

/** Only the sources that take announcements know the workers. A static list or a cache has the address in any case. */
function registriesOf(discovery: ServiceDiscovery): ServiceDiscovery[] {
  const sources = sourcesOf(discovery);
  return sources.length > 0 ? sources.flatMap(registriesOf) : [discovery].filter(canAnnounce);
}
