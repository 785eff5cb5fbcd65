import { fileURLToPath } from "node:url";
import type { Cleanup } from "../../../../harness/cleanup.ts";
import { addressOf, Site } from "../../../../harness/network/site.ts";
import { Child } from "../../../../harness/processes/child.ts";
import type { Redis } from "../../../../harness/servers/redis.ts";

const PROGRAM = fileURLToPath(new URL("../programs/node.ts", import.meta.url));
const SECRET = "the secret of the nodes of this test";
/** The machine of the registry. Nodes run on those before it. */
const REGISTRY = 5;

export interface Setup {
  readonly host: string;
  readonly registry: string;
  readonly secret: string;
  /** Where the node listens if `host` is not its own address. */
  readonly bindHost?: string;
}

/** Four machines for nodes, with numbers from 1, and one for their registry. */
export class Shop {
  readonly site: Site;
  readonly #redis: Redis;
  readonly #processes = new Map<number, Child>();

  private constructor(site: Site, redis: Redis) {
    this.site = site;
    this.#redis = redis;
  }

  /** Starts the registry, and nodes on the first three machines. */
  static async start(redis: Redis, onEnd: Cleanup): Promise<Shop> {
    const shop = new Shop(await Site.create(REGISTRY, onEnd), redis);
    await shop.startRegistry();
    await Promise.all([1, 2, 3].map((number) => shop.startNode(number)));
    return shop;
  }

  get registry(): Child {
    return this.process(REGISTRY);
  }

  /** The latest process on a machine. */
  process(number: number): Child {
    return this.#processes.get(number) as Child;
  }

  async startNode(number: number, faults: Partial<Setup> = {}): Promise<void> {
    const registry = `redis://${addressOf(REGISTRY)}`;
    const setup: Setup = { host: addressOf(number), registry, secret: SECRET, ...faults };
    await this.#run(number, [process.execPath, PROGRAM, JSON.stringify(setup)]).line((line) => line.startsWith("http"));
  }

  async startRegistry(): Promise<void> {
    const { programs, env } = this.#redis;
    const options = ["--bind", addressOf(REGISTRY), "--protected-mode", "no", "--save", ""];
    await this.#run(REGISTRY, [programs.server, ...options], env).line((line) => line.includes("Ready to accept"));
  }

  #run(number: number, command: readonly string[], env: NodeJS.ProcessEnv = {}): Child {
    const child = new Child(command, { ...this.site.machine(number).processOptions, env });
    this.#processes.set(number, child);
    return child;
  }
}
