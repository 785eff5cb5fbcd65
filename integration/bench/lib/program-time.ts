import { execFile } from "node:child_process";
import { promisify } from "node:util";

const PRINT_USAGE = `data:text/javascript,import { isMainThread } from "node:worker_threads";
  if (isMainThread) process.on("exit", () => console.log(JSON.stringify(process.cpuUsage())));`;

/** Runs Node.js with these arguments. @returns the processor time of all its threads, in milliseconds */
export async function programTime(args: readonly string[]): Promise<{ ms: number }> {
  const options = { cwd: import.meta.dirname };
  const { stdout } = await promisify(execFile)(process.execPath, ["--import", PRINT_USAGE, ...args], options);
  const { system, user } = JSON.parse(stdout.trim().split("\n").at(-1) ?? "") as NodeJS.CpuUsage;
  return { ms: (user + system) / 1_000 };
}
