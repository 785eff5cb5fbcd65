import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, inject, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { install, run } from "./npm.ts";
import { TARBALLS } from "./packed-packages.ts";
import { environmentOf } from "./user.ts";

const root = mkdtempSync(join(inject("home"), "create-"));
const env = environmentOf(inject("home"));

describe.each(["--announce", "--no-announce"])("a project made with %s", (kind) => {
  const folder = join(root, "project", kind);

  it("compiles, lints, and passes the conformance suites", async () => {
    // One kind takes the packages from the registry, the other from tarballs.
    const args = [
      "My Registry",
      kind,
      "--folder",
      folder,
      ...(kind === "--announce" ? ["--backend"] : ["--packages", TARBALLS]),
    ];
    await run(root, "npm", ["create", "@rollcall/discovery", "--", ...args], env);
    await install(folder, env);
    const { stdout } = await run(folder, "npm", ["test"]);
    expect(stdout).toMatch(/Tests .*\d+ passed/);
  });

  it.runIf(kind === "--announce")(
    "works with rollcall discover as soon as it is installed",
    async ({ onTestFinished }) => {
      const application = join(root, "application");
      mkdirSync(application);
      writeFileSync(join(application, "package.json"), "{}");
      await run(application, "npm", ["install", "--no-audit", folder], env);
      const registry = fork(join(folder, "test/registry.js"), { execArgv: [] });
      onTestFinished(() => void registry.kill());
      const [port] = await once(registry, "message");
      const args = [join(REPOSITORY, "packages/cli/dist/bin.js"), "discover", `my-registry://127.0.0.1:${port}/orders`];
      expect((await run(application, process.execPath, args)).stdout).toContain(
        "my-registry(orders) lists no instances",
      );
    },
  );

  it("installs only the packages of Rollcall that it needs", () => {
    const needed = ["actors", "cluster", "conformance", "core", "join", "membership", "swim"];
    expect(readdirSync(join(folder, "node_modules/@rollcall"))).toEqual(needed);
  });

  it("can be packed, with its types", async () => {
    await run(folder, "npm", ["run", "build"]);
    const { stdout } = await run(folder, "npm", ["pack", "--dry-run", "--json"]);
    expect(stdout).toContain('"path": "dist/index.d.ts"');
  });

  it.runIf(kind === "--announce")("shows two nodes that find each other", async () => {
    const { stdout } = await run(folder, "npm", ["start"]);
    expect(stdout.match(/is up$/gm)).toHaveLength(2);
  });
});
