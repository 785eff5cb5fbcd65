import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { startProgram } from "../harness/processes/start-program.ts";
import { Consumer } from "./consumer.ts";
import { run } from "./npm.ts";
import { PACKED } from "./packed-packages.ts";

const NEST = ["common", "core", "platform-express", "platform-fastify", "platform-socket.io", "websockets", "testing"];
const TOOLS = { jest: "30.5.2", "ts-jest": "29.4.15", "@types/jest": "30", "socket.io-client": "4" };
/** What `nest new` writes. Jest needs a flag for ES modules: for Nest 12, and for a part of the Fastify of Nest 11. */
const PROJECTS = [
  { nest: "10", typescript: "5.9.3", module: "commonjs", flags: [] },
  { nest: "11", typescript: "5.9.3", module: "nodenext", flags: ["--experimental-vm-modules"] },
  { nest: "12", typescript: "6", module: "nodenext", flags: ["--experimental-vm-modules"] },
];
const JEST = { rootDir: "src", testRegex: ".*\\.spec\\.ts$", transform: { "^.+\\.(t|j)s$": "ts-jest" } };
const COMPILER_OPTIONS = {
  esModuleInterop: true,
  isolatedModules: true,
  emitDecoratorMetadata: true,
  experimentalDecorators: true,
  target: "es2023",
  types: ["node", "jest"],
  rootDir: "src",
  outDir: "dist",
  skipLibCheck: true,
  strict: true,
};
const IN_ORDER = "read slow\nsave slow\ndestroy\nshutdown\n";

describe.each(PROJECTS)("a CommonJS application of NestJS $nest", ({ flags, module, nest, typescript }) => {
  let project: Consumer;
  beforeAll(async () => {
    const ours = PACKED.filter(({ shortName }) =>
      /^(cluster|entities|topics|socket\.io|nestjs|sqlite|testkit)$/.test(shortName),
    );
    const framework = Object.fromEntries(
      [...NEST, "microservices", "terminus"].map((name) => [`@nestjs/${name}`, nest]),
    );
    project = await Consumer.installing(ours, { type: "commonjs", jest: JEST }, { ...TOOLS, ...framework, typescript });
    cpSync(join(import.meta.dirname, "nestjs"), join(project.folder, "src"), { recursive: true });
    project.write("tsconfig.json", { compilerOptions: { ...COMPILER_OPTIONS, module } });
    await project.run(process.execPath, "node_modules/typescript/bin/tsc");
  });

  it("passes its tests in Jest, which leave no handle open", async () => {
    const jest = ["node_modules/jest/bin/jest.js", "--detectOpenHandles", "--testTimeout=60000", "--no-cache"];
    const { stderr } = await run(project.folder, process.execPath, [...flags, ...jest]);
    expect(stderr).toMatch(/Tests: +\d+ passed/);
    expect(stderr).not.toMatch(/open handle|did not exit/);
  });

  async function ends(...args: string[]) {
    const program = startProgram(join(project.folder, "dist/main.js"), { args });
    return { ...(await program.exited), output: program.stdout + program.stderr };
  }

  it.each(["graceful", "hooks graceful", "graceful hooks"])(
    "answers, saves entities, and then runs each hook once after SIGTERM, with the calls: %s",
    async (calls) => {
      expect(await ends("signal", ...calls.split(" "))).toEqual({ code: 0, signal: null, output: IN_ORDER });
    },
  );

  it("keeps that order with enableShutdownHooks() alone", async () => {
    expect(await ends("signal", "hooks")).toEqual({ code: null, signal: "SIGTERM", output: IN_ORDER });
  });

  it("keeps that order without an HTTP server", async () => {
    expect(await ends("standalone", "graceful")).toEqual({ code: 0, signal: null, output: IN_ORDER });
  });

  async function endsSlowStart(...args: string[]) {
    const program = startProgram(join(project.folder, "dist/slow-start.js"), { args });
    return { ...(await program.exited), output: program.stdout + program.stderr };
  }

  it.each(["factory", "init", "init hooks"])(
    "finishes its start and runs its hooks after a SIGTERM in a provider's %s",
    async (when) => {
      expect(await endsSlowStart(...when.split(" "))).toEqual({
        code: 0,
        signal: null,
        output: "factory\ninit\ndestroy\n",
      });
    },
  );

  it.each(["factory", "init"])("exits with 1 and says why if a provider's %s hangs after SIGTERM", async (when) => {
    const output = expect.stringMatching(/has cut.*the start of the application/);
    expect(await endsSlowStart(when, "hangs")).toEqual({ code: 1, signal: null, output });
  });

  it.each(["graceful", "hooks graceful"])("exits with 1 if a hook throws, with the calls: %s", async (calls) => {
    expect(await ends("throwing", ...calls.split(" "))).toMatchObject({ code: 1, signal: null });
  });

  it("runs its hooks and exits with 1 when its node is downed", async () => {
    expect(await ends("downed", "graceful")).toEqual({ code: 1, signal: null, output: "destroy\nshutdown\n" });
  });
});

it("the module for NestJS loads without Terminus, WebSockets, entities and topics", async () => {
  await using project = await Consumer.installing(PACKED.filter(({ shortName }) => shortName === "nestjs"));
  const installed = (scope: string) => readdirSync(join(project.folder, "node_modules", scope));
  expect(installed("@nestjs")).toEqual(["common", "core"]);
  expect(installed("@rollcall").filter((name) => /entities|topics|socket/.test(name))).toEqual([]);
  const printed = await project.run(process.execPath, "-p", 'require("@rollcall/nestjs").RollcallModule.name');
  expect(printed).toBe("RollcallModule\n");
});
