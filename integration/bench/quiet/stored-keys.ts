import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { installPeers, startWorkerd } from "../peers/candidates.ts";
import { write } from "../peers/workloads.ts";
import { type Service, startFloor, startRollcall } from "./services.ts";
import { compare, printTimes, TURN, timeCalls } from "./turns.ts";

const TITLE = "first calls to stored keys in a new process";
const KEYS = 100;

type Start = (processes: Processes) => Promise<Service>;

/** Each turn starts a process, and writes once to each key that the process before it has stored. */
export async function measureStoredKeys(url: string, rounds: number): Promise<void> {
  installPeers();
  await using cleanUp = new AsyncDisposableStack();
  const disk = cleanUp.adopt(await mkdtemp(join(tmpdir(), "rollcall-disk-")), (path) => rm(path, { recursive: true }));
  const candidates: Record<string, Start> = {
    floor: (processes) => startFloor(processes, url),
    Rollcall: (processes) => startRollcall(processes, url),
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
  compare(`${TITLE}, median`, median, "workerd", 0.7);
  // Only the mean has the few calls that wait for connections and locks.
  compare(`${TITLE}, mean`, mean, "workerd", 0.7);
}
