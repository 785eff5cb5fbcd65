/**
 * Measures what metrics cost: a scrape of one member among many, and each call. Processor time depends less than time on
 * what else the machine does, so it is compared with the limits.
 */
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { measureCallCost } from "./metrics/call-cost.ts";
import { measureKeyCost } from "./metrics/key-cost.ts";
import { measureLargeNode } from "./metrics/large-node.ts";
import { measureScrape } from "./metrics/scrape.ts";

const OPTIONS = {
  members: number("size of the cluster", { usual: 100, quick: 10 }),
  methods: number("methods that were called on the member", { usual: 50 }),
  rounds: number("comparisons of calls with and without metrics", { usual: 31, quick: 5 }),
};

await benchmark(OPTIONS, async ({ members, methods, rounds }) => {
  await measureScrape(members, methods);
  await measureLargeNode();
  await measureCallCost(rounds);
  await measureKeyCost(rounds);
});
