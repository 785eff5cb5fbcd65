import type { NodeReport, NodesReport } from "@rollcall/management";
import { describe, expect, it } from "vitest";
import { clusterReportOf, withReports } from "../../src/findings/seen-by.js";
import { ManagedCluster } from "../support/world.js";

const byAddress = ({ nodes }: NodesReport, address: string): NodeReport =>
  nodes.find(({ node }) => node.includes(`@${address}#`)) ?? expect.fail(`There is no report of ${address}.`);

describe("GET /nodes", () => {
  it("has the report of each member, this node first", async () => {
    await using world = new ManagedCluster();
    const [a, b, c] = await world.form(3);
    world.manage([a, b, c]);
    const { nodes, leftOut }: NodesReport = (await world.ask(b, "/nodes")).report;
    expect(nodes.map(({ node }) => node)).toEqual([b, a, c].map(({ cluster }) => String(cluster.self)));
    expect(leftOut).toBe(0);
    for (const { at, calls, error, explanation, memory, node, uptimeMs, versions } of nodes) {
      expect(explanation).toMatchObject({ self: node, status: "up" });
      expect([at, uptimeMs, memory?.rssBytes].map((value) => typeof value)).toEqual(Array(3).fill("number"));
      expect(versions).toEqual({ node: process.versions.node, rollcall: expect.stringMatching(/^\d+\.\d+\.\d+/) });
      expect(calls?.methods).toBeInstanceOf(Array);
      expect(error).toBeUndefined();
    }
  });

  it("has the keys on request, and its first report has the members that /members lists", async () => {
    await using world = new ManagedCluster();
    const [a, b, c] = await world.form(3);
    world.manage([a, b, c]);
    expect((await world.ask(b, "/nodes")).report.keys).toBeUndefined();
    const { report } = await world.ask(b, "/nodes?keys=true");
    expect(report.keys).toEqual((await world.ask(b, "/keys")).report);
    expect(clusterReportOf(report).cluster).toEqual((await world.ask(b, "/members")).report);
  });

  it("replaces the members that another node has listed, as behind a load balancer", async () => {
    await using world = new ManagedCluster();
    const [a, b, c] = await world.form(3);
    world.manage([a, b, c]);
    const { cluster } = withReports((await world.ask(a, "/members")).report, (await world.ask(b, "/nodes")).report);
    expect(cluster.self).toBe(String(b.cluster.self));
  });

  it("has the delay of the event loop since the last report", async () => {
    await using world = new ManagedCluster();
    const [a] = await world.form(3);
    world.manage([a]);
    const delay = async () => ((await world.ask(a, "/nodes")).report as NodesReport).nodes[0]?.eventLoopDelayMs;
    expect(await delay()).toBeUndefined();
    await expect.poll(delay).toBeGreaterThanOrEqual(0);
  });

  it("names members without a management, and says what to do", async () => {
    await using world = new ManagedCluster();
    const [a, b] = await world.form(3);
    world.manage([a]);
    const { report } = await world.ask(a, "/nodes");
    expect(byAddress(report, b.cluster.self.address)).toEqual({
      node: String(b.cluster.self),
      error: { code: "NO_MANAGEMENT", message: expect.stringContaining("managementHandler") },
    });
  });

  it("waits at most 2 s for slow and partitioned members, and names them", async () => {
    await using world = new ManagedCluster();
    const [a, b, c] = await world.form(3);
    world.manage([a, b, c]);
    await world.ask(a, "/nodes");
    world.pause(b, 10_000);
    world.network.cut([a.cluster.self.host], [c.cluster.self.host]);
    for (const moment of ["at once", "when they are unreachable"]) {
      const begun = world.clock.now();
      const { report } = await world.ask(a, "/nodes");
      expect(world.clock.now() - begun, moment).toBeLessThanOrEqual(2_000);
      expect(byAddress(report, a.cluster.self.address).error, moment).toBeUndefined();
      for (const { cluster } of [b, c])
        expect(byAddress(report, cluster.self.address).error, moment).toMatchObject({ code: "NO_ANSWER" });
    }
    world.network.heal();
  });

  it("asks the members once for all clients that ask at the same time", async () => {
    await using world = new ManagedCluster();
    const [a, b, c] = await world.form(3);
    world.manage([a, b, c]);
    const answers = await Promise.all([world.ask(a, "/nodes"), world.ask(a, "/nodes")]);
    const [first, second] = answers.map(({ report }) => byAddress(report, b.cluster.self.address).at);
    expect(first).toBe(second);
  });
});
