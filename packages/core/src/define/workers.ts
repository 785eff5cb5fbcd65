/**
 * The workers of `node:cluster` share an address, and that address has to get calls while any of them is ready. So each
 * worker announces itself under an id of its own, and a listing keeps the ready entry of an address.
 *
 * That is not enough in a registry that has one record for each address. There, the workers write the record together, and
 * each also has a record in a second service, which no client reads. A worker that pauses or stops looks there first, and
 * leaves the address alone if another worker is ready.
 */
import { type Endpoint, formatEndpoint } from "../contract/endpoint.js";
import type { ServiceInstance } from "../contract/service-discovery.js";
import { type InstanceLike, isReady, sameListing, withReady } from "../listings/listing.js";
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

/** The records of one service, in a registry that has one record for each address. */
export interface AddressRecords {
  lookup(request: Pick<RegistrationRequest, "signal">): Promise<Iterable<InstanceLike>>;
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
  const workers = recordsOf("#workers");
  const [id, beginning] = [String(self.id), `${formatEndpoint(self)}:`];
  const ofAddress = ({ id: _, ...instance }: ServiceInstance): ServiceInstance => instance;
  const ofWorker = (now: ServiceInstance) => ({ ...withReady(ofAddress(now), isReady(now)), host: id });
  const shared = recordsOf("").registration(ofAddress(self), ALL_WORKERS);
  const own = workers.registration(ofWorker(self), writer);
  /** Whether this worker has listed the address as not ready, and has seen no ready worker since. */
  let hasPaused = false;

  const others = async (request: RegistrationRequest) =>
    Array.from(await workers.lookup(request), (entry) => Object(entry) as ServiceInstance).filter(
      ({ host }) => host !== id && String(host).startsWith(beginning),
    );
  /** Takes the address out, unless another worker is ready. It leaves alone the record of a process that is no worker. */
  const standBack = async (now: ServiceInstance, request: RegistrationRequest, isLeaving: boolean): Promise<void> => {
    const before = await others(request);
    const heir = before.find(isReady);
    if (heir !== undefined) {
      hasPaused = false;
      // The metadata of a worker must not outlast it.
      const next = { ...now, metadata: { ...heir.metadata } };
      if (!isLeaving || sameListing([withReady(now, true)], [next])) return;
      await shared.update(ofAddress(next), request);
      // The heir may have paused meanwhile.
      if (!(await others(request)).some(isReady)) await standBack(next, request, true);
    } else if (isLeaving && before.length === 0) await takeOut(now, request, shared.unregister);
    else if (!hasPaused || !(await shared.renew(ofAddress(now), request))) await takeOut(now, request, shared.update);
  };
  const takeOut = async (now: ServiceInstance, request: RegistrationRequest, step: typeof shared.register) => {
    await step.call(shared, withReady(ofAddress(now), false), request);
    // This write may have overtaken that of a worker which has just become ready.
    const isWrong = (await others(request)).some(isReady);
    if (isWrong) await shared.register(withReady(ofAddress(now), true), request);
    hasPaused = !isWrong;
  };
  const write = async (now: ServiceInstance, request: RegistrationRequest) => {
    hasPaused = false;
    await own.register(ofWorker(now), request);
    await (isReady(now) ? shared.register(ofAddress(now), request) : standBack(now, request, false));
  };

  return {
    ...shared,
    register: write,
    update: write,
    async renew(now, request) {
      if (!(await own.renew(ofWorker(now), request))) return false;
      if (isReady(now)) return await shared.renew(ofAddress(now), request);
      await standBack(now, request, false);
      return true;
    },
    async unregister(now, request) {
      await own.unregister(ofWorker(now), request);
      await standBack(now, request, true);
    },
    close: (now, request) => Promise.all([own, shared].map((each) => each.close?.(now, request))),
  };
}
