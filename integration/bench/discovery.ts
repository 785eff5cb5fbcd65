/**
 * Measures how soon a subscriber sees a change in its registry, against the registry's own client, and how many
 * requests a node makes while nothing changes. Starts a real server.
 */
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

const OPTIONS = {
  registry: required(oneOf("the registry to start", Object.keys(REGISTRIES) as (keyof typeof REGISTRIES)[])),
  changes: number("changes that are timed for each of the two clients", { usual: 500, quick: 100, most: 100_000 }),
  rest: number("seconds at rest", { usual: 120, quick: 20, canSkip: true }),
};

await benchmark(OPTIONS, async ({ changes, registry, rest }) => {
  const subject = await (await REGISTRIES[registry]()).load();
  console.log(subject.registry.name);
  await measureLatency(subject, changes);
  if (rest > 0) await measureRest(subject, rest);
});
