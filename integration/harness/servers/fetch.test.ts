import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";

/** The external packages that a module imports, directly or indirectly. */
function packagesOf(module: string, seen: Set<string> = new Set()): string[] {
  if (seen.has(module)) return [];
  seen.add(module);
  const imported = [...readFileSync(module, "utf8").matchAll(/ from "([^"]+)"/g)].map(([, name]) => name as string);
  return imported.flatMap((name) => (name.startsWith(".") ? packagesOf(join(dirname(module), name), seen) : name));
}

it("the script that fetches servers needs no built packages, because CI runs it first", () => {
  const packages = packagesOf(fileURLToPath(new URL("fetch.ts", import.meta.url)));
  expect(packages).toContain("node:child_process");
  expect(packages.filter((name) => name.startsWith("@rollcall/"))).toEqual([]);
});
