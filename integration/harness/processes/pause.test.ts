import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { needsLinux } from "../linux.ts";
import { Child } from "./child.ts";

const WITH_THREADS = `
  const { Worker } = require("node:worker_threads");
  for (let count = 0; count < 4; count++) new Worker("console.log('runs'); setInterval(() => {}, 1)", { eval: true });
`;

it("all threads of a child have stopped when it was sent SIGSTOP", async (test) => {
  needsLinux(test, "the states of threads");
  const child = new Child([process.execPath, "-e", WITH_THREADS], { onEnd: test.onTestFinished });
  await child.waitFor("its threads run", () => child.lines.length === 4);
  const threads = `/proc/${child.pid}/task`;
  const stateOf = (thread: string) => /\) (\S)/.exec(readFileSync(`${threads}/${thread}/stat`, "utf8"))?.[1];
  for (let round = 0; round < 50; round++) {
    child.signal("SIGSTOP");
    expect(new Set(readdirSync(threads).map(stateOf))).toEqual(new Set(["T"]));
    child.signal("SIGCONT");
  }
});

it("SIGSTOP has no effect on a child that has ended", async () => {
  const child = new Child([process.execPath, "-e", ""]);
  await child.exited;
  expect(() => child.signal("SIGSTOP")).not.toThrow();
});
