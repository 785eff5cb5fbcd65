import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";

const PROGRAM = `
  import { ClusterSystem } from "@rollcall/cluster";
  import { DistributedActor } from "@rollcall/cluster/actors";
  class Greeter extends DistributedActor.with("greet") { greet(name) { return "Hello " + name; } }
  const system = await ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
  });
  console.log(await system.spawn(Greeter).greet("bundle"));
  await system.shutdown();
`;

/** Bundlers drop modules that a package declares free of side effects. */
it("a program that is bundled into one file can use actors", async ({ onTestFinished }) => {
  const cache = join(REPOSITORY, ".cache");
  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(join(cache, "bundled-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const outfile = join(folder, "program.mjs");
  await build({
    stdin: { contents: PROGRAM, resolveDir: join(REPOSITORY, "integration") },
    outfile,
    bundle: true,
    // As for packages in node_modules, about which esbuild does not warn.
    logLevel: "error",
    minify: true,
    platform: "node",
    format: "esm",
    // tsyringe is a CommonJS module.
    banner: { js: 'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);' },
  });
  expect(execFileSync(process.execPath, [outfile], { encoding: "utf8" })).toBe("Hello bundle\n");
});
