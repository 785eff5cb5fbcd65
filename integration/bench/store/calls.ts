import { LAST_RELEASE } from "../../released/releases.ts";
import { findRelease } from "../../released/support/released-packages.ts";
import { type Child, Processes } from "../lib/processes.ts";
import { inTurns, type Rounds } from "../lib/rounds.ts";
import { mean, median, spread } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";
import type * as Node from "./node.ts";

const NODE = new URL("node.ts", import.meta.url);
const ROUND_MS = 500;
const WARM_UP_MS = 1_500;

type Nodes = Record<string, Child<typeof Node>>;

export async function measureWrites(url: string, rounds: number): Promise<void> {
  await using processes = new Processes();
  const [single, grouped] = ["a statement for each write", "grouped statements"] as const;
  const [entities, pooled] = ["writes of entities", "the same, with pool"] as const;
  const nodes = await startAll(processes, url, [single, "the same, not prepared", grouped, entities, pooled]);
  const many = await compare(nodes, 64, rounds);
  verdicts.atLeast(entities, speedUp(many, entities, single), 3, ` × ${single}`);
  verdicts.atLeast(entities, speedUp(many, entities, grouped), 0.5, ` × ${grouped}`);
  verdicts.report("with pool", speedUp(many, pooled, single), ` × ${single}`);
  verdicts.report("with pool", speedUp(many, pooled, grouped), ` × ${grouped}`);
  const alone = await compare(nodes, 1, rounds);
  verdicts.atMost("a write of one caller alone", speedUp(alone, single, entities), 1.5, " × the time of one statement");
  verdicts.atMost(pooled, speedUp(alone, single, pooled), 1.4, " × the time of one statement");
}

export async function measureReads(url: string, rounds: number): Promise<void> {
  await using processes = new Processes();
  const [plain, field, stored] = ["a field, without a store", "a field, with a store", "storage.get"] as const;
  const measured = await compare(await startAll(processes, url, [plain, field, stored]), 64, rounds);
  const unit = " × the time without a store";
  verdicts.atMost("a call that reads a field", speedUp(measured, plain, field), 1.1, unit);
  verdicts.atMost("a call that reads with storage.get", speedUp(measured, plain, stored), 1.1, unit);
}

/** The limits for the time of a call, as a multiple of that with the last release. */
const MOST_TIMES = { "storage.get": 1.05, "writes of entities": 1.1 };

/** Two processes of the same code differ by up to a tenth, so each release has several. */
export async function measureAgainstRelease(url: string, name: keyof typeof MOST_TIMES, rounds: number): Promise<void> {
  const release = await findRelease(LAST_RELEASE);
  await using processes = new Processes();
  const copies = [1, 2, 3, 4, 5, 6];
  const nodes: Nodes = {};
  for (const copy of copies) {
    nodes[`today ${copy}`] = await start(processes, url, name);
    nodes[`last release ${copy}`] = await start(processes, url, name, release.folder);
  }
  // The speed of the machine changes within seconds, so the rounds are short.
  const measured = await compare(nodes, 64, 5 * rounds, ROUND_MS / 5);
  const together = (build: string, round: number) =>
    mean(copies.map((copy) => measured.values(`${build} ${copy}`, "rate")[round] as number));
  const ratios = Array.from({ length: 5 * rounds }, (_, at) => together("last release", at) / together("today", at));
  const what = `${name} (rounds: ${spread(ratios)})`;
  verdicts.atMost(what, median(ratios), MOST_TIMES[name], ` × the time with ${LAST_RELEASE}`);
}

/** Each candidate has a process and a table of its own. @param packages the folder of a release, instead of today's */
async function start(processes: Processes, url: string, name: Node.CandidateName, packages = "") {
  const node = processes.fork<typeof Node>(NODE, { label: name, env: { ROLLCALL_PACKAGES: packages } });
  await node.call.start(name, url);
  return node;
}

async function startAll(processes: Processes, url: string, names: readonly Node.CandidateName[]): Promise<Nodes> {
  const nodes: Nodes = {};
  for (const name of names) nodes[name] = await start(processes, url, name);
  return nodes;
}

async function compare(nodes: Nodes, callers: number, rounds: number, ms = ROUND_MS): Promise<Rounds<Node.Loaded>> {
  const measured = await inTurns(
    nodes,
    rounds,
    ({ call }, round) => call.load(callers, round < 0 ? WARM_UP_MS : ms),
    1,
  );
  measured.print(callers === 1 ? "one caller" : `${callers} callers`, {
    "calls/s": "rate",
    "slowest round": (name) => Math.min(...measured.values(name, "rate")),
    "fastest round": (name) => Math.max(...measured.values(name, "rate")),
    "µs per call": (name) => 1e6 / measured.median(name, "rate"),
    "of Node.js": "processorUs",
  });
  return measured;
}

/** The median of the ratios in each round. Prints their range. */
function speedUp(measured: Rounds<Node.Loaded>, name: string, other: string): number {
  console.log(`         in single rounds ${spread(measured.ratios(name, other, "rate"))}:`);
  return measured.ratio(name, other, "rate");
}
