/**
 * Measures how soon a subscriber sees a change in its registry, against the registry's own client, and how many
 * requests a node makes while nothing changes. Starts a real server. For adapters that can read a whole list, it
 * measures what a change costs in a large service.
 */
import { findPostgres } from "../harness/servers/postgres.ts";
import { findRedis } from "../harness/servers/redis.ts";
import { measureChangeSize } from "./discovery/change-size.ts";
import { measureLargeList } from "./discovery/large-list.ts";
import { measureLatency } from "./discovery/latency.ts";
import { measureRest } from "./discovery/rest.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number, oneOf, required } from "./lib/options.ts";

/** Each entry imports its client only when it is chosen. */
const REGISTRIES = {
  consul: () => import("./discovery/consul.ts"),
  etcd: () => import("./discovery/etcd.ts"),
  kubernetes: () => import("./discovery/kubernetes.ts"),
  nats: () => import("./discovery/nats.ts"),
};

const COSTS = {
  lists: measureLargeList,
  async postgres() {
    const { postgresRegistry } = await import("../adapters/postgres/registry.ts");
    await measureChangeSize(postgresRegistry(await findPostgres()));
  },
  async redis() {
    const { redisRegistry } = await import("../adapters/redis/registry.ts");
    await measureChangeSize(redisRegistry("Redis", await findRedis()));
  },
};

const OPTIONS = {
  registry: required(
    oneOf("the registry to start; lists are a URL and a file", Object.keys({ ...REGISTRIES, ...COSTS })),
  ),
  changes: number("changes that are timed for each of the two clients", { usual: 500, quick: 100, most: 100_000 }),
  rest: number("seconds at rest", { usual: 120, quick: 20, canSkip: true }),
};

await benchmark(OPTIONS, async ({ changes, registry, rest }) => {
  if (registry in COSTS) return COSTS[registry as keyof typeof COSTS]();
  const subject = await (await REGISTRIES[registry as keyof typeof REGISTRIES]()).load();
  console.log(subject.registry.name);
  await measureLatency(subject, changes);
  if (rest > 0) await measureRest(subject, rest);
});
