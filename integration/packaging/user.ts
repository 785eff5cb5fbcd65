import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Child } from "../harness/processes/child.ts";
import { cleanEnvironment, run } from "./npm.ts";

/** The registry packs all packages before it serves, in milliseconds. */
const PACKING_MS = 600_000;

/** The environment of a user with a temporary home folder, so that tests never change the real one's settings. */
export function environmentOf(home: string): NodeJS.ProcessEnv {
  const inherited = Object.entries(cleanEnvironment()).filter(([name]) => !/^(npm_|xdg_|yarn_|pnpm_)/i.test(name));
  return { ...Object.fromEntries(inherited), HOME: home, USERPROFILE: home, ROLLCALL_BUILT: "1" };
}

/** Makes a home folder with the upstream registry and the download cache of the real user. */
export async function makeHome(home: string): Promise<void> {
  const setting = async (name: string) => (await run(REPOSITORY, "npm", ["config", "get", name])).stdout.trim();
  const [registry, cache] = await Promise.all([setting("registry"), setting("cache")]);
  for (const folder of [join(home, ".npm"), join(cache, "_cacache")]) mkdirSync(folder, { recursive: true });
  symlinkSync(join(cache, "_cacache"), join(home, ".npm/_cacache"));
  const npmrc = [`registry=${registry}`, `prefix=${home}/global`, "prefer-offline=true", "audit=false", "fund=false"];
  writeFileSync(join(home, ".npmrc"), `${npmrc.join("\n")}\n`);
  writeFileSync(join(home, ".yarnrc"), `registry "${registry}"\ndisable-self-update-check true\n`);
  // The age of third-party packages must not decide a test.
  const yarnrc = [`npmRegistryServer: "${registry}"`, "enableTelemetry: false", "npmMinimalAgeGate: 0"];
  writeFileSync(join(home, ".yarnrc.yml"), `${yarnrc.join("\n")}\n`);
}

export interface RunningRegistry {
  /** Its output up to the moment at which it served. */
  readonly output: string;
  stop(signal?: NodeJS.Signals): Promise<void>;
}

/**
 * Takes the step of the docs, `npm run registry`, as the user of a home folder. The tarballs are in `store` there.
 *
 * @throws Error with its output if it exits instead of serving
 */
export async function startRegistry(home: string, port: number, ...flags: string[]): Promise<RunningRegistry> {
  const args = ["run", "registry", "--", "--port", String(port), "--store", join(home, "store"), ...flags];
  const child = new Child(["npm", ...args], { cwd: REPOSITORY, baseEnv: environmentOf(home), isGroup: true });
  await child.line((line) => line.includes("Serving"), PACKING_MS);
  return {
    output: child.lines.join("\n"),
    async stop(signal = "SIGTERM") {
      // A service manager signals npm alone. Ctrl-C reaches the process group, and npm cannot pass SIGKILL on.
      if (signal === "SIGTERM") child.signal(signal);
      else if (child.exit === undefined) child.signalGroup(signal);
      await child.exited;
    },
  };
}
