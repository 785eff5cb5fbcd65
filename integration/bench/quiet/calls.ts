import { type CandidateName, FLOOR, OURS } from "../calls/candidates.ts";
import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";
import { startErlang } from "./erlang.ts";
import { printTimes, TURN } from "./turns.ts";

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
  verdicts.atLeast(`${TITLE}, median against Erlang`, median("Erlang") / median("Rollcall"), 0.8, "×");
  verdicts.report("the same for the floor", median("Erlang") / median("floor"), "×");
  verdicts.atLeast(`${TITLE}, 99th percentile against Erlang`, p99("Erlang") / p99("Rollcall"), 0.5, "×");
  verdicts.report("the same for the floor", p99("Erlang") / p99("floor"), "×");
}
