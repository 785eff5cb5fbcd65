import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";

const PAGE = readFileSync(join(REPOSITORY, "docs/storage/failures-and-backups.md"), "utf8");
const PROGRAM = join(REPOSITORY, "packages/cli/dist/bin.js");

export interface Shell {
  readonly cwd: string;
  readonly signal: AbortSignal;
  readonly env?: NodeJS.ProcessEnv;
}

/** Runs the commands below a heading of a page, by default that on backups. @throws Error with their error output */
export async function follow(heading: string, { cwd, env, signal }: Shell, page = PAGE): Promise<void> {
  const commands = page.split(`## ${heading}\n`)[1]?.match(/```sh\n(.*?)```/s)?.[1];
  if (commands === undefined) throw new Error(`The page has no commands below "${heading}".`);
  const PATH = `${dirname(process.execPath)}${delimiter}${env?.PATH ?? process.env.PATH}`;
  const script = `rollcall() { node "$PROGRAM" "$@"; }\n${commands}`;
  await promisify(execFile)("sh", ["-c", script], { cwd, signal, env: { ...process.env, ...env, PATH, PROGRAM } });
}
