import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";

const PROGRAM = join(REPOSITORY, "packages/cli/dist/bin.js");
const PRINT_PACKAGES = `data:text/javascript,import { registerHooks } from "node:module";
  registerHooks({ resolve(name, context, next) { if (name[0] === "@") console.error(name); return next(name, context); } });`;

/** The packages of Rollcall that a run of the command imports. */
function packagesOf(...args: string[]): string[] {
  const { status, stderr } = spawnSync(process.execPath, ["--import", PRINT_PACKAGES, PROGRAM, ...args], {
    encoding: "utf8",
  });
  expect(status).toBe(0);
  return [...new Set(stderr.match(/@rollcall\/\w+/g))];
}

it.each(["--version", "--help"])("rollcall %s loads no other package", (flag) => {
  expect(packagesOf(flag)).toEqual([]);
});

it("a command of rollcall does not load the packages of other commands", () => {
  expect(packagesOf("members", "--help")).toEqual(["@rollcall/core"]);
});

it("an export does not load the runtime of actors, which only an import needs", () => {
  const folder = temporaryFolder("export", onTestFinished);
  const [database, file] = [join(folder, "shop.db"), join(folder, "shop.jsonl")];
  const lines = [
    { export: "rollcall-store", format: 1, system: "shop", types: ["cart"], isWhole: true },
    { type: "cart", key: "ada", state: "{}", alarms: [] },
    { end: { records: 1, alarms: 0, bytes: 5 } },
  ];
  writeFileSync(file, lines.map((line) => JSON.stringify(line)).join("\n"));
  expect(packagesOf("store", "import", database, "--create", "--file", file)).toContain("@rollcall/actors");
  expect(packagesOf("store", "export", database, "--system", "shop")).not.toContain("@rollcall/actors");
});
