import { createRequire } from "node:module";
import { join } from "node:path";
import type * as Cli from "@rollcall/cli";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";

/** Loads a package of one build. The same programs run on the commit that writes a fixture, and on today's code. */
export type Load = <Module>(name: string) => Module;

export const packagesIn = (folder: string): Load => createRequire(join(folder, "package.json")) as Load;

export const today = packagesIn(REPOSITORY);

/** Runs the command `rollcall`. @throws Error with its error output if it fails */
export async function rollcall(load: Load, ...args: string[]): Promise<void> {
  let errors = "";
  const stderr = { write: (text: string) => (errors += text) };
  const terminal = { stdout: { write() {} }, stderr, env: {} };
  const code = await load<typeof Cli>("@rollcall/cli").runProgram(args, terminal);
  if (code !== 0) throw new Error(`rollcall ${args.join(" ")} has exited with ${code}: ${errors}`);
}
