import { randomUUID } from "node:crypto";
import {
  type Announcer,
  type DefinedDiscovery,
  defineDiscovery,
  type InstanceLike,
  type ServiceInstance,
} from "@rollcall/core";
import type { OptionRules } from "@rollcall/core/adapter";
import {
  type AddressRecords,
  type ConnectionShare,
  JointLookups,
  millisecondsRule,
  registrationByAddress,
  removed,
  Semaphore,
  SharedConnections,
} from "@rollcall/core/adapter";
import { Collection, type Requests, successorOf } from "./client/collection.js";
import { type Connection, connectionOf } from "./client/connection.js";
import {
  checkOptions,
  type MongodbOptions,
  SHARED_DEFAULTS,
  SHARED_RULES,
  serviceRule,
  timeoutRule,
  ttlRule,
} from "./client/options.js";

/** Options of {@link mongodbDiscovery}. Durations are milliseconds. */
export interface MongodbDiscoveryOptions extends MongodbOptions {
  /** Name under which the nodes find each other, such as `orders-cluster`. It is the same on all nodes of a system. */
  readonly service: string;
  /**
   * Time for which an instance stays listed after its process has crashed or lost the server. A running process renews
   * its document three times in that time. At least 1,000. Default 15,000.
   */
  readonly ttlMs?: number;
  /** Interval at which a node reads the listing, to notice the instances that have come or gone. Default 2,000. */
  readonly pollMs?: number;
  /** Timeout for connecting, and for each response. A whole lookup may take a third longer. Default 3,000. */
  readonly timeoutMs?: number;
}

/** What is used for options that are not given; durations in milliseconds. */
export const MONGODB_DEFAULTS = Object.freeze({ ...SHARED_DEFAULTS, ttlMs: 15_000, pollMs: 2_000, timeoutMs: 3_000 });

const RULES: OptionRules<MongodbDiscoveryOptions> = {
  service: { ...serviceRule, isRequired: true },
  ...SHARED_RULES,
  ttlMs: ttlRule,
  pollMs: millisecondsRule(1),
  timeoutMs: timeoutRule,
};

/** Only cleans up. The server runs it once a minute, so lookups compare the time themselves. */
const EXPIRY = { name: "expiry", key: { expiresAt: 1 }, expireAfterSeconds: 3_600 };
const IS_ALIVE = { $expr: { $gt: ["$expiresAt", "$$NOW"] } };
const KEPT_MS = 1000 * EXPIRY.expireAfterSeconds;
/** A withdrawn document is backdated, so that the index removes it after a minute. */
const TOMBSTONE = { withdrawn: true, expiresAt: { $subtract: ["$$NOW", KEPT_MS - 60_000] } };
const IS_TOMBSTONE = { withdrawn: true, $expr: { $gt: ["$expiresAt", { $subtract: ["$$NOW", KEPT_MS] }] } };

/** The driver adds up to two for each server, with which it monitors that server. */
const SHARED_CONNECTIONS = 2;
const JOINT_SERVICES = 128;
const CLOSED = /^connection \S+ to \S+ closed|ECONNRESET|EPIPE|^Connection pool for \S+ was cleared/;

type Listed = ServiceInstance & { readonly service: string; readonly isAlive: boolean };

/** The lookups on each client. They wait here and not in the driver's pool, so that one request can serve them all. */
const queues = new WeakMap<Connection, { readonly joint: JointLookups<Listed>; readonly turns: Semaphore }>();

const sharing = new SharedConnections<Connection>({
  close: (connection) => connection.close(),
  wasClosed: (error) => CLOSED.test(Object(Object(error).cause).message),
});

