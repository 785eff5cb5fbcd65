import { type SimulatedStore, seededRandom } from "@rollcall/testkit";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { between, type Plan, pick, type Strategy } from "../misbehaving/plan.ts";
import { RULES } from "../misbehaving/rules.ts";
import { ISOLATED_PAUSE, STEADY_FAULTS, type SteadyFault } from "./steady-faults.ts";
import type { StoreConnections } from "./store-connections.ts";

const EVENTS = [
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
const STORE_FAULTS = ["works", "works", "stalls", "fails", "loses responses", "is cut off"] as const;
const STEPS = 5;
const RECOVERY_MS = 180_000;

/** Something that happens to the nodes, and what the store does meanwhile. */
type Step = readonly [event: (typeof EVENTS)[number], store: (typeof STORE_FAULTS)[number]];

export interface StoredPlan extends Plan {
  readonly events: readonly Step[];
  /** Comes before them. */
  readonly steady: SteadyFault;
  readonly hasPeek: boolean;
}

const describe = ([event, store]: Step) => (store === "works" ? event : `${event} while the store ${store}`);

/** In most scenarios, both sides of a partition go on. @param focus the description of a step to repeat, or a rare fault */
export function makeStoredPlan(seed: number, focus?: string): StoredPlan {
  const random = seededRandom(`${seed} stored plan`);
  const strategy = pick<Strategy>(random, [...Array(4).fill("timeoutDowning"), "keepMajority", "leaseMajority"]);
  const size = pick(random, [3, 4, 4, 5]);
  const all = EVENTS.flatMap((event) => STORE_FAULTS.map((store): Step => [event, store]));
  const only = all.find((step) => describe(step) === focus);
  if (focus !== undefined && focus !== ISOLATED_PAUSE && only === undefined)
    throw new Error(`There is no step "${focus}".`);
  const events = Array.from(
    { length: focus === ISOLATED_PAUSE ? 0 : STEPS },
    (): Step => only ?? [pick(random, EVENTS), pick(random, STORE_FAULTS)],
  );
  const told = events.map(describe);
  const steady = focus === ISOLATED_PAUSE ? focus : pick(random, STEADY_FAULTS);
  const hasPeek = random() < 0.75;
  const about = `${size} nodes, ${strategy}${hasPeek ? "" : ", no peek"}; ${[steady, ...told].join(", ")}`;
  const plan = { seed, about, size, strategy, isPlanned: false, habits: new Set<never>(), steps: [], drift: 0.01 };
  return { ...plan, events, steady, hasPeek };
}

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
    await this.#pass(2_000, event === "partition" || event === "cut" ? 30_000 : 8_000);
    timer.cancel();
    world.blockNext.clear();
    this.#connections.onRenewal.clear();
    world.tell("the store works");
    this.#store.recover();
    if (event === "partition") await this.#pass(0, 15_000);
    cluster.network.heal();
    await this.#pass(500, 5_000);
  }

  /** Waits until all nodes have been up in all views for three seconds. @returns whether that happened in time */
  async recover(): Promise<boolean> {
    const world = this.#world;
    const since = world.now;
    const isComplete = ({ system: { cluster } }: MisbehavingNode) =>
      cluster.membership.withStatus("up").length === this.#size;
    for (let agreedMs = 0; agreedMs < 3_000; ) {
      if (world.now - since > RECOVERY_MS) {
        world.violate(RULES.recovers, `${world.active.filter(isComplete).length} of ${this.#size} nodes see all`);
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
    if (event === "pause in a method") world.blockNext.add(victim);
    if (event === "pause in a renewal") {
      // The response then waits in the socket, and is read before the timeout.
      this.#connections.onRenewal.set(victim, () => void world.pause(victim, between(world.random, 5_000, 20_000)));
    }
    if (event === "leave") {
      world.tell(`${victim.host} begins to leave`);
      victim.leavesAt = world.now;
      this.#size--;
      void victim.system.shutdown();
    }
    if (event === "partition" || event === "cut") {
      const hosts = [victim, ...world.running.filter((node) => node !== victim)].map(({ host }) => host);
      const count = Math.floor(hosts.length / 2);
      world.tell(`${hosts.slice(0, count).join(", ")} cannot reach the others`);
      const { network } = world.cluster;
      network.cut(hosts.slice(0, count), hosts.slice(count), event === "cut" ? "one-way" : "both");
    }
  }

  #breakStore(fault: Step[1]): void {
    const { random, running } = this.#world;
    this.#world.tell(`the store ${fault}`);
    if (fault === "stalls") this.#store.stall();
    if (fault === "fails") this.#store.fail();
    if (fault === "loses responses") this.#store.loseResponses(pick(random, [0.1, 0.5]));
    if (fault === "is cut off") this.#store.cutOff(running.filter(() => random() < 0.5).map(({ host }) => host));
  }

  #pass(leastMs: number, mostMs: number): Promise<void> {
    return this.#world.cluster.clock.advance(between(this.#world.random, leastMs, mostMs));
  }
}
