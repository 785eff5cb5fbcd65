import { describe, it } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { consulRegistry } from "../adapters/consul/registry.ts";
import { etcdRegistry } from "../adapters/etcd/registry.ts";
import { natsRegistry } from "../adapters/nats/registry.ts";
import { postgresRegistry } from "../adapters/postgres/registry.ts";
import { redisRegistry } from "../adapters/redis/registry.ts";
import type { Cleanup } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import type { AdapterSetup } from "../harness/processes/parent.ts";
import type { Registry } from "../harness/registries/registry.ts";
import { findConsul } from "../harness/servers/consul.ts";
import { findEtcd } from "../harness/servers/etcd.ts";
import { findNats } from "../harness/servers/nats.ts";
import { findPostgres } from "../harness/servers/postgres.ts";
import { findRedis } from "../harness/servers/redis.ts";
import { LAST_RELEASE } from "./releases.ts";
import { eachSeesAll, type ReleasedNode, startNode } from "./support/released-node.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

/** A registry with a function that opens one for a test; undefined if its server is not available. */
type Place = readonly [name: string, open: ((onEnd: Cleanup) => Promise<AdapterSetup>) | undefined];

const PLACES: readonly Place[] = [
  ["Consul", served(await findServer("consul", findConsul), consulRegistry)],
  ["etcd", served(await findServer("etcd", () => findEtcd("any")), (program) => etcdRegistry("etcd", program))],
  ["NATS", served(await findServer("nats", () => findNats("any")), (program) => natsRegistry("NATS", program))],
  ["multicast DNS", multicast],
  ["Redis", served(await findServer("redis", findRedis), (program) => redisRegistry("Redis", program))],
  ["PostgreSQL", served(await findServer("postgres", findPostgres), postgresRegistry)],
];
/** The factories of leases, by registry. */
const LEASES: Readonly<Record<string, string>> = {
  Consul: "consulLease",
  etcd: "etcdLease",
  PostgreSQL: "postgresLease",
};
/** The options that a lease shares with the discovery of its registry. */
const ACCESS = ["service", "url", "password"];

const release = await findRelease(LAST_RELEASE);

describe(`nodes of release ${LAST_RELEASE} and of today`, () => {
  for (const [name, open] of PLACES) {
    it.skipIf(!open).concurrent(
      `discover each other in ${name}, and detect when one is removed`,
      async ({ onTestFinished }) => {
        const discovery = await open?.(onTestFinished);
        const nodes = await Promise.all(
          [release, TODAY, TODAY].map((packages) => startNode(packages, { discovery }, onTestFinished)),
        );
        await eachSeesAll(nodes);
        await eachFindsAll(nodes);
        // Remove a current node first, then the released one.
        for (const index of [2, 0]) {
          const [leaving] = nodes.splice(index, 1);
          await leaving?.leave();
          await eachFindsAll(nodes);
        }
      },
    );

    const factory = LEASES[name];
    if (factory === undefined) continue;
    it.skipIf(!open).concurrent(
      `take turns with a lease in ${name}, with growing tokens`,
      async ({ expect, onTestFinished }) => {
        const { module, options } = await (open as NonNullable<typeof open>)(onTestFinished);
        const access = Object.fromEntries(Object.entries(options).filter(([option]) => ACCESS.includes(option)));
        const start = (packages: Packages) =>
          startNode(packages, { registryLease: { module, factory, options: access } }, onTestFinished);
        const [released, current] = await Promise.all([start(release), start(TODAY)]);
        let last = 0;
        for (const holder of [released, current, released, current]) {
          const token = await holder.ask("acquire", "billing");
          expect(token).toBeGreaterThan(last);
          expect(await (holder === current ? released : current).ask("acquire", "billing")).toBeUndefined();
          await holder.ask("release");
          last = token as number;
        }
      },
    );
  }
});

function served<Program>(program: Program | undefined, registryOf: (program: Program) => Registry) {
  if (program === undefined) return undefined;
  return async (onEnd: Cleanup): Promise<AdapterSetup> => {
    const { module, factory, start } = registryOf(program);
    const server = await start({});
    onEnd(() => server[Symbol.asyncDispose]());
    return { module, factory, options: server.options("orders", { port: server.port }) };
  };
}

async function multicast(): Promise<AdapterSetup> {
  const options = { service: "orders", interfaces: ["127.0.0.1"], port: await freePort() };
  return { module: "@rollcall/mdns", factory: "mdnsDiscovery", options };
}

/** Resolves when each of these nodes discovers exactly these nodes. */
async function eachFindsAll(nodes: readonly ReleasedNode[]): Promise<void> {
  const addresses = nodes.map(({ address }) => address).sort();
  await Promise.all(nodes.map((node) => node.answers(addresses, "listed")));
}
