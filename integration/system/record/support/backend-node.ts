import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import { NodeProcess } from "../../../harness/processes/node-process.ts";
import type { AdapterSetup } from "../../../harness/processes/parent.ts";
import { ADMIN, type Postgres, PostgresServer } from "../../../harness/servers/postgres.ts";
import { until } from "../../../harness/until.ts";
import { Instances } from "../../leases/support/instances.ts";
import type { NodeEvent, NodeHandlers, NodeSetup } from "../programs/node.ts";

const PROGRAM = fileURLToPath(new URL("../programs/node.ts", import.meta.url));

/** How long a silent member stays in a cluster with a backend, in milliseconds. */
export const PATIENCE_MS = 8_800;

/** A process with a backend, which ends with the current test. */
export class BackendNode extends NodeProcess<NodeEvent, NodeHandlers> {
  readonly setup: NodeSetup;
  id = "";

  private constructor(setup: NodeSetup) {
    super(PROGRAM, { setup, serves: true, onEnd: onTestFinished });
    this.setup = setup;
  }

  /** Resolves when the node is up. */
  static async start(setup: NodeSetup): Promise<BackendNode> {
    const node = new BackendNode(setup);
    node.id = (await node.firstEvent("up")).id;
    return node;
  }
}

/** Starts a server that ends with the current test. */
export async function startPostgresBackend(postgres: Postgres): Promise<AdapterSetup> {
  const server = await PostgresServer.start(postgres);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return { module: "@rollcall/postgres", factory: "postgresBackend", options: { url: server.url(ADMIN) } };
}

/** Waits until each of these nodes sees exactly all of them up, and has called the singleton. */
export async function untilOneCluster(nodes: readonly BackendNode[]): Promise<void> {
  const wanted = `${nodes.map(({ id }) => `${id} up`).sort()}`;
  for (const node of nodes) {
    const seesAll = async () => `${(await node.ask("members")).sort()}` === wanted;
    await until(seesAll, () => `${node.id} sees ${wanted}. ${node}`);
  }
  await Promise.all(nodes.map((node) => node.ask("touch")));
}

/** Kills a node. @returns the milliseconds until the others work without it */
export async function msToReplace(victim: BackendNode, others: readonly BackendNode[]): Promise<number> {
  await victim.kill();
  const killedAt = performance.now();
  await untilOneCluster(others);
  return performance.now() - killedAt;
}

/** The instances of the singleton on nodes that were not killed while they ran it. */
export function instancesOn(nodes: readonly BackendNode[]): Instances {
  const instances = new Instances();
  for (const node of nodes) {
    for (const { at } of node.events("started")) instances.started("singleton", node.id, at);
    for (const { at } of node.events("stopped")) instances.stopped("singleton", node.id, at);
  }
  return instances;
}
