import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";
import { installPeers, startWorkerd } from "../peers/candidates.ts";
import { write } from "../peers/workloads.ts";
import { forkService } from "./services.ts";
import { printTimes, TURN, timeCalls } from "./turns.ts";

const TITLE = "first calls to stored keys in a new process";
const KEYS = 100;

/** @returns the HTTP port, and how the service stops for a deploy */
type Start = (processes: Processes) => Promise<{ readonly port: number; readonly stop?: () => Promise<void> }>;

/** Each turn starts a process, and writes once to each key that the process before it has stored. */
export async function measureStoredKeys(url: string, rounds: number): Promise<void> {
  installPeers();
  await using cleanUp = new AsyncDisposableStack();
  const disk = cleanUp.adopt(await mkdtemp(join(tmpdir(), "rollcall-disk-")), (path) => rm(path, { recursive: true }));
  const candidates: Record<string, Start> = {
    pg: async (processes) => ({ port: await forkService(processes, "pg").plainPg(url) }),
    async Rollcall(processes) {
      const service = forkService(processes, "Rollcall");
      return { port: await service.rollcall(url), stop: service.shutDown };
    },
    workerd: async (processes) => ({ port: await startWorkerd(processes, disk) }),
  };
  const measure = async (start: Start, round: number) => {
    await using processes = new Processes();
    const { port, stop } = await start(processes);
    const pace = { calls: KEYS, everyMs: round < 0 ? 0 : TURN.everyMs };
    const times = await timeCalls(pace, (at) => write(port, `add/stored-${at}`));
    await stop?.();
    return times;
  };
  const { mean, median } = printTimes(TITLE, await inTurns(candidates, rounds, measure, 1));
  // Only the mean has the few calls that wait for connections and locks.
  verdicts.atLeast(`${TITLE}, mean against workerd`, mean("workerd") / mean("Rollcall"), 0.7, "×");
  verdicts.report("median against workerd", median("workerd") / median("Rollcall"), "×");
}
