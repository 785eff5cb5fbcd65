import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { freePort } from "../harness/ports.ts";
import { makeHome, startRegistry } from "./user.ts";

declare module "vitest" {
  interface ProvidedContext {
    /** The home folder of a user for whom `npm run registry` is running. It is removed after the tests. */
    home: string;
  }
}

/** Starts one registry for all test files. @returns the function that stops it */
export async function setup(project: TestProject): Promise<() => Promise<void>> {
  const home = realpathSync(mkdtempSync(join(tmpdir(), "rollcall-user-")));
  await makeHome(home);
  project.provide("home", home);
  const registry = await startRegistry(home, await freePort());
  return async () => {
    await registry.stop();
    rmSync(home, { recursive: true, force: true });
  };
}
