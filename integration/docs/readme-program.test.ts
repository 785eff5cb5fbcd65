import { execSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY, workspacePackages } from "../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";

const page = readFileSync(join(REPOSITORY, "README.md"), "utf8");
const exampleWith = (marker: string) => examplesIn(page).find(({ code }) => code.includes(marker))?.code ?? "";
const folder = join(REPOSITORY, "integration/.cache/guide");
mkdirSync(folder, { recursive: true });

it("the cart of the README keeps its items through kill -9, and prints what the README shows", async () => {
  const file = join(folder, "cart.mts");
  writeFileSync(
    file,
    exampleWith("class Cart").replace("settings.backend", `settings.node.port = ${await freePort()}; settings.backend`),
  );
  const cwd = temporaryFolder("cart", onTestFinished);
  const runs = [...page.matchAll(/^\$ node cart\.mts (\w+)\n(.*\n)Killed$/gm)];
  expect(runs).toHaveLength(2);
  for (const [, item = "", shown] of runs) {
    const program = startProgram(file, { args: [item], cwd });
    expect([await program.exited, program.stdout]).toEqual([{ code: null, signal: "SIGKILL" }, shown]);
  }
});

it("the plugin of the README lists the nodes of a server, and fails when the server does", async () => {
  const file = join(folder, "inventory.mts");
  writeFileSync(file, exampleWith("defineDiscovery"));
  const { inventoryDiscovery } = await import(file);
  const server = createServer(({ url }, response) =>
    response.writeHead(url === "/" ? 200 : 503).end('["10.0.0.7:7337"]'),
  );
  const port = await freePort();
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());

  expect(await inventoryDiscovery(`http://127.0.0.1:${port}/`).lookup()).toMatchObject([
    { host: "10.0.0.7", port: 7337 },
  ]);
  await expect(inventoryDiscovery(`http://127.0.0.1:${port}/away`).lookup()).rejects.toThrow("503");
});

it.each(workspacePackages().filter(({ isAdapter }) => isAdapter))(
  "the README's table says whether $shortName has a backend",
  async ({ shortName }) => {
    const exported = await import(`../../adapters/${shortName}/src/index.ts`);
    const row = page.split("\n").find((line) => line.startsWith(`| [\`@rollcall/${shortName}\`]`));
    const factories = Object.keys(exported).filter((name) => /^[a-z].*(Discovery|Store)$/.test(name));
    expect(factories).not.toEqual([]);
    for (const name of factories) expect(row).toContain(`\`${name}\``);
    const hasBackend = `${shortName}Backend` in exported;
    expect(row).toMatch(hasBackend ? /\| yes \|$/ : /\| no \|$/);
  },
);

it.each([
  ["npx @rollcall/cli explain", "--help"],
  ["npm create @rollcall/discovery", "-- --help"],
])("the README's command %s works in the clone", (command, help) => {
  expect(page).toContain(`\`${command}\``);
  expect(execSync(`${command} ${help}`, { cwd: REPOSITORY, encoding: "utf8" })).toContain("Usage");
});
