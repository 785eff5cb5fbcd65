/** Builds and installs before vitest runs tests of `integration/`, unless a script with steps has done that. */
import { execSync } from "node:child_process";
import { BUILD, INSTALL_LIBRARIES, STEP_VARIABLE } from "./steps.ts";
import { REPOSITORY } from "./workspace.ts";

export function setup(): void {
  if (process.env[STEP_VARIABLE] !== undefined) return;
  for (const { command } of [BUILD, INSTALL_LIBRARIES])
    execSync(command.join(" "), { cwd: REPOSITORY, stdio: "inherit" });
}
