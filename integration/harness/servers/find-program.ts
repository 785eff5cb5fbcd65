import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import type { Found } from "../../../scripts/lib/server-report.ts";
import { cached } from "./install/cache.ts";
import { unpackedPackages } from "./install/debian-packages.ts";
import { builtTool, type GoTool } from "./install/go-tools.ts";
import { run, which } from "./run.ts";

/** The possible sources of a server's program, in the order in which they are tried. */
export interface ProgramSources {
  /** The name on PATH. */
  readonly program: string;
  /** The arguments that print the version. */
  readonly versionArguments: readonly string[];
  /** Whether an installed version is suitable. Default: all are. */
  readonly accepts?: (version: string) => boolean;
  /** Debian packages, and the path of the program in them. */
  readonly debian?: { readonly packages: readonly string[]; readonly path: string };
  /** A package of conda-forge, as `name=version`, whose program needs no other package. Takes micromamba. */
  readonly conda?: string;
  readonly go?: GoTool;
}

export interface Program extends Found {
  readonly path: string;
  /** Additional environment variables. */
  readonly env?: NodeJS.ProcessEnv;
}

export interface FindProgramOptions {
  /** Ignore installed programs. */
  readonly ignoreInstalled?: boolean;
  readonly cache?: string;
}

/**
 * Finds an installed program, unpacks it from packages of Debian or conda-forge, or builds it from source.
 *
 * @throws Error if the program is not available, with all reasons
 */
export async function findProgram(sources: ProgramSources, options: FindProgramOptions = {}): Promise<Program> {
  const { program, accepts = () => true, debian, conda, go } = sources;
  const installed = options.ignoreInstalled ? undefined : which(program);
  if (installed !== undefined) {
    const found = await describe(installed, sources);
    if (accepts(found.description)) return found;
  }
  const reasons: string[] = installed === undefined ? [] : [`${installed} is another version`];
  const attempts = [
    debian && (async () => join(await unpackedPackages(program, debian.packages, options.cache), debian.path)),
    conda === undefined ? undefined : () => condaProgram(program, conda, options.cache),
    go && (() => builtTool(go, options.cache)),
  ];
  for (const attempt of attempts) {
    if (attempt === undefined) continue;
    try {
      return await describe(await attempt(), sources);
    } catch (error) {
      reasons.push((error as Error).message);
    }
  }
  throw new Error(reasons.join("; ") || `${program} is not on the path`);
}

/** @returns the path of the program in the cache */
async function condaProgram(program: string, spec: string, cache?: string): Promise<string> {
  const install = async (root: string, work: string) => {
    const micromamba = which("micromamba");
    if (micromamba === undefined) throw new Error(`there is no micromamba on the path to fetch ${spec}`);
    const places = ["--root-prefix", work, "--prefix", join(work, "environment")];
    await run([
      micromamba,
      "create",
      "--yes",
      "--no-deps",
      "--override-channels",
      "-c",
      "conda-forge",
      ...places,
      spec,
    ]);
    await copyFile(join(work, "environment/bin", program), join(root, program));
  };
  return join(await cached(spec.replace("=", "-"), install, cache), program);
}

async function describe(path: string, { versionArguments }: ProgramSources): Promise<Program> {
  // Fails here instead of in a test if the program does not run.
  const said = await run([path, ...versionArguments]);
  return { path, description: `${said.trim().split("\n")[0]}, ${path}` };
}
