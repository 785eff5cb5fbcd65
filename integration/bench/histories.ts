/** Compares appends and calls that count once with a small write: entities on PostgreSQL, plain `pg` and Durable Objects. */
import { startHistories } from "./histories/setup.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number } from "./lib/options.ts";
import { inTurns } from "./lib/rounds.ts";
import { spread } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";
import { installPeers, startWorkerd } from "./peers/candidates.ts";
import { write } from "./peers/workloads.ts";

const OPTIONS = {
  rounds: number("measurements of each operation", { usual: 15, quick: 9 }),
  thousands: number("thousands of entries in the long list", { usual: 1_000, quick: 20 }),
  quick: flag("fewer rounds, a shorter list, and only Rollcall"),
};
/** Calls of one caller in each round. They fill several pages. */
const CALLS = 192;
const PATHS = {
  "a small write": "add/small",
  "append to 10 entries": "append/short",
  "append to the long list": "append/long",
  "a write with a key, 10,000 receipts": "once/keyed",
  "read the last 50": "last/long",
};

await benchmark(OPTIONS, async ({ quick, rounds, thousands }) => {
  await using setup = await startHistories();
  const { fork, processes, url, walBytes } = setup;
  const node = fork("Rollcall");
  const ports: Record<string, number> = { Rollcall: await node.rollcall(url) };
  if (!quick) {
    installPeers();
    ports.pg = await fork("pg").plainPg(url);
    ports["Durable Objects"] = await startWorkerd(processes);
  }

  for (const [candidate, port] of Object.entries(ports)) {
    for (let at = 0; at < thousands; at++) await write(port, "fill/long");
    for (let at = 0; at < 200; at++) await Promise.all(Array.from({ length: 50 }, () => write(port, "once/keyed")));
    const measure = async (path: string) => {
      if (path === "append/short") await write(port, "keep/short");
      const [before, begunAt] = [await walBytes(), performance.now()];
      for (let at = 0; at < CALLS; at++) await write(port, path);
      return { ms: (performance.now() - begunAt) / CALLS, kB: ((await walBytes()) - before) / CALLS / 1_000 };
    };
    const result = await inTurns(PATHS, rounds, measure, 2);
    const wal = candidate === "Durable Objects" ? {} : { "kB of WAL": "kB" as const };
    result.print(candidate, {
      ms: "ms",
      "× a small write": (each) => result.ratio(each, "a small write", "ms"),
      ...wal,
    });
    if (candidate !== "Rollcall") continue;
    for (const name of Object.keys(PATHS).slice(1, -1) as (keyof typeof PATHS)[]) {
      const what = `${name} (rounds: ${spread(result.ratios(name, "a small write", "ms"))})`;
      verdicts.atMost(what, result.ratio(name, "a small write", "ms"), 1.3, "×");
      verdicts.atMost(`${name}, WAL`, result.median(name, "kB"), 6, " kB");
    }
  }

  const keys = {
    "a small value": "small",
    "a short list": "short",
    "the long list": "long",
    "with a key, and its receipts": "keyed",
  };
  const starts = await inTurns(keys, rounds, async (key) => ({ ms: await node.start(key, key === "keyed") }), 1);
  starts.print("the first call of an entity", { ms: "ms" });
});
