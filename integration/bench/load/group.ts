import type { Processes } from "../lib/processes.ts";
import type { Kind } from "./candidate.ts";
import { Latencies } from "./latencies.ts";
import type * as Node from "./node.ts";
import type { Scenario } from "./scenarios.ts";

const NODE = new URL("node.ts", import.meta.url);

/** Starts the process with the actors, and the processes that call them. */
export async function startGroup(processes: Processes, kind: Kind, scenario: Scenario) {
  const called = processes.fork<typeof Node>(NODE, { label: `${kind}, called` });
  const callers = Array.from({ length: scenario.callers }, () => processes.fork<typeof Node>(NODE, { label: kind }));
  const address = await called.call.serve(kind, scenario);
  await Promise.all(callers.map((caller) => caller.call.connect(kind, scenario, address)));
  return {
    kind,

    async measure() {
      await called.call.longestBlockMs();
      const results = await Promise.all(callers.map((caller) => caller.call.load(scenario)));
      const longestBlockMs = await called.call.longestBlockMs();
      const latencies = new Latencies();
      for (const result of results) latencies.merge(result.latencies);
      const seconds = Math.max(...results.map(({ ms }) => ms)) / 1_000;
      return {
        rate: latencies.calls / seconds,
        medianMs: latencies.percentile(0.5),
        p99Ms: latencies.percentile(0.99),
        worstMs: latencies.worstMs,
        failures: results.flatMap(({ failures }) => Object.entries(failures)),
        longestBlockMs,
      };
    },

    /** What any of the processes has recorded about members that became unreachable or down. */
    async losses(): Promise<string[]> {
      return (await Promise.all([called, ...callers].map((node) => node.call.losses()))).flat();
    },
  };
}
