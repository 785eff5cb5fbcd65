import { once } from "node:events";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { managementHandler, managementServer } from "@rollcall/management";
import { expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { findPrometheus, PrometheusServer } from "../../harness/servers/http/prometheus.ts";

const prometheus = await findServer("prometheus", findPrometheus);
const token = "token-of-the-test";

/** Starts nodes of one cluster. Each gives the `host:port` of its management. */
function nodes() {
  const discovery = inMemoryDiscovery();
  return async (kind: "server" | "handler" | "none") => {
    const system = await ClusterSystem.start("shop", (settings) => {
      Object.assign(settings, { discovery }).node.port = 0;
    });
    onTestFinished(() => system.shutdown());
    if (kind === "none") return { system, target: "" };
    if (kind === "server") {
      const { url } = await managementServer(system, { port: 0, readToken: token });
      return { system, target: new URL(url).host };
    }
    const server = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void server.close().closeAllConnections());
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    server.on("request", managementHandler(system, { path: "/管理", advertisedPort: port, readToken: token }));
    return { system, target: `127.0.0.1:${port}` };
  };
}

it("a node lists its members only while it is up, and all of them for a given port", async () => {
  const start = nodes();
  const { system, target } = await start("server");
  const get = (query: string) =>
    fetch(`http://${target}/targets${query}`, { headers: { authorization: `Bearer ${token}` } });
  expect((await get("")).status).toBe(503);
  await start("none");
  await system.cluster.joined();
  expect(await (await get("")).json()).toMatchObject([{ targets: [target], labels: { __metrics_path__: "/metrics" } }]);
  expect(await (await get("?port=9100")).json()).toMatchObject([1, 2].map(() => ({ targets: ["127.0.0.1:9100"] })));
  expect((await get("?port=http")).status).toBe(400);
});

it.skipIf(!prometheus)("Prometheus scrapes a cluster that grows and shrinks", { timeout: 300_000 }, async () => {
  const folder = temporaryFolder("targets", onTestFinished);
  const start = nodes();
  const [first, second] = [await start("server"), await start("server")];

  // The other job follows a list that stands for a registry.
  const [list, file] = [join(folder, "nodes"), join(folder, "orders.json")];
  const register = (...listed: { target: string }[]) => {
    const metadata = { "région/名前": "東京" };
    const instances = listed.map(({ target }) => ({ targets: [target], labels: metadata }));
    writeFileSync(`${list}.new`, JSON.stringify(instances));
    renameSync(`${list}.new`, list);
  };
  register(first, second);
  const args = ["discover", "--watch", "--file-sd", file, `static:?file=${list}`];
  await startProgram(join(REPOSITORY, "packages/cli/dist/bin.js"), { args }).nextLine();

  const page = readFileSync(join(REPOSITORY, "docs/production/monitoring.md"), "utf8");
  const [, written = ""] = /```yaml\n([^`]*http_sd_configs[^`]*)```/.exec(page) ?? [];
  const [job] = parse(
    written
      .replace("10.0.0.7:7733", first.target)
      .replace("10.0.0.8:7733", second.target)
      .replaceAll("/etc/prometheus/rollcall-read-token", "token")
      .replaceAll("15s", "1s"),
  ).scrape_configs;
  const jobs = [job, { job_name: "file", authorization: job.authorization, file_sd_configs: [{ files: [file] }] }];
  await using server = await PrometheusServer.start(prometheus!, { targets: { jobs }, token, rules: "" });
  const scraped = async (name: string) =>
    (await server.query(`up{job="${name}"}`)).map(({ metric, value }) => `${metric.instance} ${value[1]}`).sort();
  const expectScraped = (name: string, ...members: { target: string }[]) =>
    expect.poll(() => scraped(name)).toEqual(members.map(({ target }) => `${target} 1`).sort());
  await expectScraped("orders", first, second);
  await expectScraped("file", first, second);

  const [third, fourth] = [await start("handler"), await start("server"), await start("none")];
  register(first, second, fourth);
  await expectScraped("orders", first, second, third, fourth);
  await expectScraped("file", first, second, fourth);

  register(first, second);
  await Promise.all([third.system.shutdown(), fourth.system.shutdown()]);
  await expectScraped("orders", first, second);
  await expectScraped("file", first, second);
});
