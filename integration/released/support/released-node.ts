import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { inspect, isDeepStrictEqual } from "node:util";
import type { Cleanup } from "../../harness/cleanup.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { NodeProcess } from "../../harness/processes/node-process.ts";
import { until } from "../../harness/until.ts";
import type { Answers } from "../programs/node.ts";
import type { NodeSetup } from "./protocol.ts";
import type { Packages } from "./released-packages.ts";

const PROGRAM = fileURLToPath(new URL("../programs/node.ts", import.meta.url));

/** A node in a separate process, with the packages of a release or of today. */
export class ReleasedNode extends NodeProcess<never, Answers> {
  address = "";

  /** Repeats a request until the response is as expected. Errors are retried while the process runs. */
  async answers<Name extends keyof Answers>(
    wanted: Awaited<ReturnType<Answers[Name]>>,
    name: Name,
    ...args: Parameters<Answers[Name]>
  ): Promise<void> {
    let answer: unknown;
    const what = () => `${this.address} answers ${name} with ${inspect(answer)}, not ${inspect(wanted)}`;
    await until(async () => {
      answer = await this.ask(name, ...args).catch(String);
      if (this.exit) throw new Error(what());
      return isDeepStrictEqual(answer, wanted);
    }, what);
  }

  /** Asks the node to leave, and ends the process. @returns the errors that the node has logged */
  async leave(): Promise<readonly string[]> {
    const errors = await this.ask("leave");
    await this.kill();
    return errors;
  }
}

/** Starts a node, by default on a free port. Resolves when it listens. */
export async function startNode({ folder }: Packages, own: Partial<NodeSetup>, onEnd: Cleanup): Promise<ReleasedNode> {
  const setup: NodeSetup = { port: await freePort(), ...own };
  const node = new ReleasedNode(PROGRAM, { packages: folder, setup, serves: true, onEnd });
  node.address = await node.ask("address");
  return node;
}

/** The path of a file for `NodeSetup.lease`. */
export function leaseFile(onEnd: Cleanup): string {
  return join(temporaryFolder("leases", onEnd), "leases");
}

/**
 * Starts one node for each of these packages, and waits until they form one cluster. Each joins the previous one. The
 * first has the lowest address and is the leader.
 */
export async function startCluster(
  packages: readonly Packages[],
  setup: Partial<NodeSetup> | ((packages: Packages) => Partial<NodeSetup>),
  onEnd: Cleanup,
): Promise<[ReleasedNode, ...ReleasedNode[]]> {
  const ports = await Promise.all(packages.map(() => freePort()));
  ports.sort((a, b) => a - b);
  const starting = packages.map((each, index) => {
    const contacts = index === 0 ? [] : [`127.0.0.1:${ports[index - 1]}`];
    const own = typeof setup === "function" ? setup(each) : setup;
    // Otherwise two clusters can form on a busy machine, and one of them ends when they meet.
    const formationOf = packages.length;
    return startNode(each, { port: ports[index] as number, contacts, formationOf, ...own }, onEnd);
  });
  const nodes = (await Promise.all(starting)) as [ReleasedNode, ...ReleasedNode[]];
  await eachSeesAll(nodes);
  return nodes;
}

/** Resolves when each of these nodes sees exactly all of them up, and the lowest address as the leader. */
export async function eachSeesAll(nodes: readonly ReleasedNode[]): Promise<void> {
  const addresses = nodes.map(({ address }) => address).sort();
  const view = { members: addresses.map((address) => `${address} up`), leader: addresses[0] };
  await Promise.all(nodes.map((node) => node.answers(view, "view")));
}
