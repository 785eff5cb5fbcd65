/**
 * `npm start`: builds, and runs the demonstration. If the demonstration needs a registry, its program is found or
 * fetched as for tests, and put on the path.
 *
 * npm starts this process directly (`exec` in package.json), because a shell between them would not pass SIGTERM on.
 * On Windows, `exec.cmd` stands in for that command.
 * The demonstration runs in the same process, so it receives all signals of npm and the terminal.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { linkCommands } from "./lib/link-commands.ts";
import { REPOSITORY } from "./lib/workspace.ts";

/** Signals that end the process. */
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** On Windows, the command `tsc` is a batch file, which only a shell can start. */
const TSC = "node_modules/typescript/bin/tsc";

// Tests build beforehand: a build during the tests would change the files that they use.
if (process.env.ROLLCALL_BUILT === undefined) {
  // Checking types takes three times as long. The README continues with these packages and their references.
  await run(process.execPath, TSC, "-b", "--noCheck", "packages/cli", "packages/create-discovery", "packages/entities");
  await run(process.execPath, "scripts/bundle.ts");
  linkCommands();
}

const args = process.argv.slice(2);
const { discovery, url } = parseArgs({
  args,
  // The demonstration checks all other options.
  strict: false,
  options: { discovery: { type: "string", short: "d" }, url: { type: "string", short: "u" } },
}).values;
if (typeof discovery === "string" && url === undefined) {
  const variables = await run(process.execPath, "integration/harness/servers/for-demo.ts", discovery);
  Object.assign(process.env, JSON.parse(variables));
}
const program = join(REPOSITORY, "packages/cli/dist/bin.js");
process.argv = [process.execPath, program, "demo", ...args];
await import(pathToFileURL(program).href);

/** Exits with the command's code if it fails. @returns its output */
async function run(command: string, ...rest: string[]): Promise<string> {
  const child = spawn(command, rest, { cwd: REPOSITORY, stdio: ["ignore", "pipe", "inherit"] });
  const stop = (name: NodeJS.Signals) => {
    // The compiler would continue until it is done. The next build repeats unfinished work.
    child.kill("SIGKILL");
    process.exit(128 + constants.signals[name]);
  };
  for (const name of SIGNALS) process.on(name, stop);
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, "exit")]);
  for (const name of SIGNALS) process.off(name, stop);
  if (code === 0) return output;
  console.error(output);
  process.exit((code as number | null) ?? 1);
}
