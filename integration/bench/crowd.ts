/**
 * Starts many processes at once on few processors, with three listed addresses and a secret. They have to form
 * one cluster within three times the time of a bare TLS mesh, and to lose no member while one more node joins.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Kind } from "./formation/candidate.ts";
import { prepareNodes } from "./formation/nodes.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number } from "./lib/options.ts";
import { pin } from "./lib/pin.ts";
import { Processes } from "./lib/processes.ts";
import { inTurns } from "./lib/rounds.ts";
import { verdicts } from "./lib/verdicts.ts";

const OPTIONS = {
  nodes: number("how many nodes; each takes about 60 MB", { usual: 100, quick: 40, least: 3, most: 1_000 }),
  rounds: number("rounds", { usual: 10, quick: 1, most: 1_000 }),
  hold: number("seconds before and after one more node joins", { usual: 15, quick: 5, most: 1_000 }),
  pinned: flag("run all nodes on one processor; needs taskset"),
};

await benchmark(OPTIONS, async ({ nodes: count, rounds, hold, pinned }) => {
  const measured = await inTurns({ floor: "floor", rollcall: "rollcall" } as const, rounds, async (kind: Kind) => {
    await using processes = new Processes();
    const nodes = await prepareNodes(processes, kind, count + 1, { contacts: 3 });
    if (pinned) await pin(nodes.pids);
    const holdMs = kind === "floor" ? 0 : 1_000 * hold;
    const { upMs } = await nodes.start(0, count);
    await sleep(holdMs);
    const more = await nodes.start(count, count + 1);
    await sleep(holdMs);
    const losses = await nodes.losses();
    console.log(`${kind}: up after ${upMs.toFixed(0)} ms, one more after ${more.upMs.toFixed(0)} ms, ${losses} lost`);
    return { upMs, moreMs: more.upMs, losses };
  });
  measured.print(`${count} nodes, ms`, { "all up": "upMs", "one more up": "moreMs" });
  const slowest = Math.max(...measured.values("rollcall", "upMs"));
  verdicts.atMost("the slowest start", slowest / measured.median("floor", "upMs"), 3, " × the mesh");
  verdicts.isSo("no member was unreachable or down", Math.max(...measured.values("rollcall", "losses")) === 0);
});
