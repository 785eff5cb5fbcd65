import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import type { Registry } from "../harness/registries/registry.ts";
import { BackendNode, msToReplace, PATIENCE_MS, untilOneCluster } from "../system/record/support/backend-node.ts";
import { consul } from "./consul/program.ts";
import { consulRegistry } from "./consul/registry.ts";
import { etcdRegistry } from "./etcd/registry.ts";
import { etcdNew } from "./etcd/versions.ts";
import { kubernetesRegistry } from "./kubernetes/registry.ts";
import { findKubernetes } from "./kubernetes/support/real-server.ts";
import { mongodb } from "./mongodb/programs.ts";
import { mongodbRegistry } from "./mongodb/registry.ts";
import { mariadb } from "./mysql/programs.ts";
import { mysqlRegistry } from "./mysql/registry.ts";
import { postgres } from "./postgres/programs.ts";
import { postgresRegistry } from "./postgres/registry.ts";

const kubernetes = await findServer("kubernetes", findKubernetes);
const etcd = (await etcdNew()).program;

/** Starts the server. Its options lose their short times, so that crashed nodes stay listed as long as in production. */
const optionsOn = (registry: Registry) => async () => {
  const server = await registry.start({});
  onTestFinished(() => server[Symbol.asyncDispose]());
  const options = Object.entries(server.options("orders", { port: server.port }));
  return Object.fromEntries(options.filter(([name]) => !name.endsWith("Ms")));
};

/** Kills all nodes, and starts as many. Checks that these succeed the old ones instead of waiting for their lease. */
async function crashAndRestart(nodes: readonly BackendNode[], ports: "same" | "other"): Promise<BackendNode[]> {
  const { owner, ttlMs } = await (nodes[0] as BackendNode).ask("stored");
  await Promise.all(nodes.map((node) => node.kill()));
  const killedAt = performance.now();
  const successors = await Promise.all(
    nodes.map(async ({ setup }) => BackendNode.start(ports === "same" ? setup : { ...setup, port: await freePort() })),
  );
  const what = `${nodes.length} restarted on ${ports} ports. ${successors.join("\n")}`;
  // A process that waits for the expiry also leaves the free lease to others, which together takes longer than this.
  expect(performance.now() - killedAt, what).toBeLessThan(ttlMs);
  await untilOneCluster(successors);
  for (const node of successors) expect(await node.ask("arbiter"), what).toBe("record");
  // Of several successors, one may release the lease to another, which takes it under its own name.
  if (nodes.length === 1) expect((await successors[0]?.ask("stored"))?.owner, what).toBe(owner);
  return successors;
}

describe.for([
  ["sqlite", async () => ({ path: join(temporaryFolder("backend", onTestFinished), "orders.db") })],
  ["postgres", postgres && optionsOn(postgresRegistry(postgres))],
  ["mysql", mariadb && optionsOn(mysqlRegistry(mariadb))],
  ["mongodb", mongodb && optionsOn(mongodbRegistry(mongodb))],
  ["etcd", etcd && optionsOn(etcdRegistry("etcd", etcd))],
  ["consul", consul && optionsOn(consulRegistry(consul))],
  ["kubernetes", kubernetes && optionsOn(kubernetesRegistry(kubernetes))],
] as const)("processes with %sBackend", { timeout: 240_000 }, ([name, start]) => {
  it.skipIf(!start)("do not wait for the lease after all were killed, and remove a killed member", async () => {
    const backend = { module: `@rollcall/${name}`, factory: `${name}Backend`, options: { ...(await start?.()) } };
    const startNode = async () => BackendNode.start({ backend, port: await freePort() });
    let nodes = [await startNode()];
    expect(await nodes[0]?.ask("arbiter")).toBe("record");
    nodes = await crashAndRestart(nodes, "same");
    nodes = await crashAndRestart(nodes, "other");

    nodes.push(...(await Promise.all([startNode(), startNode()])));
    await untilOneCluster(nodes);
    nodes = await crashAndRestart(nodes, "same");
    nodes = await crashAndRestart(nodes, "other");

    const victim = nodes.find((node) => node.events("started").length > node.events("stopped").length) as BackendNode;
    const others = nodes.filter((node) => node !== victim);
    expect(await msToReplace(victim, others)).toBeLessThan(PATIENCE_MS / 2);
    expect((await others[0]?.ask("stored"))?.tombstones).toContain(victim.id);
  });
});
