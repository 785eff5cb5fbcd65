/** Compares the balancer with `round_robin` of grpc-js, while servers are slow, fail, hold streams or are withdrawn. */
import { play } from "./grpc/play.ts";
import { SCENARIOS } from "./grpc/scenarios.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { Table } from "./lib/table.ts";
import { verdicts } from "./lib/verdicts.ts";

const OPTIONS = { calls: number("calls for each scenario and policy", { usual: 1_500, quick: 300 }) };
const ROUND_ROBIN = { "grpc.service_config": JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }) };

await benchmark(OPTIONS, async ({ calls }) => {
  const table = new Table(
    "scenario",
    ["failed %", "mean ms", "busiest %"].flatMap((name) => [name, "round_robin"]),
  );
  for (const [name, scenario] of Object.entries(SCENARIOS)) {
    // At the same time, so that other programs disturb both alike.
    const [own, plain] = await Promise.all([
      play(scenario, {}, calls, "own"),
      play(scenario, ROUND_ROBIN, calls, "plain"),
    ]);
    table.row(name, [own.failed, plain.failed, own.meanMs, plain.meanMs, own.busiest, plain.busiest]);
    const deviation = Math.sqrt((2 * plain.failed * (100 - plain.failed)) / calls);
    verdicts.atMost(`${name}, failed calls`, own.failed, plain.failed + 4 * deviation, " %");
    verdicts.atMost(`${name}, mean time against round_robin`, own.meanMs / plain.meanMs, 1.25, "×");
  }
  table.print();
});
