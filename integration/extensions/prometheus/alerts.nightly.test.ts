import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findPrometheus, PrometheusServer } from "../../harness/servers/http/prometheus.ts";
import { run } from "../../harness/servers/run.ts";
import { dashboardExpressions } from "./dashboard.ts";
import { MeteredCluster } from "./metered-cluster.ts";
import { hastyRules, RULES } from "./rules.ts";

const prometheus = await findServer("prometheus", findPrometheus);

const CASES = fileURLToPath(new URL("rules.test.yaml", import.meta.url));

describe.skipIf(prometheus === undefined)("the alert rules", () => {
  const { programs, env } = prometheus ?? { programs: { promtool: "" }, env: {} };
  const promtool = (...args: string[]) => run([programs.promtool, ...args], { env: { ...process.env, ...env } });

  it("are valid", async () => {
    expect(await promtool("check", "rules", RULES)).toContain("SUCCESS");
  });

  it("fire when something is wrong, and not before", async () => {
    expect(await promtool("test", "rules", CASES)).toContain("SUCCESS");
  });
});

describe.skipIf(prometheus === undefined)("a Prometheus server that scrapes a cluster", () => {
  it("has data for the whole dashboard, and alerts for a failing method, job and worker, and a killed node", async () => {
    if (prometheus === undefined) return;
    const cluster = new MeteredCluster();
    onTestFinished(() => cluster[Symbol.asyncDispose]());
    await cluster.start(3, { isBroken: true });
    const targets = cluster.nodes.map(({ target }) => target);
    const server = await PrometheusServer.start(prometheus, {
      targets,
      token: cluster.token,
      rules: await hastyRules(),
    });
    onTestFinished(() => server[Symbol.asyncDispose]());
    const [first, second, third] = cluster.nodes;

    for (const { title, expression } of await dashboardExpressions({ system: "shop", address: ".*" })) {
      await expect.poll(() => server.query(expression), { message: `${title}: ${expression}` }).not.toHaveLength(0);
    }
    const firing = async (name: string) =>
      (await server.alerts()).filter(({ labels, state }) => labels.alertname === name && state === "firing");
    const summaries = async (name: string) => (await firing(name)).map(({ annotations }) => annotations.summary);
    await expect.poll(() => summaries("RollcallCallsFailing")).toEqual(["100% of the calls to Clerk.refuse fail."]);
    await expect
      .poll(() => summaries("RollcallJobFailing"))
      .toEqual([expect.stringContaining("The job report of shop")]);
    await expect.poll(() => summaries("RollcallWorkersMissing")).toContainEqual(expect.stringContaining("type feed"));
    expect(await firing("RollcallMemberUnreachable")).toEqual([]);

    await third?.process.kill();
    const unreachable = async () =>
      (await firing("RollcallMemberUnreachable")).map(({ labels }) => labels.address).sort();
    await expect.poll(unreachable).toEqual([first?.address, second?.address].sort());
    const [alert] = await firing("RollcallMemberUnreachable");
    expect(alert?.annotations.summary).toMatch(/^127\.0\.0\.1:\d+ cannot reach 1 of the members of shop\.$/);
  });
});
