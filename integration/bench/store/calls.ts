import { fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { THIRD_RELEASE } from "../../released/releases.ts";
import { findRelease } from "../../released/support/released-packages.ts";
import { ask, endAll } from "../lib/children.ts";
import { median, spread } from "../lib/statistics.ts";
import { Table } from "../lib/table.ts";
import type { Verdicts } from "../lib/verdicts.ts";
import type { CandidateName, Load, Loaded } from "./child.ts";

const PROGRAM = fileURLToPath(new URL("child.ts", import.meta.url));
const WITHOUT_TENURE = "storage.get, without tenure";
const ROUND_MS = 500;
const WARM_UP_MS = 1_500;

/** The results of one candidate, in the order of the rounds. */
type Rounds = readonly Loaded[];

export async function measureWrites(url: string, rounds: number, verdicts: Verdicts): Promise<void> {
  await using candidates = start(url, [
    "a statement for each write",
    "the same, not prepared",
    "grouped statements",
    "writes of entities",
    "the same, with pool",
  ]);
  const [single, , grouped, entities, pooled] = await candidates.compare(64, rounds);
  verdicts.atLeast("writes of entities", speedUp(entities, single), 3, " × a statement for each write");
  verdicts.atLeast("writes of entities", speedUp(entities, grouped), 0.5, " × grouped statements");
  console.log(`         with pool: ${speedUp(pooled, single).toFixed(2)} × a statement for each write`);
  console.log(`         with pool: ${speedUp(pooled, grouped).toFixed(2)} × grouped statements`);
  const [statement, , , alone, pooledAlone] = await candidates.compare(1, rounds);
  verdicts.atMost("a write of one caller alone", speedUp(statement, alone), 1.5, " × the time of one statement");
  verdicts.atMost("the same, with pool", speedUp(statement, pooledAlone), 1.4, " × the time of one statement");
}

export async function measureReads(url: string, rounds: number, verdicts: Verdicts): Promise<void> {
  await using candidates = start(url, ["a field, without a store", "a field, with a store", "storage.get"]);
  const [plain, field, stored] = await candidates.compare(64, rounds);
  verdicts.atMost("a call that reads a field", speedUp(plain, field), 1.1, " × the time without a store");
  verdicts.atMost("a call that reads with storage.get", speedUp(plain, stored), 1.1, " × the time without a store");
}

/** Two processes of the same code differ by up to a tenth, so each release has several. */
export async function measureReadsAgainstRelease(url: string, rounds: number, verdicts: Verdicts): Promise<void> {
  const release = await findRelease(THIRD_RELEASE);
  if (release === undefined) throw new Error(`The commit ${THIRD_RELEASE} is missing in this clone.`);
  const names = Array.from({ length: 12 }, (_, at): CandidateName => (at % 2 === 0 ? "storage.get" : WITHOUT_TENURE));
  await using candidates = start(url, names, release.folder);
  // The speed of the machine changes within seconds, so the rounds are short.
  const results = await candidates.compare(64, 5 * rounds, ROUND_MS / 5);
  const together = (name: CandidateName): Rounds => {
    const own = results.filter((_, at) => names[at] === name);
    const rateIn = (round: number) => own.reduce((sum, each) => sum + (each[round]?.rate ?? Number.NaN), 0);
    return Array.from({ length: 5 * rounds }, (_, round) => ({ rate: rateIn(round), processorUs: Number.NaN }));
  };
  const ratio = speedUp(together(WITHOUT_TENURE), together("storage.get"));
  verdicts.atMost("a call that reads with storage.get", ratio, 1.05, ` × the time with ${THIRD_RELEASE}`);
}

/** Each candidate has a process and a table of its own. They take turns in each round. */
function start(url: string, names: readonly CandidateName[], release?: string) {
  const envOf = (name: CandidateName) => ({
    ...process.env,
    ROLLCALL_PACKAGES: name === WITHOUT_TENURE ? release : "",
  });
  const children = names.map((name) => ({ name, process: fork(PROGRAM, [name, url], { env: envOf(name) }) }));
  return {
    async compare(callers: number, rounds: number, roundMs = ROUND_MS): Promise<Rounds[]> {
      const entries = children.map((child) => ({ ...child, results: [] as Loaded[] }));
      const load = (ms: number): Load => ({ kind: "load", callers, ms });
      for (const { process } of entries) await ask(process, load(WARM_UP_MS));
      for (let round = 0; round < rounds; round++) {
        for (const { process, results } of round % 2 === 0 ? entries : entries.toReversed()) {
          results.push(await ask<Loaded>(process, load(roundMs)));
        }
      }
      const title = callers === 1 ? "one caller" : `${callers} callers`;
      const table = new Table(title, ["calls/s", "slowest round", "fastest round", "µs per call", "of Node.js"]);
      for (const { name, results } of entries) {
        const rates = results.map(({ rate }) => rate);
        const processorUs = median(results.map((result) => result.processorUs));
        table.row(name, [median(rates), Math.min(...rates), Math.max(...rates), 1e6 / median(rates), processorUs]);
      }
      table.print();
      return entries.map(({ results }) => results);
    },
    [Symbol.asyncDispose]: () => endAll(children.map(({ process }) => process)),
  };
}

/** The median of the ratios in each round. Prints their range. */
function speedUp(one: Rounds = [], other: Rounds = []): number {
  const ratios = one.map(({ rate }, round) => rate / (other[round]?.rate ?? Number.NaN));
  console.log(`         in single rounds ${spread(ratios)}:`);
  return median(ratios);
}
