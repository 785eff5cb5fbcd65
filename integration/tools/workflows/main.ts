/**
 * `npm run check -- workflows`: checks the workflows with actionlint, and their shell code with ShellCheck. Both programs
 * come from the path, or from conda-forge if there is micromamba. Without them the check fails.
 */
import { spawnSync } from "node:child_process";
import { filesOf, REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { findProgram } from "../../harness/servers/find-program.ts";

async function find(program: string, version: string): Promise<string> {
  return (await findProgram({ program, versionArguments: ["--version"], conda: `${program}=${version}` })).path;
}

function passes(program: string, ...args: string[]): boolean {
  return spawnSync(program, args, { cwd: REPOSITORY, stdio: "inherit" }).status === 0;
}

const [actionlint, shellcheck] = [await find("actionlint", "1.7.12"), await find("shellcheck", "0.11.0")];
const results = [
  passes(actionlint, `-shellcheck=${shellcheck}`, ...filesOf(REPOSITORY, ".github/workflows/*.yml")),
  passes(shellcheck, ".ci/run", ...filesOf(REPOSITORY, ".github/*.sh")),
];
if (results.includes(false)) process.exitCode = 1;
else console.log("The workflows and their shell scripts have no findings.");
