import type { Cleanup } from "../../../../harness/cleanup.ts";
import { addressOf, Site } from "../../../../harness/network/site.ts";
import { NodeProcess } from "../../../../harness/processes/node-process.ts";
import type { WorkOptions, WorkSetup } from "./work-node.ts";

const PROGRAM = `${import.meta.dirname}/../programs/work-node.ts`;

export interface WorkNode {
  readonly child: NodeProcess;
  /** The address of the node's page on its machine. */
  readonly url: string;
}

/** Starts nodes on machines of their own. The machines share one file system, so a partition leaves SQLite reachable. */
export async function startWorkCluster(
  size: number,
  options: WorkOptions,
  onEnd: Cleanup,
): Promise<{ readonly site: Site; readonly nodes: readonly WorkNode[] }> {
  const site = await Site.create(size, onEnd);
  const nodes: WorkNode[] = [];
  // One after the other, so that node 1 is the oldest.
  for (let number = 1; number <= size; number++) {
    const setup: WorkSetup = { ...options, host: addressOf(number) };
    const child = new NodeProcess(PROGRAM, { ...site.machine(number).processOptions, setup });
    nodes.push({ child, url: `${await child.line((line) => line.startsWith("http"))}/` });
  }
  return { site, nodes };
}
