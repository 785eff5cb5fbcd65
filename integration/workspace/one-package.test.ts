import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { composePackage } from "../../scripts/lib/one-package.ts";
import { workspacePackages } from "../../scripts/lib/workspace.ts";
import { Fixture } from "./fixture.ts";

it("one package has the code of all packages, which import each other by relative paths", () => {
  const entry = (file: string) => ({ types: `./dist/${file}.d.ts`, default: `./dist/${file}.js` });
  const source = 'import "@rollcall/cli";';
  using fixture = new Fixture({
    "packages/core/package.json": JSON.stringify({ name: "@rollcall/core", exports: { ".": entry("index") } }),
    "packages/core/dist/index.js": 'export const mark = Symbol.for("@rollcall/core.Error");',
    "packages/core/dist/index.js.map": JSON.stringify({ sources: ["../src/index.ts"], sourcesContent: [source] }),
    "packages/core/dist/.tsbuildinfo": "{}",
    "packages/core/THIRD-PARTY-LICENSES": "MIT",
    "packages/cli/package.json": JSON.stringify({
      name: "@rollcall/cli",
      version: "1.2.3",
      exports: { ".": entry("index"), "./parts": entry("parts/index"), "./package.json": "./package.json" },
    }),
    "packages/cli/dist/deep/a.js": "import '@rollcall/core';\nawait import(\"@rollcall/cli/parts\");",
    "packages/cli/dist/index.d.ts": 'export type A = import("@rollcall/core").A;',
    "dist/old.js": "",
  });
  composePackage(fixture.root, workspacePackages(fixture.root));

  const read = (file: string) => readFileSync(join(fixture.root, "dist", file), "utf8");
  expect(read("cli/deep/a.js")).toBe("import '../../core/index.js';\nawait import(\"../parts/index.js\");");
  expect(read("cli/index.d.ts")).toBe('export type A = import("../core/index.js").A;');
  expect(read("core/index.js")).toContain('"@rollcall/core.Error"');
  expect(JSON.parse(read("core/index.js.map"))).toEqual({ sources: ["src/index.ts"], sourcesContent: [source] });
  expect(read("core/THIRD-PARTY-LICENSES")).toBe("MIT");
  expect(JSON.parse(read("package.json"))).toEqual({ type: "module", version: "1.2.3" });
  for (const file of ["old.js", "core/.tsbuildinfo"]) expect(existsSync(join(fixture.root, "dist", file))).toBe(false);
});
