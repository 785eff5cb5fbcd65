import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { kubeconfigFile } from "../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { pod, running } from "../../adapters/kubernetes/test/support/objects.ts";
import { secureStandIn } from "../../adapters/kubernetes/test/support/secure-stand-in.ts";
import { ADMIN_TOKEN } from "../../adapters/kubernetes/test/support/stand-in.ts";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import type { NodeProcess } from "../harness/processes/node-process.ts";
import { startProgram } from "../harness/processes/start-program.ts";

const examplesOf = (page: string) => examplesIn(readFileSync(join(REPOSITORY, page), "utf8")).map(({ code }) => code);
const EXAMPLES = examplesOf("docs/start/from-swift.md");
const [START = "", TERMINATED = "", JOIN = "", DISCOVERY = "", EVENTS = "", DOWNING = ""] = EXAMPLES;
const JOIN_OF_OVERVIEW = examplesOf("docs/discovery/overview.md").find((code) => code.includes(".join(")) ?? "";

const ROLLCALL_SECRET = "a secret for the examples of one page";
const at = (port: number) => `127.0.0.1:${port}`;
const joining = (port: number, example = JOIN) => example.replace("10.0.0.7:7337", at(port));
const prints = (node: NodeProcess, text: string) => node.find((line) => line === text, 0);

/** Ports in the order of their addresses, so that the node at the first port leads. */
async function threePorts(): Promise<[number, number, number]> {
  const ports: [number, number, number] = [await freePort(), await freePort(), await freePort()];
  return ports.sort((a, b) => a - b);
}

/** Runs examples as one program on loopback, without the waits that are meant for load balancers. */
function run(port: number, examples: readonly string[], env: NodeJS.ProcessEnv = {}): NodeProcess {
  const code = examples
    .join("\n")
    .replace("settings.node.port = 7337;", "")
    .replace('host = "auto";', `host = "127.0.0.1"; settings.node.port = ${port}; settings.onDown.delayMs = 0;`)
    .replace("gracefulShutdown(system)", "gracefulShutdown(system, { drainMs: 0 })");
  for (const text of [`port = ${port}`, "drainMs"]) expect(code).toContain(text);
  expect(code).not.toMatch(/"auto"|10\.0\.0\./);
  const folder = join(REPOSITORY, "integration/.cache/guide");
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `from-swift-${port}.mts`);
  writeFileSync(file, code);
  return startProgram(file, { env: { ROLLCALL_SECRET, ...env } });
}

it("the first node of the Swift page prints its address, and that it has left after SIGTERM", async () => {
  const port = await freePort();
  const node = run(port, [START, TERMINATED]);
  await node.nextLine();
  expect(await node.kill("SIGTERM")).toEqual({ code: 0, signal: null });
  expect(node.stdout).toBe(`listening at ${at(port)}\nthe node has ended: left\n`);
});

it("a downed node of the Swift page prints that reason, and exits with 1", async () => {
  const node = run(await freePort(), [START, "system.cluster.down(system.cluster.self);", TERMINATED]);
  expect(await node.exited).toEqual({ code: 1, signal: null });
  expect(node.stdout).toContain("the node has ended: downed\n");
});

it("a node of the Swift page joins a node that starts later, which prints each kind of event", async () => {
  const [first, second] = await threePorts();
  const joiner = run(second, [START, joining(first)]);
  await joiner.nextLine();
  const watcher = run(first, [START, EVENTS]);
  expect(await joiner.nextLine()).toBe(`${at(second)} is up`);
  await prints(watcher, `${at(second)} is up, members up: 2`);
  await joiner.kill();
  await prints(watcher, `${at(second)} is unreachable`);
  expect(watcher.stdout).toMatch(/^listening at .*\nmembers: [12]\n/);
  expect(watcher.lines).toContain(`${at(first)} leads`);
});

it.each([
  ["the Swift page", JOIN],
  ["the overview of discovery", JOIN_OF_OVERVIEW],
])("a node that still waits in the join of %s exits with 0 after SIGTERM", async (_, example) => {
  const [port, unused] = await threePorts();
  const node = run(port, [START, joining(unused, example)]);
  await node.nextLine();
  expect(await node.kill("SIGTERM")).toEqual({ code: 0, signal: null });
  expect(node.stdout).toBe(`listening at ${at(port)}\n`);
});

it("the join of the overview of discovery forms a cluster", async () => {
  const [first, second] = await threePorts();
  const watcher = run(first, [START, EVENTS]);
  await watcher.nextLine();
  run(second, [START, joining(first, JOIN_OF_OVERVIEW)]);
  await prints(watcher, `${at(second)} is up, members up: 2`);
});

it("two nodes of the Swift page find each other by the label of their pods", async () => {
  const [first, second] = await threePorts();
  const { access, server } = await secureStandIn();
  onTestFinished(() => server[Symbol.asyncDispose]());
  const KUBECONFIG = await kubeconfigFile(temporaryFolder("swift", onTestFinished), { ...access, token: ADMIN_TOKEN });
  const nodes = [first, second].map((port) => {
    const parts = { labels: { app: "orders" }, ports: [{ name: "cluster", containerPort: port }] };
    server.store.put("shop/pods", { ...pod(`orders-${port}`, parts), status: running(["127.0.0.1"]) });
    return run(port, [DISCOVERY, EVENTS], { KUBECONFIG });
  });
  for (const node of nodes) await node.line((line) => line.endsWith(" is up, members up: 2"));
});

it("the strategy of the Swift page waits for a silent batch node, and downs the node once it is killed", async () => {
  const [first, second, third] = await threePorts();
  const printReason = "setInterval(() => console.error(system.cluster.explain().downing.because), 200).unref();";
  const leader = run(first, [DOWNING, printReason, EVENTS]);
  await leader.nextLine();
  run(second, [DOWNING, joining(first)]);
  const batch = run(third, [DOWNING, joining(first)], { ROLE: "batch" });
  await leader.line((line) => line.endsWith(" is up, members up: 3"));

  batch.signal("SIGSTOP");
  await leader.line((line) => line.includes("downs members that stay unreachable for 60000 ms"));
  await batch.kill();
  // Without the rule for ended processes, the leader would wait for the rest of the minute.
  await leader.line((line) => line === `${at(third)} is down, members up: 2`, 30_000);
});
