import { describe, it } from "vitest";
import { consulRegistry } from "../consul/registry.ts";
import { etcdRegistry } from "../etcd/registry.ts";
import type { AdapterSetup } from "../failure/support/setup.ts";
import { natsRegistry } from "../nats/registry.ts";
import { postgresRegistry } from "../postgres/registry.ts";
import { redisRegistry } from "../redis/registry.ts";
import type { Registry } from "../registries/registry.ts";
import { findConsul } from "../servers/consul.ts";
import { findEtcd } from "../servers/etcd.ts";
import { findNats } from "../servers/nats.ts";
import { findPostgres } from "../servers/postgres.ts";
import { findRedis } from "../servers/redis.ts";
import { findServer } from "../servers/report.ts";
import type { Cleanup } from "../support/cleanup.ts";
import { freePort } from "../support/ports.ts";
import { FIRST_RELEASE, RELEASES } from "./releases.ts";
import { eachSeesAll, type NodeProcess, startNode } from "./support/node-process.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

/** A registry with a function that opens one for a test; undefined if its server is not available. */
type Place = readonly [name: string, open: ((onEnd: Cleanup) => Promise<AdapterSetup>) | undefined];

/** The registries of the first release. */
const FIRST_PLACES: readonly Place[] = [
  ["Consul", served(await findServer("consul", findConsul), consulRegistry)],
  ["etcd", served(await findServer("etcd", () => findEtcd("any")), (program) => etcdRegistry("etcd", program))],
  ["NATS", served(await findServer("nats", () => findNats("any")), (program) => natsRegistry("NATS", program))],
  ["multicast DNS", multicast],
];
const PLACES: readonly Place[] = [
  ...FIRST_PLACES,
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
const ACCESS = ["service", "url", "urls", "password"];

for (const commit of RELEASES) {
  const release = (await findRelease(commit)) ?? TODAY;

  describe.skipIf(release === TODAY)(`nodes of release ${commit} and of today`, { concurrent: true }, () => {
    for (const [name, open] of commit === FIRST_RELEASE ? FIRST_PLACES : PLACES) {
      it.skipIf(!open)(`discover each other in ${name}, and detect when one is removed`, async ({ onTestFinished }) => {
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
      });

      const factory = LEASES[name];
      if (factory === undefined || commit === FIRST_RELEASE) continue;
      it.skipIf(!open)(
        `take turns with a lease in ${name}, with growing tokens`,
        async ({ expect, onTestFinished }) => {
          const { module, options } = await (open as NonNullable<typeof open>)(onTestFinished);
          const access = Object.fromEntries(Object.entries(options).filter(([option]) => ACCESS.includes(option)));
          const setup = { registryLease: { module, factory, options: access } };
          const [old, current] = await Promise.all([
            startNode(release, setup, onTestFinished),
            startNode(TODAY, setup, onTestFinished),
          ]);
          let last = 0;
          for (const holder of [old, current, old]) {
            const token = await holder.ask("acquire", "billing");
            expect(token).toBeGreaterThan(last);
            expect(await (holder === old ? current : old).ask("acquire", "billing")).toBeUndefined();
            await holder.ask("release");
            last = token as number;
          }
        },
      );
    }
  });
}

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
async function eachFindsAll(nodes: readonly NodeProcess[]): Promise<void> {
  const addresses = nodes.map(({ address }) => address).sort();
  await Promise.all(nodes.map((node) => node.answers(addresses, "listed")));
}
