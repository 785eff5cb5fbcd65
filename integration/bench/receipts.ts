/** Compares writes with an idempotency key with plain writes, beside the receipts of a day, in a heap of 256 MB. */
import { randomInt } from "node:crypto";
import type { Write } from "./histories/node.ts";
import { startHistories } from "./histories/setup.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number } from "./lib/options.ts";
import { inTurns } from "./lib/rounds.ts";
import { median, spread } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";
import { callers } from "./peers/workloads.ts";

const OPTIONS = {
  rounds: number("measurements of each operation", { usual: 15, quick: 5 }),
  thousands: number("thousands of receipts before the first round", { usual: 1_728, quick: 30 }),
  quick: flag("fewer rounds and receipts"),
};
const CALLERS = 64;
const ROUND = { ms: 400, calls: 6_000 };
const WRITES: Record<string, Write> = { plain: "add", keyed: "once" };

await benchmark(OPTIONS, async ({ rounds, thousands }) => {
  for (const keys of [1, 1_000]) {
    await using setup = await startHistories();
    const node = setup.fork("Rollcall", ["--expose-gc", "--max-old-space-size=256"]);
    const port = await node.rollcall(setup.url);
    await node.load("add", "add", keys, ROUND.calls, CALLERS);
    const empty = await node.memoryBytes();
    for (let left = thousands; left > 0; left -= 50)
      await node.load("once", "once", keys, 1_000 * Math.min(left, 50), 500);
    const megabytes = ((await node.memoryBytes()) - empty) / 1e6;

    const measure = async (write: Write) => {
      const http = await callers(CALLERS, () => `${write}/${write}-${randomInt(keys)}`)(port, ROUND.ms);
      const [wal, micros] = [await setup.walBytes(), await node.processorMicros()];
      const direct = await node.load(write, write, keys, ROUND.calls, CALLERS);
      const cpu = ((await node.processorMicros()) - micros) / ROUND.calls;
      return { http, direct, cpu, wal: ((await setup.walBytes()) - wal) / ROUND.calls };
    };
    const result = await inTurns(WRITES, rounds, measure, 1);
    const title = keys === 1 ? "one key" : `${keys} keys`;
    result.print(title, {
      "a second, HTTP": "http",
      "a second, direct": "direct",
      "µs of CPU": "cpu",
      "bytes of WAL": "wal",
    });
    for (const way of ["http", "direct"] as const) {
      const ratios = result.ratios("keyed", "plain", way);
      verdicts.atLeast(`${title}, ${way} (rounds: ${spread(ratios)})`, median(ratios), 0.75, "×");
    }
    verdicts.atMost(`${title}, memory of the entities with receipts`, megabytes, 64, " MB");
    const starts = await inTurns(WRITES, rounds, async (write) => ({
      ms: await node.start(`${write}-0`, write === "once"),
    }));
    starts.print("the first call of an entity", { ms: "ms" });
  }
});
