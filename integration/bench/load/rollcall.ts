import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Order } from "../calls/candidate.ts";
import { startNode } from "../lib/start-node.ts";
import type { LoadNode } from "./candidate.ts";
import type { Scenario } from "./scenarios.ts";
import { handle } from "./work.ts";

class Desk extends DistributedActor.with("place") {
  readonly #scenario: Scenario;

  constructor(scenario: Scenario) {
    super();
    this.#scenario = scenario;
  }

  place(order: Order, _document: Uint8Array | undefined): Promise<number> {
    return handle(this.#scenario, order);
  }
}

/** What a calling node needs to reach the actors. */
interface Given {
  readonly desks: readonly string[];
  readonly address: string;
}

const losses: string[] = [];

/** A node with default settings, except for the time limit of calls. */
export const node: LoadNode = {
  losses,
  async serve(scenario) {
    const system = await start(scenario, []);
    const desks = Array.from({ length: scenario.actors }, () => String(system.spawn(Desk, scenario)));
    const given: Given = { desks, address: system.cluster.self.address };
    return JSON.stringify(given);
  },
  async connect(scenario, text) {
    const { desks, address } = JSON.parse(text) as Given;
    const system = await start(scenario, [address]);
    await system.cluster.joined();
    const refs = desks.map((desk) => system.resolve(Desk, desk));
    return (actor, order, document) => (refs[actor] as (typeof refs)[number]).place(order, document);
  },
};

async function start({ timeoutMs }: Scenario, others: readonly string[]): Promise<ClusterSystem> {
  const system = await startNode(others, (settings) => {
    settings.actors.callTimeoutMs = timeoutMs;
  });
  void watch(system);
  return system;
}

/** Records each member that this node considers unreachable, and each that is no longer up. */
async function watch({ cluster }: ClusterSystem): Promise<void> {
  const self = cluster.self.address;
  for await (const event of cluster.events) {
    if (event.kind === "reachability" && event.member.reachability !== "reachable") {
      losses.push(`${self} saw ${event.member.node.address} become ${event.member.reachability}`);
    } else if (event.kind === "membership" && event.from === "up") {
      losses.push(`${self} saw ${event.member.node.address} become ${event.to}`);
    }
  }
}
