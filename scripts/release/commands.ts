import { execFileSync } from "node:child_process";

/** Runs a program on the terminal, where npm can ask for a second factor. @throws Error if the program fails */
export function runIn(cwd: string, program: string, ...args: string[]): void {
  execFileSync(program, args, { cwd, stdio: "inherit" });
}

/** @returns the lines of the standard output */
export function git(cwd: string, ...args: string[]): string[] {
  return execFileSync("git", args, { cwd, encoding: "utf8", stdio: "pipe" }).split("\n").filter(Boolean);
}
