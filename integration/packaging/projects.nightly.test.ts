import { mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { beforeAll, describe, expect, inject, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Consumer } from "./consumer.ts";
import { nodeVersions } from "./node-versions.ts";
import { run } from "./npm.ts";
import { PACKED, specifiersOf } from "./packed-packages.ts";

const TOOLS = { jest: "30.5.2", "ts-jest": "29.4.15", "@types/jest": "30", typescript: "5.9.3" };
/** What `nest new` of version 11 writes, without options for coverage and output. */
const NEST = {
  jest: {
    moduleFileExtensions: ["js", "json", "ts"],
    rootDir: "src",
    testRegex: ".*\\.spec\\.ts$",
    transform: { "^.+\\.(t|j)s$": "ts-jest" },
    testEnvironment: "node",
  },
  compilerOptions: {
    module: "nodenext",
    moduleResolution: "nodenext",
    resolvePackageJsonExports: true,
    esModuleInterop: true,
    isolatedModules: true,
    emitDecoratorMetadata: true,
    experimentalDecorators: true,
    target: "ES2023",
    skipLibCheck: true,
    strictNullChecks: true,
  },
};
const RESULT = {
  greeting: "Hello, you, from Greeter in a ClusterSystem",
  hasPage: true,
  version: PACKED.find(({ shortName }) => shortName === "management")?.manifest.version,
  simulated: 2,
};
const nodes = await nodeVersions();

let project: Consumer;
beforeAll(async () => {
  // The module for NestJS needs an application, which nestjs.nightly.test.ts has.
  const packages = PACKED.filter(({ shortName }) => shortName !== "nestjs");
  project = await Consumer.installing(packages, { type: "commonjs", jest: NEST.jest }, TOOLS);
  mkdirSync(join(project.folder, "src"));
  const parts = specifiersOf(packages).filter((name) => !/\/(cli|create-discovery\/internal)$/.test(name));
  const main = 'import { exercise } from "./service";\nexport const all = [PARTS];\n';
  const imports = parts.map((name, i) => `import * as part${i} from "${name}";\n`).join("");
  const loadsAll = imports + main.replace("PARTS", parts.map((_, i) => `part${i}`).join(", "));
  project.write("tsconfig.json", { compilerOptions: NEST.compilerOptions });
  project.write("src/service.ts", readFileSync(new URL("programs/service.ts", import.meta.url), "utf8"));
  project.write("src/main.ts", `${loadsAll}exercise().then((result) => console.log(JSON.stringify(result)));`);
  project.write(
    "src/service.spec.ts",
    `import "@rollcall/cli";\nimport "@rollcall/create-discovery/internal";\n${loadsAll}
    it("works", async () => expect(await exercise()).toEqual(${JSON.stringify(RESULT)}), 100_000);`,
  );
});

describe.concurrent("a CommonJS project", () => {
  it.each(nodes)("passes a test in Jest as nest new sets it up, under Node.js $version", async ({ program }) => {
    await project.run(program, "node_modules/jest/bin/jest.js", "--cacheDirectory", join(project.folder, ".jest"));
  });

  it("passes a test in Jest with the flag that nest new of version 12 adds", async () => {
    const jest = ["node_modules/jest/bin/jest.js", "--cacheDirectory", join(project.folder, ".jest")];
    await project.run(process.execPath, "--experimental-vm-modules", ...jest);
  });

  it.each(["commonjs", "node16"])("compiles with TypeScript 5 and module %s, and runs", async (module) => {
    const options = ["--module", module, "--target", "es2022", "--strict", "--esModuleInterop", "--types", "node"];
    await project.run(
      process.execPath,
      "node_modules/typescript/bin/tsc",
      ...options,
      "--outDir",
      module,
      "src/main.ts",
    );
    for (const { program } of nodes)
      expect(JSON.parse(await project.run(program, `${module}/main.js`))).toEqual(RESULT);
  });

  it.each(["esm", "cjs"] as const)("runs as a bundle in the format %s, without node_modules", async (format) => {
    const folder = mkdtempSync(join(inject("home"), "bundle-"));
    const outfile = join(folder, format === "esm" ? "main.mjs" : "main.cjs");
    const page = readFileSync(join(REPOSITORY, "docs/start/installing.md"), "utf8");
    const { warnings, metafile } = await build({
      entryPoints: [join(project.folder, "src/main.ts")],
      outfile,
      bundle: true,
      platform: "node",
      format,
      metafile: true,
      keepNames: page.includes(`--format=${format} --keep-names`),
      banner: { js: format === "esm" ? (/--banner:js='(.+)'/.exec(page)?.[1] ?? "") : "" },
    });
    expect(warnings).toEqual([]);
    // The ES modules are bundled, and not their CommonJS twins. The loader of the parser has no twin.
    const commonjs = Object.keys(metafile.inputs).filter((path) => /@rollcall.+\.cjs$/.test(path));
    expect(commonjs).toEqual([expect.stringMatching(/\/parser-\w+\.lazy\.cjs$/)]);
    expect(JSON.parse((await run(folder, process.execPath, [outfile])).stdout)).toEqual(RESULT);
  });
});
