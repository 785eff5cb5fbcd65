import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { freePort } from "../harness/ports.ts";
import { Child } from "../harness/processes/child.ts";
import { Consumer } from "./consumer.ts";
import { install } from "./npm.ts";
import { PACKED } from "./packed-packages.ts";

/** Other runtimes, as npm has them. Their install scripts put the program in its place. */
const RUNTIMES = { bun: "1.5.0", deno: "2.9.6" };

const folder = mkdtempSync(join(tmpdir(), "rollcall-runtimes-"));
let consumer: Consumer;
beforeAll(async () => {
  const allowScripts = Object.fromEntries(Object.keys(RUNTIMES).map((name) => [name, true]));
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies: RUNTIMES, allowScripts }));
  await install(folder);
  const used = PACKED.filter(({ shortName }) => shortName === "cluster" || shortName === "static");
  consumer = await Consumer.installing(used);
  consumer.write("node.mts", readFileSync(new URL("programs/node.mts", import.meta.url), "utf8"));
}, 600_000);
afterAll(async () => {
  await consumer?.[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const programs = {
  node: [process.execPath],
  bun: [join(folder, "node_modules/.bin/bun")],
  deno: [join(folder, "node_modules/.bin/deno"), "run", "--allow-all"],
} as const;
type Runtime = keyof typeof programs;

/** A process that is one node. It is killed after the test if it still runs. */
function start(runtime: Runtime, ports: readonly number[]): Child {
  const command = [...programs[runtime], "node.mts", ...ports.map(String)];
  return new Child(command, { cwd: consumer.folder, onEnd: onTestFinished });
}

it.each(["bun", "deno"] as const)("%s loads one copy of a class for import and require", async (runtime) => {
  const same = 'ClusterSystem === require("@rollcall/cluster").ClusterSystem';
  consumer.write("both.cjs", `import("@rollcall/cluster").then(({ ClusterSystem }) => console.log(String(${same})));`);
  const [program, ...args] = programs[runtime];
  expect(await consumer.run(program, ...args, "both.cjs")).toBe("true\n");
});

it.each<[Runtime, Runtime]>([
  ["bun", "bun"],
  ["deno", "deno"],
  ["node", "bun"],
  ["deno", "node"],
])("a process of %s and one of %s form a cluster, call each other's actors, and leave", async (first, second) => {
  const ports = [await freePort(), await freePort()].sort() as [number, number];
  const nodes = [start(first, ports), start(second, ports.toReversed())];
  const answers = ports.map((port) => `hello, this is ${port}`).join("; ");
  expect(await Promise.all(nodes.map((node) => node.nextLine()))).toEqual([answers, answers]);
  for (const node of nodes) expect(await node.kill("SIGTERM")).toEqual({ code: 0, signal: null });
});
