import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { install } from "./npm.ts";

const OLDEST = "26.0.0";
/** The platforms for which npm has Node.js, and on which these tests run. */
const PLATFORMS = ["linux-x64", "linux-arm64"];

export interface NodeVersion {
  readonly version: string;
  /** The absolute path of the program. */
  readonly program: string;
}

/** The running Node.js, and the oldest supported one if npm has it for this platform. */
export async function nodeVersions(folder: string): Promise<NodeVersion[]> {
  const platform = `${process.platform}-${process.arch}`;
  const current = { version: process.version, program: process.execPath };
  if (!PLATFORMS.includes(platform)) return [current];

  const name = `node-${platform}`;
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies: { [name]: OLDEST } }));
  await install(folder);
  const program = join(folder, "node_modules", name, "bin/node");
  return [{ version: execFileSync(program, ["--version"], { encoding: "utf8" }).trim(), program }, current];
}
