import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";
import { consul } from "../adapters/consul/program.ts";
import { freePort } from "../harness/ports.ts";
import { Child } from "../harness/processes/child.ts";
import { ConsulServer } from "../harness/servers/consul.ts";
import { type Manager, Terminal } from "./managers.ts";
import { NEST_APPLICATION, PACKED, specifiersOf } from "./packed-packages.ts";

const read = (page: string) => readFileSync(join(REPOSITORY, page), "utf8");
const README = read("README.md");
/** The template's README names the package that the user is about to write. */
const DOCS = filesOf(REPOSITORY, "**/*.md")
  .filter((page) => !page.includes("/template/"))
  .map(read)
  .join("\n");

/** The arguments of each command in a text that matches and names one of our packages. */
function argumentsOf(command: string, text = DOCS): string[][] {
  return [...text.matchAll(new RegExp(`\\b(?:${command}) ([^\`#&|\\n]*)`, "g"))]
    .map(([, rest = ""]) => rest.trim().split(/\s+/))
    .filter((words) => words.some((word) => /^@rollcall\/\w/.test(word)));
}
const distinct = (words: readonly string[]) => [...new Set(words)].filter((word) => !word.startsWith("-"));
const ADD = "npm install|npm i|pnpm add|yarn add|yarn global add";
const ADDED = distinct(argumentsOf(ADD).flat());
const GLOBAL = distinct(argumentsOf(ADD).flatMap((words) => (words.includes("--global") ? words : [])));
const EXECUTED = distinct(argumentsOf("npx|pnpm dlx|yarn dlx").map(([name = ""]) => name));
const CREATED = distinct(argumentsOf("(?:npm|pnpm|yarn) create").map(([name = ""]) => name));

/** A program that imports packages, and prints how many copies of core it has loaded. */
const countingCore = (specifiers: readonly string[]) => `
  import { Session } from "node:inspector";
  for (const name of ${JSON.stringify(specifiers)}) await import(name);
  const [session, copies] = [new Session(), new Set()];
  session.connect();
  session.on("Debugger.scriptParsed", ({ params: { url } }) => url.endsWith("/core/dist/index.js") && copies.add(url));
  session.post("Debugger.enable");
  console.log(copies.size);`;

/** Defines the tests that run the install lines of the docs, in the form that one package manager has for them. */
export function describeInstallLines(manager: Manager): void {
  describe.concurrent(`after npm run registry, ${manager.name}`, () => testInstallLines(manager));
}

function testInstallLines(manager: Manager): void {
  const { add, addGlobal, create, execute, node } = manager;

  it("installs all packages that the docs name, and they load one copy of core", async () => {
    expect(ADDED).not.toEqual([]);
    const terminal = new Terminal(manager);
    await terminal.type(`${add} ${[...ADDED, ...Object.keys(NEST_APPLICATION)].join(" ")}`);
    terminal.write(
      "load.mjs",
      countingCore(specifiersOf(PACKED.filter(({ manifest }) => ADDED.includes(manifest.name)))),
    );
    expect(await terminal.type(`${node} load.mjs`)).toBe("1\n");
  });

  it("installs an adapter and the conformance suite without the cluster", async () => {
    const terminal = new Terminal(manager);
    const names = ["@rollcall/static", "@rollcall/conformance"];
    await terminal.type(`${add} ${names.join(" ")}`);
    terminal.write("load.mjs", countingCore(names));
    expect(await terminal.type(`${node} load.mjs`)).toBe("1\n");
  });

  it("runs the commands of the docs", async () => {
    for (const found of [GLOBAL, EXECUTED, CREATED]) expect(found).not.toEqual([]);
    const terminal = new Terminal(manager);
    if (addGlobal) await terminal.type(`${addGlobal} ${GLOBAL.join(" ")}`);
    for (const name of execute ? EXECUTED : [])
      expect(await terminal.type(`${execute} ${name} --help`)).toMatch(/Usage/);
    for (const name of CREATED) await terminal.type(`${create} ${name} my-registry`);
    expect(existsSync(join(terminal.folder, "my-registry/src/index.ts"))).toBe(true);
  });

  it.for(["static", "consul"])(
    "runs the README's first example in two processes that meet through %s",
    async (adapter, test) => {
      test.skip(adapter === "consul" && !consul);
      const terminal = new Terminal(manager);
      // As docs/start/installing.md says: with Plug'n'Play, the `.mts` file does not start.
      if (manager.name === "yarn-4") await terminal.type("yarn config set nodeLinker node-modules");
      const [names = []] = argumentsOf("npm install", README);
      expect(names).toEqual(["@rollcall/cluster", "@rollcall/consul"]);
      await terminal.type(`${add} ${names.join(" ").replace("consul", adapter)}`);
      const lockFile = readdirSync(terminal.folder).find((file) => file.includes("lock")) ?? "";
      const locked = readFileSync(join(terminal.folder, lockFile), "utf8");
      const adapters = PACKED.filter(({ isAdapter, manifest }) => isAdapter && locked.includes(manifest.name));
      expect(adapters.map(({ shortName }) => shortName)).toEqual([adapter]);

      await using server = adapter === "consul" ? await ConsulServer.start(consul!) : undefined;
      const ports = [await freePort(), await freePort()];
      terminal.write("main.mts", firstProgram(adapter, ports));
      const env = {
        ...terminal.env,
        ROLLCALL_SECRET: randomBytes(32).toString("base64"),
        ...(server && { CONSUL_HTTP_ADDR: `127.0.0.1:${server.port}` }),
      };
      const options = { cwd: terminal.folder, baseEnv: env, isGroup: true, onEnd: test.onTestFinished };
      const children = ports.map((port) => new Child(["sh", "-c", `${node} main.mts ${port}`], options));
      const greetings = () => children.flatMap(({ lines }) => lines.filter((line) => line.startsWith("Hello")));
      await test.expect
        .poll(() => withoutPids(greetings()), { timeout: 60_000 })
        .toEqual(withoutPids(firstTranscript()));
      test.expect(new Set(greetings()).size).toBe(2);
    },
  );
}

/** The README's first program on loopback. With a static list, each process takes its port from its argument. */
function firstProgram(adapter: string, ports: readonly number[]): string {
  const code = (examplesIn(README)[0]?.code ?? "").replace('"auto"', '"127.0.0.1"');
  if (adapter === "consul") return code;
  return code
    .replace('{ service: "orders-cluster" }', JSON.stringify(ports.map((port) => `127.0.0.1:${port}`)))
    .replace("port = 0", "port = Number(process.argv[2])")
    .replaceAll("consul", adapter);
}

/** What the README's first `text` block shows besides its commands. */
function firstTranscript(): string[] {
  const lines = (/^```text\n([\s\S]*?)^```/m.exec(README)?.[1] ?? "").split("\n");
  return lines.filter((line) => line !== "" && !line.startsWith("$"));
}

function withoutPids(lines: readonly string[]): string[] {
  return lines.map((line) => line.replace(/\d+$/, "#"));
}
