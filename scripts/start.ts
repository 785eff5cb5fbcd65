/**
 * `npm start`: builds, and runs the demonstration. If the demonstration needs a registry, its program is found or
 * fetched as for tests, and put on the path.
 *
 * npm starts this process directly (`exec` in package.json), because a shell between them would not pass SIGTERM on.
 * The demonstration runs in the same process, so it receives all signals of npm and the terminal.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { findNamed } from "../integration/harness/servers/bind.ts";
import { findConsul } from "../integration/harness/servers/consul.ts";
import { findEtcd } from "../integration/harness/servers/etcd.ts";
import type { Program } from "../integration/harness/servers/find-program.ts";
import { findKubeApiServer } from "../integration/harness/servers/kube-apiserver.ts";
import { findNats } from "../integration/harness/servers/nats.ts";
import { REPOSITORY } from "./lib/workspace.ts";

const anyEtcd = () => findEtcd("any");
const PROGRAMS: Readonly<Record<string, readonly (() => Promise<Program>)[]>> = {
  consul: [findConsul],
  dns: [findNamed],
  etcd: [anyEtcd],
  kubernetes: [anyEtcd, findKubeApiServer],
  nats: [() => findNats("any")],
};
/** In milliseconds. If finding a program takes longer, a message says why. */
const SILENCE_MS = 2_000;
/** Signals that end the process. */
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

// Tests build beforehand: a build during the tests would change the files that they use.
if (process.env.ROLLCALL_BUILT === undefined) {
  await build("tsc", "-b", "packages/cli");
  await build(process.execPath, join(REPOSITORY, "scripts/bundle.ts"));
}

const args = process.argv.slice(2);
const { discovery, url } = parseArgs({
  args,
  // The demonstration checks all other options.
  strict: false,
  options: { discovery: { type: "string", short: "d" }, url: { type: "string", short: "u" } },
}).values;
const folders: string[] = [];
let environment: NodeJS.ProcessEnv = {};
const finders = (url === undefined && PROGRAMS[String(discovery)]) || [];
const slow = setTimeout(() => {
  if (finders.length > 0) console.error(`Fetching or building the server for ${discovery}. Later runs reuse it.`);
}, SILENCE_MS);
try {
  for (const find of finders) {
    const { path, env = {} } = await find();
    folders.push(dirname(path));
    environment = { ...environment, ...env };
  }
} catch (error) {
  console.error(`${discovery} could not be fetched: ${(error as Error).message}`);
} finally {
  clearTimeout(slow);
}
Object.assign(process.env, environment, { PATH: [...folders, process.env.PATH].join(delimiter) });
const program = join(REPOSITORY, "packages/cli/dist/bin.js");
process.argv = [process.execPath, program, "demo", ...args];
await import(pathToFileURL(program).href);

/** Exits with the command's code if it fails. */
async function build(command: string, ...rest: string[]): Promise<void> {
  const child = spawn(command, rest, { cwd: REPOSITORY, stdio: "inherit" });
  const stop = (name: NodeJS.Signals) => {
    // The compiler would continue until it is done. The next build repeats unfinished work.
    child.kill("SIGKILL");
    process.exit(128 + constants.signals[name]);
  };
  for (const name of SIGNALS) process.on(name, stop);
  const [code] = await once(child, "exit");
  for (const name of SIGNALS) process.off(name, stop);
  if (code !== 0) process.exit((code as number | null) ?? 1);
}
