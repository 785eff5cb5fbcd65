import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

it("packages take nextTick and queueMicrotask from core, because Jest's fake timers stop the global ones", () => {
  const offenders = globSync("packages/*/src/**/*.ts", { cwd: REPOSITORY }).filter((file) => {
    const text = readFileSync(join(REPOSITORY, file), "utf8");
    const isImported = /import \{[^}]*queueMicrotask/.test(text);
    return text.includes("process.nextTick(") || (text.includes("queueMicrotask(") && !isImported);
  });
  expect(offenders).toEqual([]);
});
