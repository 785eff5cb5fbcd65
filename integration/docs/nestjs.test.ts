import { readFileSync, writeFileSync } from "node:fs";
import { transform } from "esbuild";
import { expect, it } from "vitest";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { exampleModule } from "./support/example-module.ts";

/** esbuild records no types of parameters, as the compiler of a Nest project does. */
function withParameterTypes(code: string): string {
  const types = (list: string) => `@Reflect.metadata("design:paramtypes", [${list}]) $&`;
  return code
    .replace("export class Cart ", types("String, Catalog"))
    .replace("export class CartsModule ", types("ClusterSystem, Catalog, Object"));
}

async function startCompiled(file: string, source: string) {
  const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
  const { code } = await transform(source, { loader: "ts", target: "node26", tsconfigRaw });
  writeFileSync(file, code);
  return startProgram(file);
}

/** Runs code together with the page's module. @returns how the process has ended, and what it has printed */
async function runWithModule(name: string, test: string) {
  const module = exampleModule("recipes/frameworks", "storeToken");
  const source = withParameterTypes(readFileSync(module, "utf8")) + test;
  const program = await startCompiled(`${module}.${name}.mjs`, source);
  return [await program.exited, program.stdout + program.stderr];
}

/** The examples share an import with the module. */
const testOfPage = (marker: string) =>
  readFileSync(exampleModule("recipes/frameworks", marker), "utf8").replace(/.*@nestjs\/common.*/, "");

it.each(["createTestingModule", "SimulatedCluster"])(
  "the test with %s on the page on NestJS passes with the page's module, and leaves nothing open",
  async (marker) => {
    expect(await runWithModule(marker, testOfPage(marker))).toEqual([{ code: 0, signal: null }, ""]);
  },
);

it("the module on the page on NestJS refuses a bad customer, and the 101st item of a cart", async () => {
  const requests = `
    const app = await module.createNestApplication({ logger: false }).init();
    await app.listen(0, "127.0.0.1");
    const url = await app.getUrl();
    const add = async (customer) => (await fetch(url + "/carts/" + customer + "/apples", { method: "POST" })).status;
    const statuses = await Promise.all(Array.from({ length: 100 }, () => add("ann")));
    console.log([...new Set(statuses), await add("ann"), await add("c".repeat(2_000))].join());
    await app.close();`;
  const test = testOfPage("createTestingModule").replace(/await module\.init\(\).*/s, requests);
  expect(await runWithModule("requests", test)).toEqual([{ code: 0, signal: null }, "201,409,400\n"]);
});

it("the program of the package's README listens, and exits with 0 after Ctrl-C", async () => {
  const port = await freePort();
  const example = exampleModule("../packages/nestjs/README", "NestFactory");
  const source = readFileSync(example, "utf8").replace("3000", `${port}, "127.0.0.1"`);
  const program = await startCompiled(`${example}.mjs`, `${source}\nconsole.log("listening");`);
  await program.line((line) => line === "listening");
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(404);
  expect(await program.kill("SIGINT"), String(program)).toEqual({ code: 0, signal: null });
});
