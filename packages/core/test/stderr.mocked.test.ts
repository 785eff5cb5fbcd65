import { expect, it, vi } from "vitest";

it("copies of core, as Jest loads one for each test file, leave one listener on stderr", async () => {
  const counts = new Set<number>();
  for (let file = 0; file < 3; file++) {
    vi.resetModules();
    (await import("../src/runtime/stderr.js")).tolerateClosedStderr();
    counts.add(process.stderr.listenerCount("error"));
  }
  expect([...counts]).toEqual([expect.toSatisfy((count: number) => count > 0)]);
});
