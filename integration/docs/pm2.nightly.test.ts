import { readFileSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { balancer, type Target } from "@rollcall/core/traffic";
import { redisDiscovery } from "@rollcall/redis";
import { assert, expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { redis } from "../adapters/redis/versions.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import { Child } from "../harness/processes/child.ts";
import { RedisServer } from "../harness/servers/redis.ts";
import { until } from "../harness/until.ts";
import { exampleModule } from "./support/example-module.ts";

const PAGE = "discovery/without-a-cluster";
const PM2 = createRequire(import.meta.url).resolve("pm2/bin/pm2");
const CALLERS = 4;

/** The guide's worker on Redis and on loopback. It responds with its pid after 50 ms, so that calls are in flight. */
function workerOfGuide(url: string, port: number): string {
  const example = exampleModule(PAGE, "// worker.ts");
  const code = readFileSync(example, "utf8")
    .replaceAll("consul", "redis")
    .replace('"orders" }', `"orders", url: "${url}" }`)
    .replace('response.end("shipped")', "setTimeout(() => response.end(String(process.pid)), 50)")
    .replace("listen(8080)", `listen(${port}, "127.0.0.1")`);
  const file = example.replace(/\.ts$/, `-${port}.mjs`);
  writeFileSync(file, code);
  return file;
}

/** Starts a daemon of PM2 with a home of its own. */
function ownPm2() {
  const home = temporaryFolder("pm2", onTestFinished);
  // With this file and these variables, PM2 does not ask its makers for the latest version.
  writeFileSync(join(home, "touch"), "0");
  const env = {
    PM2_HOME: home,
    PM2_DISABLE_VERSION_CHECK: "true",
    PM2_DISCRETE_MODE: "true",
    PM2_NO_INTERACTION: "true",
  };
  const run = async (...words: string[]) => {
    const command = new Child([process.execPath, PM2, ...words], { env });
    expect(await command.exited, String(command)).toMatchObject({ code: 0 });
  };
  onTestFinished(() => run("kill"), 60_000);
  return { run, log: () => readFileSync(join(home, "pm2.log"), "utf8") };
}

it.skipIf(!redis.program).each([
  { workers: 2, keepAlive: false },
  { workers: 2, keepAlive: true },
  { workers: 1, keepAlive: false },
])(
  "in pm2 reload, the guide's workers end by themselves and fail no call, with $workers of them and keepAlive $keepAlive",
  { timeout: 120_000 },
  async ({ workers, keepAlive }) => {
    assert(redis.program);
    const server = await RedisServer.start(redis.program);
    onTestFinished(() => server[Symbol.asyncDispose]());
    const pm2 = ownPm2();
    const page = readFileSync(join(REPOSITORY, `docs/${PAGE}.md`), "utf8");
    const [, flags] = /^pm2 start worker\.js (.*)$/m.exec(page) ?? [];
    assert(flags);
    const program = workerOfGuide(server.url, await freePort());
    await pm2.run("start", program, ...flags.replace(/-i \d+/, `-i ${workers}`).split(" "));

    await using discovery = redisDiscovery({ service: "orders", url: server.url });
    using orders = balancer(discovery);
    const agent = new Agent({ keepAlive });
    onTestFinished(() => agent.destroy());
    const post = ({ address }: Target) =>
      new Promise<string>((resolve, reject) => {
        request(`http://${address}/`, { agent, method: "POST" }, (response) => resolve(text(response)))
          .on("error", reject)
          .end();
      });
    const pids: string[] = [];
    const failures: string[] = [];
    let isCalling = true;
    const callers = Array.from({ length: CALLERS }, async () => {
      while (isCalling && failures.length === 0) {
        await orders.call(post).then(
          (pid) => pids.push(pid),
          (error) => failures.push(String(error)),
        );
      }
    });
    const untilMoreCalls = async () => {
      const wanted = pids.length + 5 * CALLERS;
      await until(() => pids.length > wanted || failures.length > 0, "the calls go on");
    };

    await untilMoreCalls();
    const old = new Set(pids);
    await pm2.run("reload", "orders");
    await untilMoreCalls();
    isCalling = false;
    await Promise.all(callers);

    expect(failures).toEqual([]);
    expect(old).not.toContain(pids.at(-1));
    expect(pm2.log().match(/exited with code \[0\]/g), pm2.log()).toHaveLength(workers);
    expect(pm2.log()).not.toContain("SIGKILL");
  },
);
