import { expect, it } from "vitest";
import { Drain, type DrainContext } from "../../src/runtime/drain.js";

it("a slow node that leaves does not read all of its entities for each one that stops", () => {
  const size = 2_000;
  const all = Array.from({ length: size }, () => ({ hasWork: true, concurrentCalls: [] }));
  let now = 0;
  let reads = 0;
  const moves = () => {
    reads++;
    now += 0.5;
    return true;
  };
  const context = { node: { clock: { now: () => now } }, actors: { all, size, moves }, onProgress() {} };
  const drain = new Drain(context as unknown as DrainContext);
  for (const _ of all) drain.progressed();
  expect(reads).toBe(size);
});
