/** Compares durable writes behind HTTP: entities on PostgreSQL, plain `pg`, Durable Objects and Effect's cluster. */
import { findPostgres, PostgresServer } from "../harness/servers/postgres.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number, oneOf } from "./lib/options.ts";
import { Processes } from "./lib/processes.ts";
import { inTurns } from "./lib/rounds.ts";
import { spread } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";
import { startCandidates } from "./peers/candidates.ts";
import { besideLargeState, WORKLOADS } from "./peers/workloads.ts";

const OPTIONS = {
  rounds: number("measurements of each candidate", { usual: 15, quick: 7 }),
  only: oneOf("measure one workload", ["first", "new", "running", "hot", "large"]),
  quick: flag("fewer rounds, and without the peers that have to be installed"),
};
const ROUND_MS = 300;
/** Long enough for the compiler of V8 to finish, in milliseconds. */
const WARM_UP_MS = 2_000;

await benchmark(OPTIONS, async ({ only, quick, rounds }) => {
  // `fsync` and `jit` are defaults of PostgreSQL, which the tests turn off.
  await using server = await PostgresServer.start(await findPostgres(), { fsync: "on", jit: "on" });
  await using processes = new Processes();
  const ports = await startCandidates(processes, server.url(), !quick);

  for (const { name, title, least, prepare, rate } of WORKLOADS) {
    if (only !== undefined && only !== name) continue;
    for (const port of Object.values(ports)) await prepare?.(port);
    const measure = async (port: number, round: number) => ({
      rate: await rate(port, round < 0 ? WARM_UP_MS : ROUND_MS),
    });
    const result = await inTurns(ports, rounds, measure, 1);
    result.print(title, { "writes a second": "rate", "× pg": (each) => result.ratio(each, "pg", "rate") });
    const what = `Rollcall against pg (rounds: ${spread(result.ratios("Rollcall", "pg", "rate"))})`;
    verdicts.atLeast(what, result.ratio("Rollcall", "pg", "rate"), least, "×");
  }

  if (only !== undefined && only !== "large") return;
  const { pg, Rollcall } = ports;
  const result = await inTurns({ pg, Rollcall }, rounds, (port) => besideLargeState(port, ROUND_MS), 1);
  result.print("a small key, writes a second", { alone: "alone", "beside 5 MB": "beside", share: "share" });
  verdicts.atLeast("share of its speed that the small key keeps", result.median("Rollcall", "share"), 1 / 3, "");
});
