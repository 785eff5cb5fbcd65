import { CLI } from "../lib/cli.ts";
import { programTime } from "../lib/program-time.ts";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";

const FLOOR = "an empty program";
const COMMANDS = { "rollcall --version": [CLI, "--version"], "rollcall --help": [CLI, "--help"] };

/** Compares the processor time of the command's start with that of Node.js alone. */
export async function measureCommandStart(): Promise<void> {
  const measured = await inTurns({ [FLOOR]: ["--input-type=module", "--eval", ""], ...COMMANDS }, 9, programTime);
  measured.print("start of the command", { "processor ms": "ms" });
  for (const name of Object.keys(COMMANDS)) verdicts.atMost(name, measured.ratio(name, FLOOR, "ms"), 2, ` × ${FLOOR}`);
}
