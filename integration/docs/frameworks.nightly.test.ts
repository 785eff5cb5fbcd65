import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { unexpectedLines } from "../harness/busy-machine.ts";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { exampleModule } from "./support/example-module.ts";

const AUCTIONS = Array.from({ length: 24 }, (_, at) => encodeURIComponent(`花瓶 ${at}`));
const TOOLCHAINS = join(REPOSITORY, "integration/toolchains");
const NEXT = join(TOOLCHAINS, "node_modules/next/dist/bin/next");

/** Bodies that no auction may get. Some of them are greater than 10 in JavaScript. */
const BAD_BODIES = [
  '{"amount":"1e9x"}',
  '{"amount":1e999}',
  '{"amount":10.5}',
  '{"amount":[11,12]}',
  "{}",
  "null",
  "{",
];

async function refusesBadInput(url: string): Promise<void> {
  const post = async (id: string, body: string) => {
    const headers = { "content-type": "application/json" };
    return (await fetch(`${url}/auctions/${id}/bids`, { method: "POST", headers, body })).status;
  };
  for (const body of BAD_BODIES) expect.soft(await post(AUCTIONS[0] as string, body), body).toBe(400);
  expect.soft(await post("vase", `{"amount":1}${" ".repeat(2_000)}`)).toBe(413);
  expect.soft([400, 404, 414]).toContain(await post("v".repeat(2_000), '{"amount":1}'));
  // A request of this test looks like one through a proxy on the same machine that adds no header.
  expect.soft([401, 404]).toContain((await fetch(`${url}/cluster/keys`)).status);
}

/** Runs a program in two processes, and stops the first one. @returns its output */
async function servesAuctions(
  path: string,
  args: readonly string[] = [],
  more: readonly string[] = [],
  beforeSignal: (url: string) => unknown = () => {},
) {
  const ports = [await freePort(), await freePort()];
  const nodes = ports.map((port) => `127.0.0.1:${port}`).join(",");
  const start = async (port: number) => {
    const http = await freePort();
    const prefix = ["env", "HOST=127.0.0.1", `PORT=${http}`, `CLUSTER_PORT=${port}`, `NODES=${nodes}`, ...more];
    const url = `http://127.0.0.1:${http}`;
    const ready = () => fetch(`${url}/cluster/ready`).then(({ status }) => status, String);
    const bid = async (amount: number) => {
      const request = { method: "POST", headers: { "content-type": "application/json" }, body: `{"amount":${amount}}` };
      const responses = await Promise.all(AUCTIONS.map((id) => fetch(`${url}/auctions/${id}/bids`, request)));
      const lines = await Promise.all(responses.map(async (response) => `${response.status} ${await response.text()}`));
      return [...new Set(lines)];
    };
    return { program: startProgram(path, { args, prefix }), ready, bid, url };
  };
  const [first, second] = [await start(ports[0] as number), await start(ports[1] as number)];
  for (const { ready } of [first, second]) await expect.poll(ready).toBe(200);

  expect(await first.bid(10)).toEqual(['200 {"highest":10}']);
  await refusesBadInput(second.url);
  for (const { bid } of [first, second]) expect(await bid(5)).toEqual([expect.stringMatching(/^409 .*more than 10/)]);
  await beforeSignal(first.url);
  first.program.signal("SIGTERM");
  await expect.poll(first.ready).toBe(503);
  expect(await first.program.exited, first.program.stderr).toEqual({ code: 0, signal: null });
  expect(await second.bid(5)).toEqual([expect.stringMatching(/^409 .*more than 10/)]);
  expect(unexpectedLines(first.program.stderr.replace(/.*created the tables.*\n/, ""))).toEqual([]);
  return first.program.stdout;
}

/**
 * Next.js passes the tasks of `after()` to the `waitUntil` of `globalThis[Symbol.for("@next/request-context")]`. The task
 * ends after the server has closed, and needs the node.
 */
const AFTER_ROUTE = `import { after } from "next/server";
import { cluster } from "../../lib/cluster";

export function POST() {
  after(async () => {
    const { auctions, system } = await cluster();
    const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
    while (await fetch("http://127.0.0.1:" + process.env.PORT + "/cluster/ready").catch(() => false)) await pause(50);
    await Promise.race([system.terminated, pause(700)]);
    console.log("receipt", await auctions.get("receipt").bid(1));
  });
  return new Response();
}`;

/** The check of a stored class needs its parser in the bundle. */
const REFUSAL_ROUTE = `import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { cluster } from "../../lib/cluster";

class Wallet extends DistributedActor.with("pay") {
  #cents = 1_000;
  pay() {
    this.context.storage.set("cents", --this.#cents);
  }
}

export async function POST() {
  const { system } = await cluster();
  return new Response(await Promise.try(() => entities(system).host("wallet", { actor: Wallet, store: true })).then(() => "hosted", String));
}`;

it.each(["fastify", "hono"])(
  "the program for %s refuses bad input, gives one status on all nodes, and hands over",
  async (framework) => {
    await servesAuctions(exampleModule("recipes/frameworks", `from "${framework}"`));
  },
);

it("the application of the page on Next.js has one node in each process, ends after(), and hands over", {
  timeout: 300_000,
}, async () => {
  const folder = join(TOOLCHAINS, ".cache/nextjs");
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const page = readFileSync(join(REPOSITORY, "docs/recipes/frameworks.md"), "utf8");
  const files = [...page.matchAll(/`([\w/[\]]+\.ts)`[^`]*(?:`next build`:)?\n\n```ts.*\n([\s\S]*?)```/g)];
  expect(files).toHaveLength(4);
  // The TypeScript of this repository has no compiler API, which Next.js needs to check types.
  // Without `agentUpgrade`, the build does not ask for newer versions.
  const settings = {
    outputFileTracingRoot: REPOSITORY,
    typescript: { ignoreBuildErrors: true },
    experimental: { agentUpgrade: false },
  };
  const config = ["", "next.config.mjs", `export default ${JSON.stringify(settings)};`];
  const routes = [
    ["", "app/receipts/route.ts", AFTER_ROUTE],
    ["", "app/refusal/route.ts", REFUSAL_ROUTE],
  ];
  for (const [, name = "", code = ""] of [...files, config, ...routes]) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), code);
  }
  const env = { ...process.env, NODE_ENV: "production", NEXT_TELEMETRY_DISABLED: "1" } as const;
  await promisify(execFile)(process.execPath, [NEXT, "build", folder], { env });
  const variables = ["NODE_ENV=production", "NEXT_TELEMETRY_DISABLED=1", "NEXT_MANUAL_SIG_HANDLE=true"];
  variables.push(`DATABASE_FILE=${join(folder, "auctions.db")}`);
  const post = async (url: string) => {
    expect(await (await fetch(`${url}/refusal`, { method: "POST" })).text()).toContain("onWritesUndone");
    return await fetch(`${url}/receipts`, { method: "POST" });
  };
  const output = await servesAuctions(NEXT, ["start", folder, "--hostname", "127.0.0.1"], variables, post);
  expect(output).toContain("receipt 1");
});
