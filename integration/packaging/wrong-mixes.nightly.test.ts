import { globSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, inject, it } from "vitest";
import { type Manifest, readJson } from "../../scripts/lib/workspace.ts";
import { installManagers, MANAGERS, Terminal } from "./managers.ts";
import { run } from "./npm.ts";
import { PACKED, type PackedPackage } from "./packed-packages.ts";

const LATER = "0.99.0";
const packed = (name: string) => PACKED.find(({ shortName }) => shortName === name) as PackedPackage;
const TODAY = packed("core").manifest.version;

/**
 * Makes the tarball that a later release would have of a package. The registry does not have that release.
 *
 * @param needed the later tarballs of its dependencies
 * @param additions code for the end of its main entry
 * @returns its specifier
 */
async function later(name: string, needed: Readonly<Record<string, string>>, additions = ""): Promise<string> {
  const folder = mkdtempSync(join(inject("home"), "later-"));
  await run(folder, "tar", ["-xzf", packed(name).tarball]);
  const edit = (file: string, change: (text: string) => string) =>
    writeFileSync(join(folder, file), change(readFileSync(join(folder, file), "utf8")));
  for (const file of globSync("package/{package.json,dist/**/*.js}", { cwd: folder }))
    edit(file, (text) => text.replaceAll(TODAY, LATER));
  if (additions !== "") edit("package/dist/index.js", (text) => `${text}\n${additions}`);
  const manifest = readJson<Manifest>(join(folder, "package/package.json"));
  const dependencies = { ...manifest.dependencies, ...needed };
  edit("package/package.json", () => JSON.stringify({ ...manifest, dependencies }));
  await run(folder, "tar", ["-czf", "later.tgz", "package"]);
  return `file:${join(folder, "later.tgz")}`;
}

let entities: string;
let adapter: string;

beforeAll(async () => {
  await installManagers();
  // One tarball for each dependent. Yarn 1 unpacks a tarball for each of them, without a lock, into a folder that is
  // named after its path: TarballResolver in its source.
  const core = async () => ({ "@rollcall/core": await later("core", {}, "export const addedLater = 1;") });
  const below = { "@rollcall/join": await later("join", await core()), "@rollcall/swim": await later("swim", {}) };
  const membership = await later("membership", { ...(await core()), ...below });
  const actors = await later("actors", { ...(await core()), "@rollcall/membership": membership });
  entities = await later("entities", { "@rollcall/actors": actors });
  adapter = await later("static", await core(), 'export { addedLater } from "@rollcall/core";');
});

describe.concurrent.each(MANAGERS)("with $name", (manager) => {
  const { add, name, node } = manager;

  it("entities of a later version than the cluster are refused, or named at the start", async () => {
    const terminal = new Terminal(manager);
    await terminal.type(`${add} @rollcall/cluster`);
    const adding = terminal.type(`${add} @rollcall/entities@${entities}`);
    if (name === "npm") return await expect(adding).rejects.toThrow(`peer @rollcall/cluster@"${LATER}"`);

    await adding;
    terminal.write(
      "main.mjs",
      `import { ClusterSystem } from "@rollcall/cluster";
      import { entities } from "@rollcall/entities";
      const system = await ClusterSystem.start("shop", (settings) => void (settings.node.port = 0));
      try { entities(system); } finally { await system.shutdown(); }`,
    );
    await expect(terminal.type(`${node} main.mjs`)).rejects.toThrow(
      `@rollcall/entities ${LATER} does not work with @rollcall/cluster ${TODAY}.`,
    );
  });

  it("an adapter gets the core that it imports from, although the program has an older one", async () => {
    const terminal = new Terminal(manager);
    await terminal.type(`${add} @rollcall/cluster @rollcall/core`);
    await terminal.type(`${add} @rollcall/static@${adapter}`);
    terminal.write(
      "main.mjs",
      `import { ClusterSystem } from "@rollcall/cluster";
      import { addedLater, staticDiscovery } from "@rollcall/static";
      const start = (others) => ClusterSystem.start("shop", (settings) => {
        settings.node.port = 0;
        if (others) settings.discovery = staticDiscovery(others);
      });
      const first = await start();
      const { host, port } = first.cluster.self;
      const second = await start([host + ":" + port]);
      await second.cluster.waitFor({ atLeast: 2 });
      console.log(addedLater);
      await Promise.all([first.shutdown(), second.shutdown()]);`,
    );
    expect(await terminal.type(`${node} main.mjs`)).toBe("1\n");
  });
});
