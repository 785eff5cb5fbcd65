import { parseArgs } from "node:util";
import { TARGETS } from "./target.ts";

const width = Math.max(...Object.keys(TARGETS).map(({ length }) => length)) + 2;

export const HELP = `npm run fuzz -- [target …] [options]

Tests the decoders of bytes from other machines with generated inputs. Changes earlier inputs at random, and
keeps those that reach new code.

${Object.entries(TARGETS)
  .map(([name, { about }]) => `  ${name.padEnd(width)}${about}`)
  .join("\n")}

  --seconds 600   how long each target is tested (default: 10)
  --runs 100000   how many inputs instead, so that the same seed always gives the same result
  --seed 1        seed of the random source (default: 1)
  --replay FILE   runs one input and prints its outcome; needs exactly one target
  --keep          saves the smallest set of inputs with the same coverage as the corpus of later runs
  --help

Without a target, all are tested one after the other. An input that breaks a decoder is shortened and saved in
integration/tools/fuzz/findings, where a test repeats it from then on. Exit codes: 0 if there was no finding, 1 if there
was one, 130 after Ctrl-C.`;

export interface Command {
  readonly targets: readonly string[];
  /** In milliseconds. Undefined if `runs` is given. */
  readonly forMs: number | undefined;
  readonly runs: number | undefined;
  readonly seed: number;
  readonly replay: string | undefined;
  readonly keep: boolean;
  readonly help: boolean;
}

/** @throws Error if the arguments are invalid, with the reason */
export function parseCommand(args: readonly string[]): Command {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      seconds: { type: "string" },
      runs: { type: "string" },
      seed: { type: "string", default: "1" },
      replay: { type: "string" },
      keep: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  for (const name of positionals) {
    if (!Object.hasOwn(TARGETS, name)) throw new Error(`There is no target ${name}`);
  }
  if (values.seconds !== undefined && values.runs !== undefined) throw new Error("Give --seconds or --runs, not both");
  if (values.replay !== undefined && positionals.length !== 1) throw new Error("--replay takes one target");
  const runs = values.runs === undefined ? undefined : number("--runs", values.runs);
  return {
    targets: positionals.length > 0 ? positionals : Object.keys(TARGETS),
    forMs: runs === undefined ? 1_000 * number("--seconds", values.seconds ?? "10") : undefined,
    runs,
    seed: number("--seed", values.seed),
    replay: values.replay,
    keep: values.keep,
    help: values.help,
  };
}

function number(option: string, text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new Error(`${option} takes a whole number from 1, not ${text}`);
  return Number(text);
}
