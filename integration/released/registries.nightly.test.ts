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
import { FIRST_RELEASE, LAST_RELEASE, SECOND_RELEASE } from "./releases.ts";
import { eachSeesAll, type ReleasedNode, startNode } from "./support/released-node.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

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
/**
 * Where the second release counts its tokens: the version of a key in etcd, and its `LockIndex` in Consul. No request sets
 * these numbers (`storeTxnWrite.put` in etcd's `mvcc/kvstore_txn.go`, `kvsLockTxn` in Consul's `state/kvs.go`).
 */
const COUNTED = ["Consul", "etcd"];
type Trio = [ReleasedNode, ReleasedNode, ReleasedNode];
/** The options that a lease shares with the discovery of its registry. */
const ACCESS = ["service", "url", "urls", "password"];

// Each case runs with the oldest release that has its feature, and with the last release.
for (const commit of [FIRST_RELEASE, SECOND_RELEASE, LAST_RELEASE]) {
  const release = await findRelease(commit);

  describe(`nodes of release ${commit} and of today`, () => {
    for (const [name, open] of commit === FIRST_RELEASE ? FIRST_PLACES : PLACES) {
      const oldest = FIRST_PLACES.some(([first]) => first === name) ? FIRST_RELEASE : SECOND_RELEASE;
      if (commit === oldest || commit === LAST_RELEASE) {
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
      }

      const factory = LEASES[name];
      if (factory === undefined || commit === FIRST_RELEASE) continue;
      /** Starts a released node, and a current one for each set of further options. */
      const startNodes = async (onEnd: Cleanup, ...added: readonly object[]) => {
        const { module, options } = await (open as NonNullable<typeof open>)(onEnd);
        const access = Object.fromEntries(Object.entries(options).filter(([option]) => ACCESS.includes(option)));
        const start = (packages: Packages, more: object) =>
          startNode(packages, { registryLease: { module, factory, options: { ...access, ...more } } }, onEnd);
        return Promise.all([start(release, {}), ...added.map((more) => start(TODAY, more))]) as Promise<Trio>;
      };
      const isCounted = COUNTED.includes(name);

      it.skipIf(!open).concurrent(
        `take turns with a lease in ${name}, with growing tokens`,
        async ({ expect, onTestFinished }) => {
          const nodes = await startNodes(onTestFinished, {}, isCounted ? { tokens: "time" } : {});
          const [old, first, second] = nodes;
          const turn = async (holder: ReleasedNode) => {
            const token = await holder.ask("acquire", "billing");
            for (const other of nodes)
              if (other !== holder) expect(await other.ask("acquire", "billing")).toBeUndefined();
            await holder.ask("release");
            return token as number;
          };
          let last = 0;
          // The two steps of the upgrade: the defaults beside released nodes, then the option.
          for (const holder of [old, first, old, first, old, second, first, second]) {
            const token = await turn(holder);
            expect(token).toBeGreaterThan(last);
            last = token;
          }
          // The second release cannot follow the calendar where it counts. It still excludes the others, and a storage
          // that has seen the higher token refuses it.
          const late = await turn(old);
          expect(Math.sign(late - last)).toBe(isCounted && commit === SECOND_RELEASE ? -1 : 1);
          expect(await turn(second)).toBeGreaterThan(Math.max(late, last));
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
async function eachFindsAll(nodes: readonly ReleasedNode[]): Promise<void> {
  const addresses = nodes.map(({ address }) => address).sort();
  await Promise.all(nodes.map((node) => node.answers(addresses, "listed")));
}
