/** Measures entities with `postgresStore`: writes against SQL by hand, reads against entities without a store, alarms, and tenure. */
import { cpus, loadavg } from "node:os";
import { parseArgs } from "node:util";
import { findPostgres, PostgresServer } from "../harness/servers/postgres.ts";
import { Verdicts } from "./lib/verdicts.ts";
import { measureAlarms } from "./store/alarms.ts";
import { measureReads, measureReadsAgainstRelease, measureWrites } from "./store/calls.ts";
import { measureTenure } from "./store/tenure.ts";

const HELP = `npm run bench -- store [options]

  --rounds 15     measurements of each candidate (default: 15)
  --only writes   measures one part: writes, reads, alarms or tenure
  --quick         3 rounds, and 100,000 alarms of which 3,000 fire; tenure with 3 nodes
  --check         exit with 1 if a limit was missed
  --help`;

const { values: options } = parseArgs({
  options: {
    rounds: { type: "string" },
    only: { type: "string" },
    quick: { type: "boolean", default: false },
    check: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

const rounds = Number(options.rounds ?? (options.quick ? 3 : 15));
const PARTS = ["writes", "reads", "alarms", "tenure"];
if (options.help) {
  console.log(HELP);
} else if (!(rounds >= 1) || (options.only !== undefined && !PARTS.includes(options.only))) {
  console.error(`--rounds is at least 1, and --only is ${PARTS.join(", ")}.\n\n${HELP}`);
  process.exitCode = 2;
} else {
  const verdicts = new Verdicts();
  const load = loadavg().map((average) => average.toFixed(1));
  console.log(`${cpus().length} × ${cpus()[0]?.model}, Node.js ${process.version}, load ${load.join(" ")}`);
  // `fsync` and `jit` are defaults of PostgreSQL, which the tests turn off.
  await using server = await PostgresServer.start(await findPostgres(), {
    fsync: "on",
    jit: "on",
    max_connections: 200,
  });
  const has = (part: string) => options.only === undefined || options.only === part;
  if (has("writes")) await measureWrites(server.url(), rounds, verdicts);
  if (has("reads")) await measureReads(server.url(), rounds, verdicts);
  if (has("reads")) await measureReadsAgainstRelease(server.url(), rounds, verdicts);
  if (has("alarms")) {
    const [stored, firing] = options.quick ? [100_000, 3_000] : [1_000_000, 30_000];
    await measureAlarms(server.url(), { stored, firing, rounds }, verdicts);
  }
  if (has("tenure")) await measureTenure(options.quick ? [3] : [3, 12], options.quick ? 1 : 5, verdicts);
  const met = verdicts.conclude();
  if (options.check && !met) process.exitCode = 1;
}
