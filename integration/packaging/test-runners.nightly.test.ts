/** Runs the page's tests on a real database in parallel files, with each test runner. */
import { readdirSync } from "node:fs";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { version as vitest } from "vitest/node";
import { postgres } from "../adapters/postgres/programs.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { PostgresServer } from "../harness/servers/postgres.ts";
import { IN_TIME_MS } from "../harness/timeouts.ts";
import { Consumer } from "./consumer.ts";
import { cleanEnvironment, run } from "./npm.ts";
import { PACKED } from "./packed-packages.ts";
import { fileOfPage, replaced } from "./page-files.ts";

const TOOLS = { jest: "30.5.2", "ts-jest": "29.4.15", typescript: "5.9.3", vitest };
const tsconfig = { module: "commonjs", target: "es2023", esModuleInterop: true, isolatedModules: true };
const jest = { transform: { "\\.ts$": ["ts-jest", { tsconfig, diagnostics: false }] }, cacheDirectory: ".jest" };
const PARALLEL = ["--maxWorkers=2", `--testTimeout=${IN_TIME_MS}`];
const RUNNERS = [
  { name: "Jest", module: "@jest/globals", args: ["node_modules/jest/bin/jest.js", "--no-cache", ...PARALLEL] },
  { name: "Vitest", module: "vitest", args: ["node_modules/vitest/vitest.mjs", "run", ...PARALLEL] },
  { name: "node:test", module: "node:test", args: ["--test", "--test-concurrency=2"] },
];
const WARNING = /have formed one cluster.*afterEach\(isolateTests\(\)\)/g;

/** Each file keeps its node until the other file has counted, too. */
const MEETING = `
import { readdirSync, writeFileSync } from "node:fs";
test("two files meet", async () => {
  const { carts, system } = await startApp();
  await system.cluster.joined();
  const meeting = String(process.env.MEETING);
  writeFileSync(meeting + "/" + (await carts.get("ada").add()) + "-" + process.pid, "");
  while (readdirSync(meeting).length < 2) await new Promise((resolve) => setTimeout(resolve, 20));
  await system.shutdown();
});`;

let project: Consumer;
beforeAll(async () => {
  const used = PACKED.filter(({ shortName }) => ["cluster", "entities", "postgres", "testkit"].includes(shortName));
  project = await Consumer.installing(used, { jest }, TOOLS);
});

describe.skipIf(postgres === undefined).each(RUNNERS)("with $name", ({ args, module }) => {
  const app = fileOfPage("start/testing", "app.ts");
  const tests = fileOfPage("start/testing", "app.test.ts");

  async function runTwoFiles(code: string) {
    const server = await PostgresServer.start(postgres as NonNullable<typeof postgres>);
    onTestFinished(() => server[Symbol.asyncDispose]());
    const files = ["a.test.ts", "b.test.ts"];
    for (const file of files) project.write(file, replaced(code, { '"vitest"': `"${module}"` }) + MEETING);
    const meeting = temporaryFolder("meeting", onTestFinished);
    const inherited = Object.entries(cleanEnvironment()).filter(([name]) => !name.startsWith("VITEST"));
    const env = { ...Object.fromEntries(inherited), DATABASE_URL: server.url(), MEETING: meeting };
    const { stderr, stdout } = await run(project.folder, process.execPath, [...args, ...files], env);
    return {
      output: stdout + stderr,
      counts: readdirSync(meeting)
        .map((name) => Number.parseInt(name, 10))
        .sort(),
    };
  }

  it("parallel files with the line have clusters and data of their own, and leave no handle open", async () => {
    project.write("app.ts", app);
    const { counts, output } = await runTwoFiles(tests);
    expect(counts).toEqual([1, 1]);
    expect(output).not.toMatch(/one cluster|failed to exit|did not exit|already runs/);
  });

  it("parallel files without the line get a warning that names the line, at most once each", async () => {
    project.write(
      "app.ts",
      replaced(app, { "settings.backend =": 'settings.node.host = "127.0.0.1"; settings.backend =' }),
    );
    const { counts, output } = await runTwoFiles(tests.slice(0, tests.indexOf("afterEach(")));
    expect(counts).toEqual([1, 2]);
    expect(output.match(WARNING)?.length, output).toBeOneOf([1, 2]);
  });
});
