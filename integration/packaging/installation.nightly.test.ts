import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { REPOSITORY, workspacePackages } from "../../scripts/lib/workspace.ts";
import { run } from "./npm.ts";

/** npm installs the development dependencies of the repository for it, which takes minutes on a busy machine. */
const INSTALLATION_MS = 900_000;

const root = mkdtempSync(join(tmpdir(), "rollcall-installation-"));
const folder = join(root, "from-git");
const write = (name: string, content: string) => writeFileSync(join(folder, name), content);
afterAll(() => rmSync(root, { recursive: true, force: true }));

describe("npm install of this repository's Git URL", () => {
  beforeAll(async () => {
    mkdirSync(folder);
    // `rollcall/nestjs` uses the Nest of the application.
    const dependencies = { "@nestjs/common": "12", "@nestjs/core": "12" };
    write("package.json", JSON.stringify({ private: true, type: "module", dependencies }));
    const started = performance.now();
    const url = `git+${pathToFileURL(REPOSITORY)}`;
    const quiet = ["--prefer-offline", "--no-audit", "--no-fund", "--loglevel=error"];
    await run(folder, "npm", ["install", "--allow-git=all", ...quiet, url]);
    console.log(`npm install ${url} took ${((performance.now() - started) / 1000).toFixed(0)} s`);
  }, INSTALLATION_MS);

  it("gives the command rollcall, and leaves the project's node alone", async () => {
    const commands = join(folder, "node_modules/.bin");
    const { stdout } = await run(folder, join(commands, "rollcall"), ["--help"]);
    expect(stdout).toMatch(/^Usage: rollcall/);
    expect(existsSync(join(commands, "node"))).toBe(false);
  });

  it("gives a package with which two nodes form a cluster", async () => {
    const program = readFileSync(new URL("programs/cluster.mts", import.meta.url), "utf8");
    write(
      "cluster.mts",
      program.replace("@rollcall/cluster/actors", "rollcall/actors").replace("@rollcall/cluster", "rollcall"),
    );
    await typeCheck("cluster.mts");
    expect((await run(folder, process.execPath, ["cluster.mts"])).stdout).toBe("2 up\nHello, you\n");
  });

  it("gives the guides, and source maps that name the package of a source", async () => {
    expect(existsSync(join(folder, "node_modules/rollcall/dist/docs/README.md"))).toBe(true);
    write(
      "fails.mjs",
      'import { staticDiscovery } from "rollcall/static"; try { staticDiscovery(1); } catch (e) { console.log(e.stack); }',
    );
    const { stdout } = await run(folder, process.execPath, ["--enable-source-maps", "fails.mjs"]);
    expect(stdout).toMatch(/rollcall\/dist\/static\/src\/discovery\.ts:\d+/);
  });

  it("gives every published package as a part of that one, with types", async () => {
    const parts = workspacePackages()
      .filter((pkg) => pkg.manifest.private !== true && pkg.manifest.exports?.["."] !== undefined)
      .map(({ shortName }) => `rollcall/${shortName}`);
    write("parts.mts", parts.map((name, i) => `export * as part${i} from "${name}";`).join("\n"));
    await typeCheck("parts.mts");
    write(
      "names.mjs",
      `for (const name of ${JSON.stringify(parts)}) console.log(Object.keys(await import(name)).length > 0);`,
    );
    expect((await run(folder, process.execPath, ["names.mjs"])).stdout).toBe("true\n".repeat(parts.length));
  });
});

async function typeCheck(file: string): Promise<void> {
  const types = join(REPOSITORY, "node_modules/@types");
  const options = [
    "--module",
    "nodenext",
    "--target",
    "es2023",
    "--strict",
    "--noEmit",
    "--typeRoots",
    types,
    "--types",
    "node",
  ];
  await run(folder, join(REPOSITORY, "node_modules/.bin/tsc"), [...options, "--pretty", "false", file]);
}
