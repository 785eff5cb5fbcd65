import type { SimulatedStore } from "@rollcall/testkit";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { between, type Plan, pick } from "../misbehaving/plan.ts";
import { RULES, type Rule } from "../misbehaving/rules.ts";
import type { StoreConnections } from "./store-connections.ts";

/** The scenarios with transfers have only the basic events and faults. */
export const BASIC_EVENTS = [
  "join",
  "leave",
  "kill",
  "kill all",
  "pause",
  "pause in a renewal",
  "pause in a method",
  "partition",
  "partition",
  "cut",
  "calm",
] as const;
export const BASIC_STORE_FAULTS = ["works", "works", "stalls", "fails", "loses responses", "is cut off"] as const;
export const EVENTS = [...BASIC_EVENTS, "throttle", "throttled partition", "failing readiness check"] as const;
export const STORE_FAULTS = [...BASIC_STORE_FAULTS, "works", "is read-only"] as const;
const RECOVERY_MS = 180_000;

export type StoreFault = (typeof STORE_FAULTS)[number];
/** Something that happens to the nodes, and what the store does meanwhile. */
export type Step = readonly [event: (typeof EVENTS)[number], store: StoreFault];

export interface StepsPlan extends Plan {
  readonly events: readonly Step[];
  readonly hasPeek: boolean;
}

export const describeStep = ([event, store]: Step) => (store === "works" ? event : `${event} while the store ${store}`);

const splits = (event: Step[0]) => event === "partition" || event === "throttled partition" || event === "cut";

/** Carries out the steps of a scenario. The next one may begin before the cluster has recovered. */
export class StoredSteps {
  readonly #world: MisbehavingWorld;
  readonly #store: SimulatedStore;
  readonly #connections: StoreConnections;
  /** The number of nodes that have to be up. */
  #size: number;

  constructor(world: MisbehavingWorld, store: SimulatedStore, connections: StoreConnections) {
    this.#connections = connections;
    this.#world = world;
    this.#store = store;
    this.#size = world.plan.size;
  }

  async perform([event, fault]: Step): Promise<void> {
    const world = this.#world;
    const { active, cluster, random } = world;
    const victim = pick<MisbehavingNode | undefined>(random, active);
    world.tell(`step: ${event}`);
    // The fault of the store begins before or after the event.
    const timer = cluster.clock.schedule(between(random, 0, 3_000), () => this.#breakStore(fault));
    await this.#pass(0, 2_000);
    if (event === "join" || (event === "leave" && this.#size <= 3)) {
      this.#size++;
      await world.start();
    }
    if (victim !== undefined && cluster.isRunning(victim.system)) this.#strike(event, victim);
    await this.#pass(2_000, splits(event) ? 30_000 : 8_000);
    // These faults matter once they have outlasted a call or a probe.
    if (fault === "is read-only" || event === "failing readiness check") await this.#pass(4_000, 10_000);
    timer.cancel();
    world.unready.clear();
    world.blockNext.clear();
    this.#connections.onRenewal.clear();
    world.tell("the store works");
    this.#store.recover();
    this.#connections.readOnlySince = undefined;
    cluster.leases.recover();
    cluster.leases.cutOff([]);
    if (event === "partition") await this.#pass(0, 15_000);
    world.tell("the network works");
    cluster.network.heal();
    world.throttled.clear();
    await this.#pass(500, 5_000);
  }

  /** Waits until all nodes have been up in all views for three seconds. @returns whether that happened in time */
  async recover(rule: Rule = RULES.recovers): Promise<boolean> {
    const world = this.#world;
    const since = world.now;
    const isComplete = ({ system: { cluster } }: MisbehavingNode) =>
      cluster.membership.withStatus("up").length === this.#size;
    for (let agreedMs = 0; agreedMs < 3_000;) {
      if (world.now - since > RECOVERY_MS) {
        world.violate(rule, `${world.active.filter(isComplete).length} of ${this.#size} nodes see all`);
        return false;
      }
      await this.#pass(500, 500);
      agreedMs = world.active.filter(isComplete).length === this.#size ? agreedMs + 500 : 0;
    }
    return true;
  }

  #strike(event: Step[0], victim: MisbehavingNode): void {
    const world = this.#world;
    if (event === "kill") world.kill(victim);
    if (event === "kill all") for (const node of world.running) if (node.leavesAt === undefined) world.kill(node);
    if (event === "pause") void world.pause(victim, between(world.random, 1_000, pick(world.random, [3_000, 20_000])));
    if (event === "throttle") world.throttle(world.running.filter((node) => node === victim || world.random() < 0.3));
    if (event === "failing readiness check") world.unready.add(victim);
    if (event === "pause in a method") world.blockNext.add(victim);
    if (event === "pause in a renewal") {
      // The response then waits in the socket, and is read before the timeout.
      this.#connections.onRenewal.set(
        world.cluster.clockOf(victim.system),
        () => void world.pause(victim, between(world.random, 5_000, 20_000)),
      );
    }
    if (event === "leave") {
      world.tell(`${victim.host} begins to leave`);
      victim.leavesAt = world.now;
      this.#size--;
      void victim.system.shutdown();
    }
    if (splits(event)) {
      const nodes = [victim, ...world.running.filter((node) => node !== victim)];
      const hosts = nodes.map(({ host }) => host);
      const count = Math.floor(hosts.length / 2);
      world.tell(`${hosts.slice(0, count).join(", ")} cannot reach the others`);
      if (event === "throttled partition") world.throttle(nodes.slice(0, count));
      const { network } = world.cluster;
      network.cut(hosts.slice(0, count), hosts.slice(count), event === "cut" ? "one-way" : "both");
    }
  }

  #breakStore(fault: StoreFault): void {
    const { cluster, now, plan, random, running } = this.#world;
    const hosts = fault === "is cut off" ? running.filter(() => random() < 0.5).map(({ host }) => host) : [];
    this.#world.tell(`the store ${fault} ${hosts.join(", ")}`);
    if (fault === "loses responses") this.#store.loseResponses(pick(random, [0.1, 0.5]));
    if (fault === "is read-only") this.#connections.readOnlySince = now;
    // A backend keeps its leases in the same database.
    for (const part of plan.strategy === "backend" ? [this.#store, cluster.leases] : [this.#store]) {
      if (fault === "stalls") part.stall();
      if (fault === "fails") part.fail();
      if (fault === "is cut off") part.cutOff(hosts);
    }
  }

  #pass(leastMs: number, mostMs: number): Promise<void> {
    return this.#world.cluster.clock.advance(between(this.#world.random, leastMs, mostMs));
  }
}
