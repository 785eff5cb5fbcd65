import { execFile } from "node:child_process";
import { delimiter } from "node:path";
import { promisify } from "node:util";
import { onPath } from "../../../packages/cli/src/demo/registry/launch.ts";

const exec = promisify(execFile);

export interface RunOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** The standard input of the program. */
  readonly input?: string;
}

/**
 * Runs a program. @returns its output
 *
 * @throws Error with its error output if it fails
 */
export async function run(
  command: readonly [string, ...string[]],
  { input, ...options }: RunOptions = {},
): Promise<string> {
  const [file, ...args] = command;
  try {
    const running = exec(file, args, { maxBuffer: 2 ** 26, ...options });
    if (input !== undefined) running.child.stdin?.end(input);
    const { stdout } = await running;
    return stdout;
  } catch (cause) {
    const { stderr = "", message } = cause as Error & { stderr?: string };
    const said = stderr.trim().split("\n").at(-1) || message;
    throw new Error(`${command.join(" ")}: ${said}`, { cause });
  }
}

/** Finds a program on PATH or in the folders for administrators; undefined if it is not there. */
export function which(program: string, path = process.env.PATH ?? ""): string | undefined {
  return onPath(program, [path, "/usr/sbin", "/sbin"].join(delimiter));
}
