/** A program that leaves an instance, leases and a value with a version in a registry or a database. */
import type { Announcer, ServiceDiscovery, ServiceInstance } from "@rollcall/core";
import type { Backend } from "@rollcall/core/backend";
import type { HeldLease, Lease } from "@rollcall/core/lease";
import { numbersTo } from "../../../harness/registries/numbers.ts";
import { until } from "../../../harness/until.ts";
import type { Load } from "./packages.ts";
import type { Place } from "./server-kind.ts";

/** What the program has put in, as far as the adapter has these features. */
export interface RegistryRecords {
  readonly service: string;
  readonly instance?: ServiceInstance;
  /** The last token of each key. */
  readonly tokens?: Readonly<Record<string, number>>;
  readonly value?: string;
}

export const INSTANCE = { host: "10.0.0.7", port: 7337, id: "node-1", metadata: { zone: "Zürich" } };
export const HELD_KEY = "held";
export const VALUE_KEY = "orders/$value";
/** MySQL keeps a value of this size in parts. */
const VALUE = JSON.stringify({ format: 1, members: numbersTo(150).map((number) => `Zoë ${number}`) });
/** Their leases end with a session, so a dump has no held key. */
const WITH_SESSIONS = ["consul", "etcd"];

/** The discovery and the leases of an adapter. */
export function openAdapter(load: Load, adapter: string, { options }: Place, service: string, leaseOptions = {}) {
  const factories = load<Record<string, ((options: object) => unknown) | undefined>>(`@rollcall/${adapter}`);
  if (adapter === "sqlite") {
    const backend = factories.sqliteBackend?.(options) as Backend;
    return backend.open({ system: service });
  }
  // Kubernetes itself writes the records of its discovery.
  const discovery = (
    adapter === "kubernetes" ? undefined : factories[`${adapter}Discovery`]?.({ ...options, service })
  ) as ServiceDiscovery | undefined;
  const lease = factories[`${adapter}Lease`]?.({ ...options, service, ...leaseOptions }) as Lease | undefined;
  return {
    discovery,
    lease,
    async [Symbol.asyncDispose]() {
      for (const part of [discovery, lease]) await part?.[Symbol.asyncDispose]?.();
    },
  };
}

/** Takes a key as soon as its former holder has lost it. */
export async function acquire(lease: Lease, key: string, owner: string): Promise<HeldLease> {
  let held: HeldLease | undefined;
  const isTaken = async () => {
    held = await lease.acquire(key, { owner });
    return held !== undefined;
  };
  await until(isTaken, `${key} is free`);
  return held as HeldLease;
}

/** @returns what it has written, and the dump from a moment at which the instance is listed and one key is held */
export async function writeRegistry(load: Load, adapter: string, place: Place, service: string) {
  const hasSessions = WITH_SESSIONS.includes(adapter);
  // A reader waits this long for the held key.
  await using parts = openAdapter(load, adapter, place, service, hasSessions ? {} : { ttlMs: 3_000 });
  const { discovery, lease } = parts;
  await using _ = await (discovery as Announcer | undefined)?.announce(INSTANCE);
  await until(async () => (await discovery?.lookup())?.length !== 0, "the instance is listed");
  const tokens: Record<string, number> = {};
  for (const turn of lease ? numbersTo(3) : []) {
    await using held = await acquire(lease as Lease, "Zoë/released", `node-${turn}`);
    tokens[held.key] = held.token;
  }
  await using held = lease && !hasSessions ? await acquire(lease, HELD_KEY, "node-1") : undefined;
  if (held) tokens[held.key] = held.token;
  await lease?.values?.replace(VALUE_KEY, VALUE, { version: undefined });
  const records: RegistryRecords = {
    service,
    ...(discovery && { instance: INSTANCE }),
    ...(lease && { tokens }),
    ...(lease?.values && { value: VALUE }),
  };
  return { records, dump: await place.dump() };
}

/** The registries in which the records of workers have a form of their own. */
export const WITH_WORKER_RECORDS = ["redis", "postgres", "mysql", "mongodb"];
export const SHARED_PORT = { host: "10.0.0.9", port: 8080, metadata: { zone: "Zürich" } };

/** A worker of `node:cluster` at {@link SHARED_PORT}. */
export const workerOf = (pid: number): ServiceInstance => ({ ...SHARED_PORT, id: `10.0.0.9:8080:worker-${pid}` });

/** @returns the dump from a moment at which one worker of an address is ready, and another is not */
export async function writeWorkers(load: Load, adapter: string, place: Place, service: string): Promise<string> {
  await using parts = openAdapter(load, adapter, place, service);
  const announcer = parts.discovery as ServiceDiscovery & Announcer;
  await using _ready = await announcer.announce(workerOf(41));
  await using _paused = await announcer.announce({ ...workerOf(42), metadata: { ready: "false" } });
  return await place.dump();
}
