/**
 * The workers of `node:cluster` share an address, and that address has to get calls while any of them is ready. So each
 * worker announces itself under an id of its own, and a listing keeps the ready entry of an address.
 *
 * That is not enough in a registry that has one record for each address. There, the workers write the record together, and
 * each also has a record in a second service, which no client reads. One rule holds for the record of the address: it is a
 * copy of the first ready worker's, or else of the first worker's, and is withdrawn with the last worker. Each worker
 * applies that rule after each of its own writes. So the next renewal corrects what a crash or a lost request has left.
 */
import { type Endpoint, formatEndpoint } from "../contract/endpoint.js";
import type { Listing, ServiceInstance } from "../contract/service-discovery.js";
import { type InstanceLike, isReady, sameListing, toInstance } from "../listings/listing.js";
import type { RegistrationDefinition, RegistrationRequest } from "./registration-definition.js";

/** The writer of a record that all workers of its address may renew and remove. */
const ALL_WORKERS = "rollcall-workers";

/** The default id of a server. Undefined unless this process is a worker. */
export function workerId(endpoint: Endpoint): string | undefined {
  const { isWorker } = process.getBuiltinModule("node:cluster") as { isWorker?: boolean };
  return isWorker ? `${formatEndpoint(endpoint)}:worker-${process.pid}` : undefined;
}

/** Whether an instance is a worker of `node:cluster`, which shares its address with others. */
export function isWorker(instance: ServiceInstance): boolean {
  return instance.id?.replace(/:worker-\d+$/, ":") === `${formatEndpoint(instance)}:`;
}

/** The hosts from `first` to `last`, which both belong to it, in the order of the registry's index. */
export interface HostRange {
  readonly first: string;
  readonly last: string;
}

/** The records of one service, in a registry that has one record for each address. */
export interface AddressRecords {
  /** With `hosts`, it may leave out the records of other hosts, so that a worker's cost does not grow with the service. */
  lookup(
    request: Pick<RegistrationRequest, "signal"> & { readonly hosts?: HostRange },
  ): Promise<Iterable<InstanceLike>>;
  /** Its `register` replaces the record at the address. Its other steps change only a record of this `writer`. */
  registration(
    self: ServiceInstance,
    writer: string,
  ): RegistrationDefinition & Required<Pick<RegistrationDefinition, "renew" | "update">>;
}

/**
 * Creates the registration of an instance in a registry that has one record for each address.
 *
 * @param writer a random string that identifies this announcement
 * @param recordsOf returns the records of the service whose name is the adapter's with this suffix
 */
export function registrationByAddress(
  self: ServiceInstance,
  writer: string,
  recordsOf: (suffix: string) => AddressRecords,
): RegistrationDefinition {
  if (!isWorker(self)) return recordsOf("").registration(self, writer);
  const { host, port } = self;
  const [addresses, workers] = [recordsOf(""), recordsOf("#workers")];
  const prefix = `${formatEndpoint(self)}:worker-`;
  const ofAddress = ({ metadata }: ServiceInstance) => toInstance({ host, port, ...(metadata && { metadata }) });
  const ofWorker = (now: ServiceInstance) => ({ ...ofAddress(now), host: String(self.id) });
  const shared = addresses.registration(ofAddress(self), ALL_WORKERS);
  const own = workers.registration(ofWorker(self), writer);

  /** The record that the address has, as a listing of one instance or none. */
  const readListed = async (request: RegistrationRequest): Promise<Listing> => {
    const found = await readRecords(addresses, { first: host, last: host }, request);
    return found.filter((record) => record.host === host && record.port === port).map(ofAddress);
  };
  /** The record that the address should have, in the same form. */
  const readWanted = async (request: RegistrationRequest): Promise<Listing> => {
    // Both ends differ only in digits, which all collations order alike.
    const found = await readRecords(workers, { first: `${prefix}0`, last: prefix + "9".repeat(20) }, request);
    const sorted = found.filter((record) => record.host.startsWith(prefix)).sort((a, b) => (a.host < b.host ? -1 : 1));
    const first = sorted.find(isReady) ?? sorted[0];
    return first ? [ofAddress(first)] : [];
  };
  /**
   * Makes the record of the address what it should be. A write can overtake that of another worker which has read later,
   * so this writes until the reads before and after a write agree.
   *
   * @param takesOver whether to write in any case. The present record may be about to expire, or belong to a process that
   *   is no worker and is about to withdraw it. Otherwise, the record of such a process is left alone.
   */
  const correct = async (request: RegistrationRequest, takesOver = false): Promise<void> => {
    let wanted = await readWanted(request);
    let written = takesOver ? undefined : await readListed(request);
    while (written === undefined || !sameListing(written, wanted)) {
      const [record] = wanted;
      if (record === undefined) await shared.unregister(ofAddress(self), request);
      else await (takesOver ? shared.register(record, request) : shared.update(record, request));
      [written, wanted] = [wanted, await readWanted(request)];
    }
  };
  const write = async (now: ServiceInstance, request: RegistrationRequest) => {
    await own.register(ofWorker(now), request);
    await correct(request, isReady(now));
  };

  return {
    ...shared,
    register: write,
    update: write,
    async renew(now, request) {
      if (!(await own.renew(ofWorker(now), request))) return false;
      await shared.renew(ofAddress(now), request);
      await correct(request);
      return true;
    },
    async unregister(now, request) {
      await own.unregister(ofWorker(now), request);
      await correct(request);
    },
    close: (now, request) => Promise.all([own, shared].map((each) => each.close?.(now, request))),
  };
}

/** The live records, without withdrawn and unreadable ones. They are not checked, because a worker's id is no valid host. */
async function readRecords(
  records: AddressRecords,
  hosts: HostRange,
  { signal }: RegistrationRequest,
): Promise<ServiceInstance[]> {
  const entries = Array.from(await records.lookup({ signal, hosts }));
  return entries.filter((entry): entry is ServiceInstance => typeof Object(entry).host === "string");
}
