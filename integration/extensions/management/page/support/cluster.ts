import type { Cleanup } from "../../../../harness/cleanup.ts";
import { addressOf, Site } from "../../../../system/failure/support/site.ts";
import { type RunningNode, startNode } from "./node.ts";

const SECRET = "the secret of the nodes of this test";

/** Nodes on machines of their own, with numbers from 1, and a machine without a node. */
export class PageCluster {
  readonly site: Site;
  readonly size: number;
  readonly #nodes: RunningNode[] = [];
  readonly #onEnd: Cleanup;

  private constructor(site: Site, size: number, onEnd: Cleanup) {
    this.site = site;
    this.size = size;
    this.#onEnd = onEnd;
  }

  static async start(size: number, onEnd: Cleanup): Promise<PageCluster> {
    const site = await Site.create(size + 1, onEnd);
    const cluster = new PageCluster(site, size, onEnd);
    await Promise.all(Array.from({ length: size }, (_, index) => cluster.startNode(index + 1)));
    return cluster;
  }

  /** Starts a node on a machine, also after the last one there has been killed. */
  async startNode(number: number, secret = SECRET): Promise<RunningNode> {
    const contacts = Array.from({ length: this.size }, (_, index) => nodeAt(index + 1));
    const setup = { host: addressOf(number), contacts, secret };
    const node = await startNode(setup, this.site.prefixOf(number), this.#onEnd);
    this.#nodes[number] = node;
    return node;
  }

  async kill(number: number): Promise<void> {
    await this.#nodes[number]?.child.kill();
  }

  /** The address of a node's page on its machine. */
  pageOf(number: number): string {
    return `${this.#nodes[number]?.url}/`;
  }
}

/** `host:port` of the node on a machine. */
export function nodeAt(number: number): string {
  return `${addressOf(number)}:7337`;
}
