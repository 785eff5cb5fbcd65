/** Builds before vitest runs tests that load the built packages, unless a script with steps has built them. */
import { execSync } from "node:child_process";
import { STEP_VARIABLE } from "./steps.ts";
import { REPOSITORY } from "./workspace.ts";

export function setup(): void {
  if (process.env[STEP_VARIABLE] === undefined)
    execSync("npm run --silent build", { cwd: REPOSITORY, stdio: "inherit" });
}
