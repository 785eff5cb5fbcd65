import { createHash } from "node:crypto";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { run, which } from "../run.ts";
import { cached, serverCache } from "./cache.ts";

/** A program that is built from a Go module. */
export interface GoTool {
  /** The name of the program. */
  readonly name: string;
  readonly module: string;
  /** An exact version, so that all builds are equal. */
  readonly version: string;
  /** Further modules as `module@version`, for requirements that the module replaces by local folders. */
  readonly requires?: readonly string[];
  /** The package of the program, if it is not the module itself. */
  readonly package?: string;
  /** The source of a main package, to build in place of the module's own. */
  readonly main?: string;
  /** Options for `-ldflags`, such as the version. */
  readonly linkerFlags?: string;
}

/** The version that the Go modules of this repository require. */
const LEAST_GO = 27;
/** Limits the memory of parallel compilers. */
const MOST_AT_ONCE = 4;

/**
 * Builds a Go program once into a folder of the cache.
 *
 * The build uses a separate module that requires the tool. `go install tool@version` refuses modules with
 * replacements, as etcd and Consul have them. A module that only requires the tool ignores those.
 *
 * @returns the path of the program
 * @throws Error if the program cannot be built, with the reason
 */
export async function builtTool(tool: GoTool, cache = serverCache()): Promise<string> {
  const { name, main, module, version, requires = [], linkerFlags = "" } = tool;
  const build = async (root: string, work: string) => {
    const go = await toolchain(name);
    const env = { ...process.env, GOFLAGS: "-trimpath -buildvcs=false -mod=mod", GOWORK: "off", CGO_ENABLED: "0" };
    await writeFile(join(work, "go.mod"), `module rollcall.invalid/servers/${name}\n\ngo 1.${LEAST_GO}\n`);
    if (main !== undefined) await writeFile(join(work, "main.go"), main);
    await run([go, "get", `${module}@${version}`, ...requires], { cwd: work, env });
    const parallel = Math.min(MOST_AT_ONCE, availableParallelism());
    // The compiler is faster without debug information, and if it collects garbage less often.
    const flags = ["-p", String(parallel), "-gcflags=all=-dwarf=false", "-ldflags", `-s -w ${linkerFlags}`.trim()];
    const options = { cwd: work, env: { ...env, GOGC: "400" } };
    await run(
      [go, "build", ...flags, "-o", join(root, name), main === undefined ? (tool.package ?? module) : "."],
      options,
    );
  };
  return join(await cached(`${name}-${version}`, build, cache), name);
}

/**
 * Builds a Go module of this repository into a folder of the cache, once for each state of its files.
 *
 * @param folder contains `go.mod`, `go.sum` and the main package, and no folders
 * @returns the path of the program
 * @throws Error if the program cannot be built, with the reason
 */
export async function builtModule(name: string, folder: string): Promise<string> {
  const hash = createHash("sha256");
  for (const file of (await readdir(folder)).sort()) hash.update(await readFile(join(folder, file)));
  const build = async (root: string) => {
    const env = { ...process.env, GOFLAGS: "-trimpath -buildvcs=false -mod=readonly", GOWORK: "off", CGO_ENABLED: "0" };
    await run([await toolchain(name), "build", "-o", join(root, name), "."], { cwd: folder, env });
  };
  return join(await cached(`${name}-${hash.digest("hex").slice(0, 8)}`, build), name);
}

async function toolchain(name: string): Promise<string> {
  const go = which("go");
  const advice = `${name} is built from source, which takes Go 1.${LEAST_GO} or newer`;
  if (go === undefined) throw new Error(`${advice}; there is no go on the path`);
  const version = await run([go, "env", "GOVERSION"]);
  const minor = Number(/^go1\.(\d+)/.exec(version.trim())?.[1] ?? 0);
  if (minor < LEAST_GO) throw new Error(`${advice}; ${go} is ${version.trim()}`);
  return go;
}
