/**
 * Measures calls between the actors of several processes on loopback under more load than the called node can handle,
 * against the same messages over bare TCP connections. No call may be lost, and no member may become unreachable.
 */
import { benchmark } from "./lib/benchmark.ts";
import { flag } from "./lib/options.ts";
import { measure } from "./load/measure.ts";
import { scenarios } from "./load/scenarios.ts";

const OPTIONS = { quick: flag("one short round of each measurement; the limits for rates are twice as wide") };

await benchmark(OPTIONS, async ({ quick }) => {
  for (const scenario of scenarios(quick)) await measure(scenario, quick ? 0.5 : 1);
});
