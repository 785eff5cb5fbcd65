import { execFile } from "node:child_process";
import { promisify } from "node:util";

const execute = promisify(execFile);

export interface Output {
  readonly stdout: string;
  readonly stderr: string;
}

/** The environment without the settings of the npm that started this process, such as workspaces and the prefix. */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  const isFromNpm = (name: string) => /^npm_(?!config_(registry|cache|userconfig))/.test(name);
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !isFromNpm(name)));
}

/**
 * Runs a program. @returns its output
 *
 * @throws Error with the output if the exit code is not 0
 */
export async function run(
  folder: string,
  program: string,
  args: readonly string[],
  env = cleanEnvironment(),
): Promise<Output> {
  try {
    return await execute(program, args, { cwd: folder, env, maxBuffer: 64 * 1024 * 1024 });
  } catch (error) {
    const { stdout = "", stderr = "" } = error as Partial<Output>;
    throw new Error(`${program} ${args.join(" ")} failed in ${folder}:\n${stdout}\n${stderr}`, { cause: error });
  }
}

/** Installs the dependencies of a folder, from npm's cache if possible. */
export function install(folder: string, env?: NodeJS.ProcessEnv): Promise<Output> {
  return run(folder, "npm", ["install", "--prefer-offline", "--no-audit", "--no-fund", "--loglevel=error"], env);
}
