import { readFileSync, writeFileSync } from "node:fs";
import { transform } from "esbuild";
import { expect, it } from "vitest";
import { startProgram } from "../harness/processes/start-program.ts";
import { exampleModule } from "./support/example-module.ts";

/** esbuild records no types of parameters, as the compiler of a Nest project does. */
function withParameterTypes(code: string): string {
  const types = (list: string) => `@Reflect.metadata("design:paramtypes", [${list}]) $&`;
  return code
    .replace("export class Cart ", types("String, Catalog"))
    .replace("export class CartsModule ", types("ClusterSystem, Catalog, Object"));
}

it.each(["createTestingModule", "SimulatedCluster"])(
  "the test with %s on the page on NestJS passes with the page's module, and leaves nothing open",
  async (marker) => {
    const [module, test] = [exampleModule("recipes/nestjs", "storeToken"), exampleModule("recipes/nestjs", marker)];
    // The two examples share an import.
    const source =
      withParameterTypes(readFileSync(module, "utf8")) + readFileSync(test, "utf8").replace(/.*@nestjs\/common.*/, "");
    const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
    const { code } = await transform(source, { loader: "ts", target: "node22", tsconfigRaw });
    writeFileSync(`${test}.mjs`, code);
    const program = startProgram(`${test}.mjs`);
    expect([await program.exited, program.stdout + program.stderr]).toEqual([{ code: 0, signal: null }, ""]);
  },
);
