/**
 * Measures how soon all others detect a killed or stopped process among five, and whether a stalled event loop is
 * downed. All processes run on loopback. For a kill, the floor is a bare mesh of TCP connections that this benchmark
 * contains.
 */
import { startMesh } from "./detection/mesh.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { Processes } from "./lib/processes.ts";
import { inTurns } from "./lib/rounds.ts";
import { verdicts } from "./lib/verdicts.ts";

const PROCESSES = 5;
const STALL_MS = 2_000;
/** Time to detect and down a member after a stall. */
const AFTER_STALL_MS = 3_000;

const FLOOR = "SIGKILL, floor (connections closed)";
const KILL = "SIGKILL, default settings";
const STOP = "SIGSTOP, default settings";
const LOCAL_STOP = "SIGSTOP, preset local";
const LOSSES = {
  [FLOOR]: { kind: "floor", signal: "SIGKILL", stalls: false },
  [KILL]: { kind: "lan", signal: "SIGKILL", stalls: false },
  [STOP]: { kind: "lan", signal: "SIGSTOP", stalls: true },
  [LOCAL_STOP]: { kind: "local", signal: "SIGSTOP", stalls: false },
} as const;

const OPTIONS = { rounds: number("rounds of each measurement", { usual: 5, quick: 2, most: 1_000 }) };

await benchmark(OPTIONS, async ({ rounds }) => {
  let downedByStalls = 0;
  const measured = await inTurns(LOSSES, rounds, async ({ kind, signal, stalls }, round) => {
    await using processes = new Processes();
    const mesh = await startMesh(processes, kind, PROCESSES);
    const downed = stalls ? await mesh.stall((round + 1) % PROCESSES, STALL_MS, AFTER_STALL_MS) : 0;
    downedByStalls += downed;
    // A member that the stall downed cannot be stopped afterwards. That counts as a missed limit.
    return { ms: downed > 0 ? Infinity : await mesh.lose(round % PROCESSES, signal) };
  });
  const worstMs = (name: string) => Math.max(...measured.values(name, "ms"));
  measured.print(`${PROCESSES} processes, until all others detect the loss`, {
    "median ms": "ms",
    "worst ms": worstMs,
  });
  verdicts.report(KILL, measured.median(KILL, "ms") / measured.median(FLOOR, "ms"), " × the floor");
  verdicts.atMost("unreachable everywhere after SIGKILL, median", measured.median(KILL, "ms"), 25, " ms");
  verdicts.atMost("unreachable everywhere after SIGSTOP, worst", worstMs(STOP), 3_000, " ms");
  const localMs = measured.median(LOCAL_STOP, "ms");
  verdicts.atMost("unreachable everywhere after SIGSTOP, preset local, median", localMs, 900, " ms");
  verdicts.atMost(`members downed after stalls of ${STALL_MS} ms`, downedByStalls, 0, "");
});
