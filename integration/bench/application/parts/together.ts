import { setTimeout as pause } from "node:timers/promises";
import { verdicts } from "../../lib/verdicts.ts";
import { startDatabase } from "../databases/start.ts";
import { type Container, Fleet } from "../fleet.ts";
import type { HttpClient } from "../http-client.ts";
import { type Phase, Phases } from "../phases.ts";
import { judgeFailures, printPhases, printStartsAndLeaves } from "../report.ts";
import { type DatabaseKind, TYPES } from "../shop.ts";
import { Traffic } from "../traffic.ts";

const REQUEST_EVERY_MS = 100;

interface Options extends Container {
  readonly database: DatabaseKind;
  readonly rounds: number;
  /** In seconds. */
  readonly idle: number;
}

/** Nodes start at once on an empty database, get requests as soon as they are ready, and stop at once. */
export async function together(nodes: number, options: Options): Promise<void> {
  const title = `${nodes} nodes together, ${options.database}`;
  const phases: Phase[] = [];
  for (let round = 1; round <= options.rounds; round++) {
    console.log(`\n${title}, round ${round} of ${options.rounds}`);
    phases.push(...(await run(nodes, options)));
  }
  printPhases(title, phases, {
    "% of a core": ({ databaseUs, nodesUs, seconds }) => (nodesUs + databaseUs) / seconds / 1e4,
  });
  printStartsAndLeaves(phases);
  judgeFailures(title, phases);
  verdicts.atMost(`${title}: peak`, Math.max(...phases.map(({ connections }) => connections)), 100, " connections");
}

async function run(nodes: number, options: Options): Promise<Phase[]> {
  await using database = await startDatabase(options.database);
  await using fleet = new Fleet(database, "rollcall", options);
  const traffic = new Traffic(fleet);
  const phases = new Phases(database, fleet, traffic);
  let accounts = 0;
  const writeEachType = (client: HttpClient | undefined) =>
    atOnce(TYPES, async (type) => {
      const account = accounts++;
      await pause(type * REQUEST_EVERY_MS);
      await traffic.send(client, { action: "add", account });
    });
  await phases.measure("start and first requests", () => atOnce(nodes, () => fleet.add().then(writeEachType)));
  await phases.measure("next requests", () => atOnce(nodes, () => writeEachType(fleet.next())));
  await phases.measure("rest", () => pause(options.idle * 1_000));
  await phases.measure("stop", () => fleet.stop());
  return phases.all;
}

function atOnce(count: number, work: (at: number) => Promise<unknown>): Promise<unknown> {
  return Promise.all(Array.from({ length: count }, (_, at) => work(at)));
}
