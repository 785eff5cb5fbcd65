/** Builds before `npx vitest` runs tests that load the built packages. The npm scripts have a step for that. */
import { execSync } from "node:child_process";
import { STEP_VARIABLE } from "./steps.ts";
import { REPOSITORY } from "./workspace.ts";

export function setup(): void {
  if (process.env[STEP_VARIABLE] === undefined)
    execSync("npm run --silent build", { cwd: REPOSITORY, stdio: "inherit" });
}
