import { once } from "node:events";
import { Registry } from "@prometheus-io/client";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { type WorkerSpec, workers } from "@rollcall/entities";
import { clusterMetrics, managementHandler, type NodesReport } from "@rollcall/management";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { membersReport } from "../../src/nodes/members-report.js";
import { parseMetrics } from "../metrics/support/parse-metrics.js";
import { ask, TOKEN } from "../support/ask.js";

class Consumer extends DistributedActor {
  readonly #key: string;
  readonly #broken: ReadonlySet<string>;

  constructor(key: string, broken: ReadonlySet<string>) {
    super();
    this.#key = key;
    this.#broken = broken;
  }

  async run(signal: AbortSignal): Promise<void> {
    if (this.#broken.has(this.#key)) throw new Error("the broker refuses", { cause: new Error("no such topic") });
    await once(signal, "abort");
  }
}

/** Two hosts, and a node that only knows the type. */
async function deploy(
  world: SimulatedCluster,
  spec: Omit<WorkerSpec<typeof Consumer>, "actor">,
  broken = new Set<string>(),
) {
  const [observer, ...hosts] = [await world.start(), await world.start(), await world.start()] as const;
  const handlers = [observer, ...hosts].map((system) =>
    managementHandler(system, { requireToken: false, token: TOKEN, metrics: { registry: new Registry() } }),
  );
  await world.clock.settle(Promise.all(hosts.map(({ cluster }) => cluster.waitFor({ atLeast: 3 }))), 60_000);
  for (const system of hosts) workers(system).host("consumer", { actor: Consumer, ...spec }, broken);
  const findings = async (silent?: ClusterSystem) => {
    const { report } = await world.clock.settle(ask(handlers[0] as (typeof handlers)[0], "/nodes"), 60_000);
    const { leftOut, nodes } = report as NodesReport;
    const reports = nodes.filter(({ node }) => node !== silent?.cluster.self.toString());
    return findAll({ cluster: membersReport(observer), reports, leftOut }).filter(({ what }) => /worker/.test(what));
  };
  const consumers = workers(observer).proxy("consumer", Consumer);
  await world.clock.advance(5_000);
  return { consumers, findings, hosts, observer };
}

async function total(systems: readonly ClusterSystem[], name: string): Promise<number> {
  const texts = await Promise.all(systems.map((system) => clusterMetrics(system, { registry: new Registry() }).text()));
  return texts.flatMap((text) => parseMetrics(text).get(name) ?? []).reduce((sum, { value }) => sum + value, 0);
}

describe("workers that should run and do not", () => {
  it("are a finding with the key and its error, and a metric, until they run", async () => {
    await using world = new SimulatedCluster({ backend: true });
    const broken = new Set(["3"]);
    const { findings, hosts } = await deploy(world, { count: 8 }, broken);
    expect(await findings()).toMatchObject([
      {
        severity: "warning",
        what: "1 of 8 workers of the type consumer does not run.",
        more: expect.stringMatching(
          /^consumer "3" on \S+ has failed \d times in a row: the broker refuses; caused by: no such topic\.$/,
        ),
        command: "rollcall entity consumer 3",
      },
    ]);
    expect(await total(hosts, "rollcall_workers_running")).toBe(7);
    expect(await total(hosts, "rollcall_workers_missing")).toBe(1);
    expect(await total(hosts, "rollcall_worker_failures_total")).toBeGreaterThanOrEqual(3);
    broken.clear();
    await world.clock.advance(10_000);
    expect(await findings()).toEqual([]);
    expect(await total(hosts, "rollcall_workers_missing")).toBe(0);
  });

  it("do not include those of a host that has not reported", async () => {
    await using world = new SimulatedCluster({ backend: true });
    const { findings, hosts } = await deploy(world, { count: 4 }, new Set(["0", "1", "2", "3"]));
    expect(await findings(hosts[1])).toMatchObject([{ what: "2 of 2 workers of the type consumer do not run." }]);
  });

  it("are a notice while they wait for the rate limit", async () => {
    await using world = new SimulatedCluster({ backend: true });
    const { findings } = await deploy(world, { count: 100, startsPerSecond: 1 });
    await world.clock.advance(10_000);
    expect(await findings()).toMatchObject([{ severity: "notice", todo: "Wait, or raise startsPerSecond." }]);
  });

  it("are a finding and a metric when their last host has left", async () => {
    await using world = new SimulatedCluster({ backend: true });
    const { consumers, findings, hosts, observer } = await deploy(world, { store: true });
    await world.clock.settle(consumers.add("ada"));
    await world.clock.advance(1_000);
    for (const host of hosts) await world.clock.settle(host.shutdown(), 60_000);
    await world.clock.advance(5_000);
    expect(await findings()).toMatchObject([{ todo: "No node hosts the type. Start one that does." }]);
    expect(await total([observer], "rollcall_workers_missing")).toBe(1);
  });
});
