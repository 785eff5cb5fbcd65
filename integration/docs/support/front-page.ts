/** Runs the first program of a package's README, in the way that the README's transcript shows. */
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import { examplesIn } from "../../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { Child, type ChildOptions } from "../../harness/processes/child.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";

/** A command `$ NAME=value node main.mts 7001 &` of a transcript, with the lines that follow it. */
interface Run {
  readonly variables: Readonly<Record<string, string>>;
  readonly args: readonly string[];
  readonly isInBackground: boolean;
  readonly printed: string[];
}

export interface FrontPageOptions extends Pick<ChildOptions, "env"> {
  /** Strings of the program and the transcript, such as ports, and what the test uses instead. Each has to occur. */
  readonly replace?: Readonly<Record<string, string>>;
  /** Files that the program needs, by their names. */
  readonly files?: Readonly<Record<string, string>>;
  /** A command that runs the process with this index, such as `ip netns exec NAME`. */
  readonly prefix?: (index: number) => readonly string[];
}

const COMMAND = /^\$ ((?:\w+=\S+ )*)node main\.mts((?: [^\s&#]+)*)( &)?/;

/**
 * Starts a process for each command `node main.mts` in the first `text` block after the program, and expects the lines that
 * follow the command, from any of the processes. The test itself stands in for all other commands, such as the start of
 * a server. At the end, each process has to exit with 0, after Ctrl-C if it runs in the background.
 *
 * @param folder of the package, such as `adapters/consul`
 */
export async function playFrontPage(folder: string, options: FrontPageOptions = {}): Promise<void> {
  const { code, runs } = readFrontPage(folder, options.replace ?? {});
  const cwd = folderWith({ ...options.files, "main.mts": code });
  const secret = { ROLLCALL_SECRET: randomBytes(32).toString("base64") };
  const processes: Child[] = [];
  const shown: string[] = [];
  const unprinted = () => {
    const lines = processes.flatMap(({ stdout }) => stdout.split("\n"));
    return shown.filter((line) => !(lines.includes(line) && lines.splice(lines.indexOf(line), 1)));
  };
  for (const [index, { variables, args, isInBackground, printed }] of runs.entries()) {
    const env = { ...secret, ...variables, ...options.env };
    const prefix = options.prefix?.(index) ?? [];
    const child = new Child([process.execPath, "main.mts", ...args], { cwd, env, prefix, onEnd: onTestFinished });
    processes.push(child);
    shown.push(...printed);
    const isDecided = () => unprinted().length === 0 || child.exit !== undefined;
    await vi.waitUntil(isDecided, { timeout: IN_TIME_MS }).catch(() => {});
    expect(unprinted(), processes.join("\n")).toEqual([]);
    if (!isInBackground) await child.exited;
  }
  for (const child of processes.toReversed())
    expect(await child.kill("SIGINT"), String(child)).toEqual({ code: 0, signal: null });
}

function readFrontPage(folder: string, replace: Readonly<Record<string, string>>): { code: string; runs: Run[] } {
  const page = readFileSync(join(REPOSITORY, folder, "README.md"), "utf8");
  const [{ code = "", line = 0 } = {}] = examplesIn(page);
  const transcript = /^```text\n(.*?)^```/ms.exec(page.split("\n").slice(line).join("\n"))?.[1] ?? "";
  for (const shown of Object.keys(replace)) expect(code + transcript).toContain(shown);
  const adapt = (text: string) =>
    Object.entries(replace).reduce((result, [shown, used]) => result.replaceAll(shown, () => used), text);

  const runs: Run[] = [];
  let current: Run | undefined;
  for (const each of adapt(transcript).trimEnd().split("\n")) {
    if (each.startsWith("$ ")) {
      current = runOf(each);
      if (current) runs.push(current);
    } else current?.printed.push(each);
  }
  expect(
    runs.flatMap(({ printed }) => printed),
    "the README shows what its program prints",
  ).not.toEqual([]);
  return { code: adapt(code), runs };
}

function runOf(command: string): Run | undefined {
  const [matched, variables = "", args = "", background] = COMMAND.exec(command) ?? [];
  if (matched === undefined) return undefined;
  const words = (text: string) => text.split(" ").filter((word) => word !== "");
  return {
    variables: Object.fromEntries(words(variables).map((word) => word.split(/=(.*)/, 2))),
    args: words(args),
    isInBackground: background !== undefined,
    printed: [],
  };
}

/** The folder is in the repository, so that the program finds the packages. */
function folderWith(files: Readonly<Record<string, string>>): string {
  const parent = join(REPOSITORY, "integration/.cache/guide");
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, "front-page-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}
