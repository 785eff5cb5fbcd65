import type { Cleanup } from "../../../../harness/cleanup.ts";
import { addressOf, contactsOf, Site } from "../../../../harness/network/site.ts";
import type { Child } from "../../../../harness/processes/child.ts";
import { NodeProcess } from "../../../../harness/processes/node-process.ts";
import type { NodeSetup } from "./node.ts";

const PROGRAM = `${import.meta.dirname}/../programs/node.ts`;
const SECRET = "the secret of the nodes of this test";

/** Nodes on machines of their own, with numbers from 1, and a machine without a node. */
export class PageCluster {
  readonly site: Site;
  readonly size: number;
  readonly #nodes: { readonly child: Child; readonly url: string }[] = [];

  private constructor(site: Site, size: number) {
    this.site = site;
    this.size = size;
  }

  static async start(size: number, onEnd: Cleanup): Promise<PageCluster> {
    const site = await Site.create(size + 1, onEnd);
    const cluster = new PageCluster(site, size);
    await Promise.all(Array.from({ length: size }, (_, index) => cluster.startNode(index + 1)));
    return cluster;
  }

  /** Starts a node on a machine, also after the last one there has been killed. */
  async startNode(number: number, secret = SECRET): Promise<void> {
    const setup: NodeSetup = { host: addressOf(number), contacts: contactsOf(this.size), secret };
    const child = new NodeProcess(PROGRAM, { ...this.site.machine(number).processOptions, setup });
    this.#nodes[number] = { child, url: await child.line((line) => line.startsWith("http")) };
  }

  async kill(number: number): Promise<void> {
    await this.#nodes[number]?.child.kill();
  }

  /** The address of a node's page on its machine. */
  pageOf(number: number): string {
    return `${this.#nodes[number]?.url}/`;
  }
}
