/**
 * Follows the tutorial and docs/start/installing.md with what a new user gets today: the newest Node.js, npm, TypeScript,
 * types and drivers. Nothing here is pinned, so a release of one of them can make this test fail.
 */
import { mkdtempSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";
import { beforeAll, describe, expect, inject, it, onTestFinished } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { DATABASES } from "../docs/support/tutorial-databases.ts";
import { forTests, TUTORIAL } from "../docs/support/tutorial-service.ts";
import { freePort } from "../harness/ports.ts";
import { Child } from "../harness/processes/child.ts";
import { NPM, Terminal } from "./managers.ts";
import { run } from "./npm.ts";
import { environmentOf } from "./user.ts";

const INSTALLING = readFileSync(join(REPOSITORY, "docs/start/installing.md"), "utf8");
/** npm installs the development dependencies of the repository for it, which takes minutes on a busy machine. */
const FROM_GIT_MS = 900_000;
/** The other tests take the lists of versions from npm's cache. */
const ONLINE = { npm_config_prefer_offline: "false", npm_config_prefer_online: "true" };

const tools = mkdtempSync(join(inject("home"), "newest-"));
const nodePackage = `node-${process.platform}-${process.arch}`;

/** A terminal in which `node`, `npm` and `npx` are the newest ones. */
function newTerminal(): Terminal {
  const terminal = new Terminal(NPM);
  const programs = [join(tools, "node_modules", nodePackage, "bin"), join(tools, "node_modules/.bin")];
  Object.assign(terminal.env, ONLINE, { PATH: [...programs, terminal.env.PATH].join(delimiter) });
  return terminal;
}

/** The first command of a page that matches. */
function commandIn(page: string, pattern: RegExp): string {
  expect(page).toMatch(pattern);
  return pattern.exec(page)?.[0] as string;
}

/** Types the first lines of the tutorial, and saves its files. */
async function beginTutorial(database: string): Promise<Terminal> {
  const terminal = newTerminal();
  const lines = commandIn(TUTORIAL, /^npm init[^`]+/m).replaceAll("postgres", database);
  for (const line of lines.trim().split("\n")) await terminal.type(line);
  for (const { code } of examplesIn(TUTORIAL)) {
    const file = /^\/\/ (\S+)/.exec(code)?.[1] as string;
    terminal.write(file, forTests(file, code, database));
  }
  return terminal;
}

describe.skipIf(process.platform !== "linux")("with the newest tools", () => {
  beforeAll(async () => {
    const env = { ...environmentOf(inject("home")), ...ONLINE };
    await run(tools, "npm", ["install", "--prefix", tools, `${nodePackage}@latest`, "npm@latest"], env);
    const versions = await newTerminal().type("node --version && npm --version");
    const latest = await newTerminal().type(`echo v$(npm view ${nodePackage} version) && npm view npm version`);
    expect(versions).toBe(latest);
  });

  it("the tutorial passes its test, and its type check with the types of Node.js 26 up to the newest", async () => {
    const terminal = await beginTutorial("postgres");
    expect(await terminal.type(commandIn(TUTORIAL, /node --test/))).toContain("pass 1");
    for (const version of ["latest", "26"]) {
      await terminal.type(`npm install --save-dev typescript @types/node@${version}`);
      expect(await terminal.type(commandIn(TUTORIAL, /npx tsc [^`]+/)), version).toBe("");
    }
  });

  for (const { isAvailable, name, start } of DATABASES) {
    it.skipIf(!isAvailable)(`the service of the tutorial sells a seat once through a crash, on ${name}`, async () => {
      const [terminal, DATABASE_URL] = await Promise.all([beginTutorial(name), start()]);
      const startService = async () => {
        const [port, management] = [await freePort(), await freePort()];
        const env = { DATABASE_URL, PORT: `${port}`, MANAGEMENT_PORT: `${management}` };
        const options = { cwd: terminal.folder, baseEnv: terminal.env, env, onEnd: onTestFinished };
        const child = new Child(["node", "main.ts"], options);
        const url = `http://127.0.0.1:${management}`;
        await expect.poll(() => fetch(`${url}/ready`).then(({ ok }) => ok || `${child}`)).toBe(true);
        const post = async (path: string) =>
          (await fetch(`http://127.0.0.1:${port}/${path}`, { method: "POST" })).text();
        return { child, post, url };
      };
      const [first, second, third] = [await startService(), await startService(), await startService()];
      expect(await first.post("hold/premiere/A1/ada")).toBe("ok\n");
      expect(await second.post("hold/premiere/A1/bob")).toBe("not your seat\n");
      expect(await third.post("buy/premiere/A1/ada")).toBe("ok\n");
      expect(await terminal.type(`npx rollcall explain --url ${first.url}`)).toContain("is up and knows 3 members");

      for (const { child } of [second, third]) child.signal("SIGKILL");
      await expect.poll(() => first.post("hold/premiere/A1/bob")).toBe("not your seat\n");
      first.child.signal("SIGTERM");
      expect(await first.child.exited).toMatchObject({ code: 0 });
    });
  }

  // The adapter uses private parts of pg; see docs/internals/private-apis.md.
  const postgres = DATABASES.find(({ isAvailable, name }) => isAvailable && name === "postgres");
  it.skipIf(!postgres)("the PostgreSQL store passes the conformance suite with the newest pg", async () => {
    const terminal = newTerminal();
    await terminal.type("npm install @rollcall/postgres @rollcall/conformance pg");
    terminal.write("suite.mts", readFileSync(new URL("programs/postgres-conformance.mts", import.meta.url), "utf8"));
    terminal.env.DATABASE_URL = await postgres?.start();
    expect(await terminal.type("node --test suite.mts")).toMatch(/pass \d\d+\n.* fail 0\n/);
  });

  it("the commands in the table of installing.md run the demo, and create an adapter", async () => {
    const terminal = newTerminal();
    await terminal.type(commandIn(INSTALLING, /npm install @rollcall\/[^`]+/));
    await terminal.type(`${commandIn(INSTALLING, /npx @rollcall\/[^`]+/)} --discovery file --step-timeout 60`);
    await terminal.type(`${commandIn(INSTALLING, /npm create [^`]+/)} my-registry`);
    expect(await terminal.type("ls my-registry/src")).toContain("index.ts");
  });

  it("a project gets a Node.js of its own as installing.md says", async () => {
    const terminal = newTerminal();
    await terminal.type(commandIn(INSTALLING, /^npm pkg set[^`]+node@26/m));
    expect(await terminal.type("npx node --version")).toMatch(/^v26\./);
  });

  it("the install from a Git URL gives the command rollcall", { timeout: FROM_GIT_MS }, async () => {
    const terminal = newTerminal();
    await terminal.type(commandIn(INSTALLING, /npm install [^`<]*git\+/) + pathToFileURL(REPOSITORY));
    expect(await terminal.type("npx rollcall --help")).toMatch(/^Usage: rollcall/);
  });
});
