/**
 * `npm run registry`: serves the packages of this clone to the user's package managers. See docs/start/installing.md.
 *
 * npm starts this process directly (`exec` in package.json), because a shell between them would not pass SIGTERM on.
 */
import { spawnSync } from "node:child_process";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { REPOSITORY } from "./lib/workspace.ts";
import { PackageStore } from "./registry/package-store.ts";
import { isRunning, RegistryServer, urlOf } from "./registry/registry-server.ts";
import { type SettingsFile, settingsFiles } from "./registry/user-settings.ts";

const DEFAULT_PORT = 4877;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const { npm, yarn } = settingsFiles();
const FILES = [npm, yarn];

const HELP = `Usage: npm run registry -- [options]

Builds and packs the packages of this clone, and serves them on 127.0.0.1 until Ctrl-C. Meanwhile npm, pnpm and Yarn
take the scope @rollcall from there in every folder. All other packages come from your usual registry.

For that it adds a marked block to these files, and removes it when it stops:
${FILES.map(({ path }) => `  ${path}`).join("\n")}

  --port PORT      default: ${DEFAULT_PORT}. Lock files contain it
  --store FOLDER   where the tarballs of all builds are kept. Default: .cache/registry in the clone
  --no-settings    only serve, and change no file of the user
  --undo           remove the blocks that a killed run has left, and exit
  --help`;

const options = readOptions();
if (options.help) console.log(HELP);
else if (options.undo) undo();
else await serve(Number(options.port), new PackageStore(options.store)).catch((error: Error) => fail(error.message));

function readOptions() {
  try {
    const { values } = parseArgs({
      allowNegative: true,
      options: {
        port: { type: "string", default: String(DEFAULT_PORT) },
        store: { type: "string", default: join(REPOSITORY, ".cache/registry") },
        settings: { type: "boolean", default: true },
        undo: { type: "boolean", default: false },
        help: { type: "boolean", short: "h", default: false },
      },
    });
    if (!/^\d+$/.test(values.port) || Number(values.port) > 65_535)
      throw new Error(`--port has to be a number from 0 to 65535, not "${values.port}".`);
    return { ...values, store: resolve(process.env.INIT_CWD ?? ".", values.store) };
  } catch (error) {
    return fail(`${(error as Error).message}\n\n${HELP}`, 2);
  }
}

async function serve(port: number, store: PackageStore): Promise<void> {
  const files = options.settings ? FILES : [];
  for (const file of files) {
    const { url } = file;
    if (url === undefined) continue;
    if (await isRunning(url)) throw alreadyRunning(url);
    file.restore();
    console.log(`Removed the block of an earlier run from ${file.path}.`);
  }
  // Before the build, so that a taken port is reported at once.
  const { url } = await listen(port, store);
  build();
  const changed = store.pack(REPOSITORY);

  process.on("exit", () => restore(files, url));
  for (const name of SIGNALS) process.on(name, () => process.exit());
  for (const file of files) pointAt(file, url);
  if (changed.length > 0) {
    console.log(`
Changed since the last run: ${changed.join(", ")}.
A project keeps the builds in its lock file. To update it, remove all its @rollcall packages and add them again.
With pnpm, first run: pnpm cache delete "@rollcall/*"`);
  }
  console.log(`
Serving ${store.packages.length} packages at ${url} until Ctrl-C.`);
  if (options.settings) console.log("In another terminal, in any folder: npm install @rollcall/cluster");
}

async function listen(port: number, store: PackageStore): Promise<RegistryServer> {
  try {
    return await RegistryServer.listen(port, store, (message) => console.error(`Refused a request: ${message}`));
  } catch (cause) {
    if (await isRunning(urlOf(port))) throw alreadyRunning(urlOf(port));
    const { code, message } = cause as NodeJS.ErrnoException;
    const reason = code === "EADDRINUSE" ? `Port ${port} is in use` : `Cannot listen on port ${port} (${message})`;
    throw new Error(`${reason}. Choose another one: npm run registry -- --port PORT`, { cause });
  }
}

function alreadyRunning(url: string): Error {
  return new Error(`The registry is already running at ${url}. To serve changed sources, stop it and start it again.`);
}

function build(): void {
  // Tests build beforehand: a build during the tests would change the files that they use.
  if (process.env.ROLLCALL_BUILT !== undefined) return;
  console.log("Building the packages…");
  const { status } = spawnSync("npm run --silent build", { cwd: REPOSITORY, shell: true, stdio: "inherit" });
  if (status !== 0) throw new Error("The build failed. Run npm ci, and try again.");
}

/** A file that cannot be changed does not stop the run: the user may not need its package managers. */
function pointAt(file: SettingsFile, url: string): void {
  try {
    file.pointAt(url);
    console.log(`Added a block for @rollcall to ${file.path} (${file.readers}).`);
  } catch (error) {
    console.error(`Cannot change ${file.path}: ${(error as Error).message}
For ${file.readers}, add this to the file of that name in your project:

${file.linesFor(url)}`);
  }
}

function restore(files: readonly SettingsFile[], url: string): void {
  // All files first: after SIGHUP, printing may fail.
  const reports = files.flatMap((file) => {
    try {
      if (file.url === url && file.restore()) return `Restored ${file.path}.`;
      // `npm login` and `npm config set` drop the comments around the block.
      if (file === npm) file.removeLines(url);
      return file.mentions(url) ? `Another program has rewritten ${file.path}. Remove the setting with ${url}.` : [];
    } catch (error) {
      process.exitCode = 1;
      return `Cannot restore ${file.path}: ${(error as Error).message}`;
    }
  });
  for (const report of reports) console.log(report);
}

function undo(): void {
  for (const file of FILES) console.log(file.restore() ? `Restored ${file.path}.` : `${file.path} has no block.`);
}

function fail(message: string, code = 1): never {
  console.error(message);
  process.exit(code);
}
