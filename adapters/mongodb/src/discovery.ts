import {
  type Announcer,
  type DefinedDiscovery,
  defineDiscovery,
  type InstanceLike,
  type OptionRules,
  type ServiceInstance,
} from "@rollcall/core";
import { millisecondsRule } from "@rollcall/core/adapter";
import type { ListedNode } from "@rollcall/core/backend";
import { Collection, successorOf } from "./client/collection.js";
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
  /** Name of the service, the same on all nodes of a system, such as `orders`. */
  readonly service: string;
  /**
   * Time after which the document of an instance expires if its process has crashed or cannot reach the server. It is
   * renewed three times as often. At least 1,000. Default 15,000.
   */
  readonly ttlMs?: number;
  /** Interval at which subscriptions read the listing. Default 2,000. */
  readonly pollMs?: number;
  /** Timeout for connecting and for each response. A lookup may take a third longer. Default 3,000. */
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

/**
 * Finds and announces instances of a service in a collection of MongoDB.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function mongodbDiscovery(options: MongodbDiscoveryOptions): DefinedDiscovery & Announcer {
  const checked = checkOptions("mongodbDiscovery", options, RULES, MONGODB_DEFAULTS);
  return discoveryOn(connectionOf(checked, checked.timeoutMs), checked).discovery;
}

export function discoveryOn(
  connection: Connection,
  options: MongodbDiscoveryOptions & Record<"ttlMs" | "pollMs" | "timeoutMs", number>,
): { discovery: DefinedDiscovery & Announcer; nodesOf(system: string, signal: AbortSignal): Promise<ListedNode[]> } {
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
  const idOf = ({ host, port }: ServiceInstance) => ({ service, host, port });
  const ofService = { _id: { $gt: { service }, $lt: { service: successorOf(service) } } };

  const discovery = defineDiscovery({
    name,
    ...(clock && { clock }),
    ...(random && { random }),
    // A change stream would make the server filter all writes of the store once for each node.
    pollMs,
    timeoutMs: instances.outerTimeoutMs,
    addressHints: () => ({ registryHosts: connection.hosts }),
    lookup: ({ signal }) =>
      instances.ask(signal, async (requests) => {
        const fields = { _id: 0, host: "$_id.host", port: "$_id.port", id: 1, metadata: 1 };
        const found = await requests.aggregate([{ $match: { ...ofService, ...IS_ALIVE } }, { $project: fields }]);
        return found as InstanceLike[];
      }),
    registration: {
      renewMs: ttlMs / 3,
      async register(self, { signal }) {
        const given = { $literal: { _id: idOf(self), id: self.id, metadata: self.metadata } };
        const u = [{ $replaceWith: given }, { $set: { expiresAt: { $add: ["$$NOW", Math.ceil(ttlMs)] } } }];
        await instances.askPrepared(signal, (requests) => requests.update({ q: { _id: idOf(self) }, u, upsert: true }));
      },
      async renew(self, { signal }) {
        const u = [{ $set: { expiresAt: { $add: ["$$NOW", Math.ceil(ttlMs)] } } }];
        const q = { _id: idOf(self), ...IS_ALIVE };
        return (await instances.ask(signal, (requests) => requests.update({ q, u }))) === 1;
      },
      async unregister(self, { signal }) {
        const deletes = [{ q: { _id: idOf(self) }, limit: 1 }];
        await instances.ask(signal, (requests) => requests.write("delete", { deletes }));
      },
    },
    dispose: () => connection.close(),
  });

  async function nodesOf(system: string, signal: AbortSignal): Promise<ListedNode[]> {
    const remainingMs = { $toDouble: { $subtract: ["$expiresAt", "$$NOW"] } };
    const stages = [
      { $match: { "metadata.system": system, ...IS_ALIVE } },
      { $project: { _id: 0, service: "$_id.service", id: 1, remainingMs } },
    ];
    return (await instances.ask(signal, (requests) => requests.aggregate(stages))) as ListedNode[];
  }

  return { discovery, nodesOf };
}