/**
 * Finds and announces instances of a service in a collection of MongoDB.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function mongodbDiscovery(options: MongodbDiscoveryOptions): DefinedDiscovery & Announcer {
  const checked = checkOptions("mongodbDiscovery", options, RULES, MONGODB_DEFAULTS);
  const { client, clock, collectionPrefix, database, password, service, timeoutMs, tls, url } = checked;
  const own = connectionOf(checked, timeoutMs);
  // The client of the application is shared already.
  if (client) return discoveryOn(own, checked);
  const share = sharing.shareFor({
    name: `mongodb(${service})`,
    key: [url, password, tls, database, collectionPrefix, timeoutMs, clock],
    own,
    create: () => connectionOf({ ...checked, mostConnections: SHARED_CONNECTIONS }, timeoutMs),
  });
  const connection: Connection = {
    ...own,
    use: async (act) => share.current().use(act),
    obstacle: () => share.current().obstacle?.(),
    close: share.close,
  };
  return discoveryOn(connection, checked, share);
}

/** @param share that of `connection`, if other discoveries use its client, too */
export function discoveryOn(
  connection: Connection,
  options: MongodbDiscoveryOptions & Record<"ttlMs" | "pollMs" | "timeoutMs", number>,
  share?: ConnectionShare<Connection>,
): DefinedDiscovery & Announcer {
  const { clock, collectionPrefix, pollMs, random, service, timeoutMs, ttlMs } = options;
  const name = `mongodb(${service})`;
  const instances = new Collection(connection, {
    adapter: name,
    name: `${collectionPrefix}_instances`,
    indexes: [EXPIRY],
    // A listing is a hint, and a renewal replaces what a failover has lost.
    writeConcern: { w: 1 },
    timeoutMs,
    clock,
  });
  const recordsOf = (suffix: string) => documentsOf(connection, instances, service + suffix, ttlMs);
  const lookUpJointly = async (on: Connection, signal: AbortSignal) => {
    const createQueue = () => ({
      joint: new JointLookups<Listed>(JOINT_SERVICES),
      turns: new Semaphore(SHARED_CONNECTIONS),
    });
    const { joint, turns } = queues.getOrInsertComputed(on, createQueue);
    const found = await joint.lookUp(service, (work) =>
      instances.ask(signal, (requests) =>
        turns.take(signal, () => work((services) => listedByService(requests, services))),
      ),
    );
    return found.map(instanceOf);
  };

  return defineDiscovery({
    name,
    ...(clock && { clock }),
    ...(random && { random }),
    // A change stream would make the server filter all writes of the store once for each node.
    pollMs,
    timeoutMs: instances.outerTimeoutMs,
    addressHints: () => ({ registryHosts: connection.hosts }),
    describeQuery() {
      const { servers, database } = connection.location();
      const collection = `the collection ${collectionPrefix}_instances of the database ${database}`;
      return `MongoDB at ${servers} for the service ${service}, in ${collection}`;
    },
    lookup: (request) =>
      share?.lookUp(() => lookUpJointly(share.current(), request.signal)) ?? recordsOf("").lookup(request),
    registration(self) {
      share?.separate();
      return registrationByAddress(self, randomUUID(), recordsOf);
    },
    dispose: () => connection.close(),
  });
}

/** The documents of one service. */
function documentsOf(connection: Connection, instances: Collection, service: string, ttlMs: number): AddressRecords {
  /** The registration of one instance. It leaves the document alone while another announcer has replaced it. */
  const registration: AddressRecords["registration"] = ({ host, port, id }, writer) => {
    const _id = { service, host, port };
    const renewer = randomUUID();
    const renewal = { $set: { expiresAt: { $add: ["$$NOW", Math.ceil(ttlMs)] } } };
    const rewrite = ({ metadata }: ServiceInstance) => [
      { $replaceWith: { $literal: { _id, id, metadata, writer } } },
      renewal,
    ];
    /** Changes the document if it is this writer's. Resolves with whether any writer has a live one at the address. */
    const refresh = (signal: AbortSignal, u: object[]) =>
      instances.ask(signal, async (requests) => {
        connection.expectRenewal(renewer, true);
        if ((await requests.update({ q: { _id, writer, ...IS_ALIVE }, u })) === 1) return true;
        return (await requests.aggregate([{ $match: { _id, ...IS_ALIVE } }])).length > 0;
      });
    return {
      renewMs: ttlMs / 3,
      async register(self, { signal }) {
        await instances.askPrepared(signal, (requests) =>
          requests.update({ q: { _id }, u: rewrite(self), upsert: true }),
        );
        connection.expectRenewal(renewer, true);
      },
      async update(self, request) {
        if (!(await refresh(request.signal, rewrite(self)))) await this.register(self, request);
      },
      renew: (_, { signal }) => refresh(signal, [renewal]),
      close: () => connection.expectRenewal(renewer, false),
      unregister(_, { signal }) {
        connection.expectRenewal(renewer, false);
        return instances.ask(signal, (requests) =>
          requests.update({ q: { _id, writer }, u: [{ $project: { _id: 1 } }, { $set: TOMBSTONE }] }),
        );
      },
    };
  };

  return {
    lookup: ({ signal, hosts }) =>
      instances.ask(signal, async (requests) => {
        const range = hosts && {
          _id: { $gt: { service, host: hosts.first }, $lt: { service, host: successorOf(hosts.last) } },
        };
        return (await listed(requests, range ?? ofService(service))).map(instanceOf);
      }),
    registration,
  };
}

function ofService(service: string): object {
  return { _id: { $gt: { service }, $lt: { service: successorOf(service) } } };
}

/** The live documents and the recent withdrawals. */
async function listed(requests: Requests, filter: object): Promise<Listed[]> {
  const address = { service: "$_id.service", host: "$_id.host", port: "$_id.port" };
  const fields = { _id: 0, ...address, id: 1, metadata: 1, isAlive: IS_ALIVE.$expr };
  const stages = [{ $match: filter }, { $match: { $or: [IS_ALIVE, IS_TOMBSTONE] } }, { $project: fields }];
  return (await requests.aggregate(stages)) as Listed[];
}

async function listedByService(requests: Requests, services: readonly string[]): Promise<Map<string, Listed[]>> {
  return Map.groupBy(await listed(requests, { $or: services.map(ofService) }), ({ service }) => service);
}

function instanceOf(instance: Listed): InstanceLike {
  return instance.isAlive ? instance : removed(instance);
}
