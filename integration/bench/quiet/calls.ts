import { type CandidateName, FLOOR, OURS } from "../calls/candidates.ts";
import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { startErlang } from "./erlang.ts";
import { compare, printTimes, TURN } from "./turns.ts";

const TITLE = "one call between processes";

/** Measures a call to an actor of another process. The floor is a socket of Node.js with msgpackr. */
export async function measureCalls(rounds: number, earlier: number): Promise<void> {
  await using processes = new Processes();
  const fork = (label: string) =>
    processes.fork<typeof import("./call-node.ts")>(new URL("call-node.ts", import.meta.url), { label }).call;
  const start = async (name: CandidateName) => {
    const caller = fork(`${name}, caller`);
    await caller.connect(name, await fork(`${name}, called`).serve(name, ""));
    return caller.turn;
  };
  const candidates = { Erlang: await startErlang(processes), Rollcall: await start(OURS), floor: await start(FLOOR) };
  const warmUp = { calls: earlier, everyMs: 0 };
  const turns = await inTurns(candidates, rounds, (turn, round) => turn(round < 0 ? warmUp : TURN), 1);
  const { median, p99 } = printTimes(TITLE, turns);
  compare(`${TITLE}, median`, median, "Erlang", 0.8);
  compare(`${TITLE}, 99th percentile`, p99, "Erlang", 0.5);
}
