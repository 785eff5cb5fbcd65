import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";

const TITLE = "from the start of the process to its first write";

/**
 * Measures a restart: the tables exist, and the process before has shut down. The programs are JavaScript, because
 * stripping types would add the same time to each candidate.
 */
export async function measureStarts(url: string, rounds: number): Promise<void> {
  const ours = { postgresBackend: ["first-write.js", url, "backend"], postgresStore: ["first-write.js", url, "store"] };
  const result = await inTurns(
    { pg: ["first-write-pg.js", url], imports: ["imports.js"], ...ours },
    rounds,
    timeFirstOutput,
    1,
  );
  result.print(TITLE, { ms: "ms" });
  for (const name of Object.keys(ours))
    verdicts.atLeast(`${TITLE}, ${name} against pg`, result.ratio("pg", name, "ms"), 0.4, "×");
  verdicts.report("the imports alone", result.ratio("pg", "imports", "ms"), "×");
}

async function timeFirstOutput(args: readonly string[]): Promise<{ ms: number }> {
  const begunAt = performance.now();
  const ended = promisify(execFile)(process.execPath, args, {
    cwd: join(import.meta.dirname, "programs"),
    timeout: 60_000,
  });
  let ms = Number.NaN;
  ended.child.stdout?.once("data", () => {
    ms = performance.now() - begunAt;
  });
  await ended;
  return { ms };
}
