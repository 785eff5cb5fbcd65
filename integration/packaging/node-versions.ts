import { execFileSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inject } from "vitest";
import { install } from "./npm.ts";

const OLDEST = "26.0.0";
/** The platforms for which npm has Node.js, and on which these tests run. */
const PLATFORMS = ["linux-x64", "linux-arm64"];

export interface NodeVersion {
  readonly version: string;
  /** The absolute path of the program. */
  readonly program: string;
}

export const RUNNING_NODE: NodeVersion = { version: process.version, program: process.execPath };

/** Installs the oldest supported Node.js, if npm has it for this platform. @returns that version, and the running one */
export async function nodeVersions(): Promise<NodeVersion[]> {
  const platform = `${process.platform}-${process.arch}`;
  if (!PLATFORMS.includes(platform)) return [RUNNING_NODE];

  const folder = mkdtempSync(join(inject("home"), "node-"));
  const name = `node-${platform}`;
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies: { [name]: OLDEST } }));
  await install(folder);
  const program = join(folder, "node_modules", name, "bin/node");
  return [{ version: execFileSync(program, ["--version"], { encoding: "utf8" }).trim(), program }, RUNNING_NODE];
}
