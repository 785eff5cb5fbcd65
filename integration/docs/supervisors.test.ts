import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import { Child } from "../harness/processes/child.ts";
import { which } from "../harness/servers/run.ts";

const read = (path: string) => readFileSync(join(REPOSITORY, "docs", path), "utf8");
const UNIT = read("systemd/orders.service");
const SYSTEMD = "systemd-analyze";
const hasSystemd = spawnSync(SYSTEMD, ["--version"]).status === 0;

/** What systemd says about a unit. The program and its folder do not exist here. */
function verify(unit: string): string {
  const folder = temporaryFolder("unit", onTestFinished);
  const file = join(folder, "orders.service");
  writeFileSync(file, unit.replace("/usr/bin/node", process.execPath));
  return spawnSync(SYSTEMD, ["verify", file], { encoding: "utf8" }).stderr;
}

/** Starts an HTTP server for one test. @returns the server and its port */
async function serve(status: () => number) {
  const server = createServer((_, response) => response.writeHead(status()).end());
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { server, port: (server.address() as AddressInfo).port };
}

/** The environment of a machine behind a proxy. No process listens at its address, so a check that asks it fails. */
async function proxyVariables(): Promise<NodeJS.ProcessEnv> {
  const proxy = `http://127.0.0.1:${await freePort()}`;
  return { http_proxy: proxy, HTTP_PROXY: proxy, no_proxy: undefined, NO_PROXY: undefined, NODE_USE_ENV_PROXY: "1" };
}

it.skipIf(!hasSystemd)("systemd accepts the unit of the documentation", () => {
  expect(verify(UNIT.replace("KillMode=mixed", "KillMode=mixd"))).toContain("Failed to parse kill mode");
  expect(verify(UNIT)).toBe("");
});

// If the main process exits during `ExecStartPost`, systemd restarts it only after that command has ended. See
// `service_sigchld_event` in systemd's src/core/service.c. A shell reads the line as systemd does, with `MAINPID` set.
describe.skipIf(!which("curl"))("the unit's ExecStartPost", () => {
  /** Runs the command for a node whose `/ready` responds with 503 first, and then with the given status. */
  async function startPost(laterStatus: number) {
    const statuses = [503];
    const { server: management, port } = await serve(() => statuses.shift() ?? laterStatus);
    const line = /^ExecStartPost=(.+)$/m.exec(UNIT)?.[1]?.replace(":7733/", `:${port}/`);
    const node = new Child(["sleep", "600"], { onEnd: onTestFinished });
    const env = { MAINPID: `${node.pid}`, ...(await proxyVariables()) };
    const command = new Child(["sh", "-c", `exec ${line}`], { env, isGroup: true, onEnd: onTestFinished });
    await once(management, "request");
    return { node, exit: () => command.waitFor("it exits", () => command.exit) };
  }

  it("succeeds when the node has become ready, whatever http_proxy is", async () => {
    const { exit } = await startPost(200);
    expect(await exit()).toMatchObject({ code: 0 });
  });

  it("fails at once if the node exits before it is ready", async () => {
    const { node, exit } = await startPost(503);
    await node.kill();
    expect(await exit()).toMatchObject({ code: 1 });
  });
});

it("the health checks of the page on containers ask the node, and no proxy", async () => {
  const checks = [...read("deploy/containers.md").matchAll(/\["CMD", "node", .*\]/g)].map(
    ([check]) => JSON.parse(check) as string[],
  );
  expect(checks).not.toEqual([]);
  const env = await proxyVariables();
  for (const [, , ...args] of checks) {
    const exitCodeAt = async (port: number) => {
      const command = [process.execPath, ...args.map((each) => each.replace(":8080/", `:${port}/`))];
      return (await new Child(command, { env, onEnd: onTestFinished }).exited).code;
    };
    expect(await exitCodeAt((await serve(() => 200)).port)).toBe(0);
    expect(await exitCodeAt((await serve(() => 503)).port)).toBe(1);
  }
});

// Only `always` and `unless-stopped` apply when Docker itself starts:
// https://docs.docker.com/engine/containers/start-containers-automatically/
it("Docker starts the containers of the Compose file again after a reboot", () => {
  const compose = parse(/^```yaml\n([\s\S]*?)^```/m.exec(read("deploy/containers.md"))?.[1] ?? "");
  expect(["always", "unless-stopped"]).toContain(compose.services.orders.restart);
});

it("the page on systemd and PM2 shows the settings of the files", () => {
  const [ini = "", js = ""] = [...read("deploy/machines.md").matchAll(/```(?:ini|js)\n([\s\S]*?)```/g)].map(
    ([, block = ""]) => block,
  );
  for (const line of ini.trim().split("\n")) expect(UNIT.split("\n")).toContain(line);
  expect(read("pm2/ecosystem.config.cjs").replaceAll(/^ *\/\/.*\n/gm, "")).toBe(js);
});

it("all supervisors give a node the time to stop that its program counts on", () => {
  const needed = /graceMs: ([\d_]+)/.exec(read("deploy/kubernetes.md"))?.[1]?.replace("_", "");
  const { apps } = createRequire(import.meta.url)("../../docs/pm2/ecosystem.config.cjs");
  const pods = ["deployment", "statefulset"].map((name) => parse(read(`kubernetes/${name}.yaml`)).spec.template.spec);
  const seconds = [
    Number(/^TimeoutStopSec=(\d+)$/m.exec(UNIT)?.[1]),
    apps[0].kill_timeout / 1_000,
    ...pods.map(({ terminationGracePeriodSeconds }) => terminationGracePeriodSeconds),
  ];
  for (const each of seconds) expect(each).toBe(Number(needed) / 1_000);
});
