import { type ClusterSettings, ClusterSystem, lease, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { consulBackend, consulDiscovery } from "@rollcall/consul";
import { merge } from "@rollcall/core";
import { etcdBackend, etcdDiscovery } from "@rollcall/etcd";
import { expect, it, onTestFinished } from "vitest";
import { consul } from "./consul/program.ts";
import { consulRegistry } from "./consul/registry.ts";
import { etcdRegistry } from "./etcd/registry.ts";
import { etcdNew } from "./etcd/versions.ts";

const etcd = (await etcdNew()).program;

it.skipIf(!consul || !etcd)(
  "the steps of the guide move a cluster from Consul to etcd with one singleton",
  async () => {
    const [from, to] = await Promise.all([
      consulRegistry(consul ?? expect.fail()).start({}),
      etcdRegistry("etcd", etcd ?? expect.fail()).start({}),
    ]);
    for (const server of [from, to]) onTestFinished(() => server[Symbol.asyncDispose]());
    const inConsul = { ...from.options("orders", { port: from.port }), service: "orders" };
    const inEtcd = { ...to.options("orders", { port: to.port }), service: "orders" };
    const instances = { now: 0, most: 0 };
    class Billing extends DistributedActor.with("bill") {
      bill(): void {}
      onActivate(): void {
        instances.most = Math.max(instances.most, ++instances.now);
      }
      override onStop(): void {
        instances.now--;
      }
    }
    const nodes: ClusterSystem[] = [];
    const add = async (step: Partial<ClusterSettings>) => {
      const system = await ClusterSystem.start("orders", (settings) => {
        Object.assign(settings, step, { logger: quietLogger });
        Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
      });
      onTestFinished(() => system.shutdown().then(() => step.discovery?.[Symbol.asyncDispose]?.()));
      system.singleton.host("billing", Billing);
      await system.cluster.waitFor({ atLeast: nodes.push(system) });
      for (const node of nodes) await node.singleton.proxy("billing", Billing).bill();
    };
    const roll = async (step: () => Partial<ClusterSettings>) => {
      for (const _ of [...nodes]) {
        await nodes.shift()?.shutdown();
        await add(step());
      }
    };
    const nextToken = async () => {
      await using held = await lease(nodes[0] as ClusterSystem, "invoices");
      return held.token;
    };

    while (nodes.length < 3) await add({ backend: consulBackend(inConsul) });
    await roll(() => ({
      backend: consulBackend(inConsul),
      discovery: merge(consulDiscovery(inConsul), etcdDiscovery(inEtcd)),
    }));
    await roll(() => ({ backend: consulBackend(inConsul), discovery: etcdDiscovery(inEtcd) }));
    const lastToken = await nextToken();
    await Promise.all(nodes.splice(0).map((node) => node.shutdown()));
    await from[Symbol.asyncDispose]();
    while (nodes.length < 3) await add({ backend: etcdBackend(inEtcd) });
    expect(instances).toEqual({ now: 1, most: 1 });
    expect(await nextToken()).toBeGreaterThan(lastToken);
  },
);
