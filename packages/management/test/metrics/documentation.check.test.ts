import { readFileSync } from "node:fs";
import { Registry } from "@prometheus-io/client";
import { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { clusterMetrics } from "../../src/metrics/index.js";
import { METRICS } from "../../src/metrics/registered-metrics.js";

const read = (path: string) => readFileSync(new URL(`../../../../${path}`, import.meta.url), "utf8");
const page = read("docs/reference/metrics.md");

describe("the page on metrics", () => {
  it("is generated from exactly the metrics that a node exposes", async () => {
    const system = await ClusterSystem.start("metrics", (settings) => {
      settings.node.port = 0;
    });
    const text = await clusterMetrics(system, { registry: new Registry() }).text();
    await system.shutdown();
    const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => `${name} ${type}`);
    expect(types.sort()).toEqual(METRICS.map(({ name, type }) => `${name} ${type}`).sort());
  });

  it("has a section for each alert, which the alert names", () => {
    const rules = read("packages/management/prometheus/rollcall.rules.yaml");
    const alerts = [...rules.matchAll(/alert: (\w+)/g)].map(([, name]) => name);
    const runbooks = [...rules.matchAll(/runbook_url: (\S+)/g)].map(([, url]) => url);
    expect([...page.matchAll(/^### (Rollcall\w+)$/gm)].map(([, name]) => name)).toEqual(alerts);
    expect(runbooks).toEqual(alerts.map((name) => `docs/reference/metrics.md#${name?.toLowerCase()}`));
  });

  it("has metrics for all that the dashboard and the alerts read", () => {
    const files = ["packages/management/grafana/rollcall.json", "packages/management/prometheus/rollcall.rules.yaml"];
    const used = files.flatMap((file) => read(file).match(/\brollcall_\w+/g) ?? []);
    const known = METRICS.flatMap(({ name }) => [name, `${name}_count`, `${name}_sum`, `${name}_bucket`]);
    expect(used.filter((name) => !known.includes(name))).toEqual([]);
  });
});
