import { readFile } from "node:fs/promises";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findPrometheus, PrometheusServer } from "../../harness/servers/http/prometheus.ts";
import { MeteredCluster } from "./metered-cluster.ts";
import { hastyRules, RULES } from "./rules.ts";

const prometheus = await findServer("prometheus", findPrometheus);

/** Each round restarts all three nodes. */
const ROUNDS = 10;

/** The rules as they are shipped, and a hasty copy: it also reports states that last for seconds only. */
async function bothRules(): Promise<string> {
  const hasty = (await hastyRules()).replace(/^[\s\S]*?- name: rollcall/, "  - name: hasty");
  return (await readFile(RULES, "utf8")) + hasty.replaceAll("alert: ", "alert: Hasty");
}

// Runs alone: on a busy machine the clerks fall behind their 60 calls a second, and the alerts are right.
describe.skipIf(prometheus === undefined)("a Prometheus server that scrapes a cluster under load", () => {
  it("has no alert, not even a pending one, through ten rolling restarts and errors of the domain", {
    timeout: ROUNDS * 45_000,
  }, async () => {
    if (prometheus === undefined) return;
    const cluster = new MeteredCluster();
    onTestFinished(() => cluster[Symbol.asyncDispose]());
    await cluster.start(3, { isBroken: false });
    const targets = cluster.nodes.map(({ target }) => target);
    const server = await PrometheusServer.start(prometheus, {
      targets,
      token: cluster.token,
      rules: await bothRules(),
    });
    onTestFinished(() => server[Symbol.asyncDispose]());
    /** Resolves when all nodes have been scraped after this call, with errors of the domain. */
    const scraped = async () => {
      const fresh = `count(timestamp(rollcall_call_expected_errors_total{method="bid"}) > ${Date.now() / 1_000})`;
      await expect.poll(async () => (await server.query(fresh))[0]?.value[1], { timeout: 30_000 }).toBe("3");
    };

    await scraped();
    // Calls on their way to a plain actor fail when its node leaves. The rules judge their share of all recent calls.
    const warm = 'sum(increase(rollcall_call_outcomes_total{method="place"}[5m])) > 2000';
    await expect.poll(() => server.query(warm), { timeout: 90_000 }).toHaveLength(1);
    for (let restart = 0; restart < 3 * ROUNDS; restart++) {
      await cluster.restart(restart % 3);
      await scraped();
    }
    await scraped();

    expect(await server.query("sum(increase(rollcall_call_expected_errors_total[1h])) > 100")).toHaveLength(1);
    expect((await server.query("count_over_time(ALERTS[1h])")).map(({ metric }) => metric)).toEqual([]);
    expect(await server.query('max_over_time(rollcall_dropped_total{kind="frames"}[1h]) > 0')).toEqual([]);
  });
});
