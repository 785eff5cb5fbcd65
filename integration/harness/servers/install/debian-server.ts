import { join } from "node:path";
import type { Found } from "../../../../scripts/lib/server-report.ts";
import type { FindProgramOptions } from "../find-program.ts";
import { run, which } from "../run.ts";
import { libraryPath, unpackedPackages } from "./debian-packages.ts";

/** A server of several programs, with their environment. */
export interface ProgramSet<Name extends string> extends Found {
  readonly programs: Readonly<Record<Name, string>>;
  readonly env: NodeJS.ProcessEnv;
}

export interface ProgramSetSources<Name extends string> {
  /** The name of the cache folder. */
  readonly name: string;
  /** The path of each program in the packages. The first one is the server. */
  readonly paths: Readonly<Record<Name, string>>;
  /** The arguments that print the version. */
  readonly versionArguments: readonly string[];
  /** The Debian packages of the programs, and of libraries that the machine may lack. */
  readonly packages: readonly string[];
  /** See {@link unpackedPackages}. */
  readonly suites?: readonly string[];
}

/**
 * Finds installed programs, or unpacks their Debian packages into the cache.
 *
 * @throws Error if a program is not available, with the reason
 */
export async function findProgramSet<Name extends string>(
  { name, paths, versionArguments, packages, suites }: ProgramSetSources<Name>,
  { ignoreInstalled = false, cache }: FindProgramOptions = {},
): Promise<ProgramSet<Name>> {
  const names = Object.keys(paths) as Name[];
  const described = async (programs: Record<Name, string>, env: NodeJS.ProcessEnv) => {
    const server = programs[names[0] as Name];
    // Fails here instead of in a test if a library is missing.
    const version = await run([server, ...versionArguments], { env: { ...process.env, ...env } });
    return { programs, env, description: `${version.trim().split("\n")[0] || name}, ${server}` };
  };
  const installed = names.map((program) => [program, which(program)] as const);
  if (!ignoreInstalled && installed.every(([, path]) => path !== undefined)) {
    return described(Object.fromEntries(installed) as Record<Name, string>, {});
  }
  const root = await unpackedPackages(name, packages, cache, suites);
  const unpacked = names.map((program) => [program, join(root, paths[program])] as const);
  return described(Object.fromEntries(unpacked) as Record<Name, string>, { LD_LIBRARY_PATH: await libraryPath(root) });
}
