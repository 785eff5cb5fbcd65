import { spawnSync } from "node:child_process";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../harness/cleanup.ts";

/** Node.js has `Map.prototype.getOrInsert` since 26.0. */
const NODE_24 =
  'delete Map.prototype.getOrInsert; Object.defineProperty(process.versions, "node", { value: "24.20.0" })';
const ADVICE = /needs Node\.js 26 or newer.*npm install --save-dev node@26/s;

const runOn = (version: string, ...args: string[]) =>
  spawnSync(process.execPath, ["--import", `data:text/javascript,${version}`, ...args], {
    cwd: REPOSITORY,
    encoding: "utf8",
  });

it.each(["core", "cluster", "cluster/actors", "mdns", "sqlite", "testkit"])(
  "on an old Node.js, @rollcall/%s names the version that it needs, and how to get it",
  (name) => {
    expect(runOn(NODE_24, "--eval", `import("@rollcall/${name}")`).stderr).toMatch(ADVICE);
  },
);

it("on an old Node.js, the command rollcall says so in one line", () => {
  const { status, stderr } = runOn(NODE_24, "packages/cli/dist/bin.js", "explain");
  expect([status, stderr.trim().split("\n")]).toEqual([1, [expect.stringMatching(ADVICE)]]);
});

it("on an old Node.js, the steps for a new plugin install a newer one", () => {
  const folder = temporaryFolder("plugin", onTestFinished);
  expect(runOn(NODE_24, "packages/create-discovery/dist/bin.js", "mine", "--folder", folder).stdout).toMatch(ADVICE);
});
