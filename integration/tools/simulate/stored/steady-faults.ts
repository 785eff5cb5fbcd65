import type { SimulatedStore } from "@rollcall/testkit";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { between, keepsOneSide, pick } from "../misbehaving/plan.ts";
import { ADD, READ, type Request } from "./program/caller.ts";
import { BUSY_KEYS, KEYS, QUIET_KEYS, SINGLETON } from "./program/keys.ts";
import type { LedgersProgram } from "./program/ledgers-program.ts";
import { GUARANTEES } from "./rules.ts";
import type { StoreConnections } from "./store-connections.ts";
import type { SteadyFault } from "./stored-plan.ts";

type Side = readonly MisbehavingNode[];

/** A losing side that is still up after this time has stayed up, in milliseconds. */
const DECISION_MS = 90_000;

/** One fault at a time in a healthy cluster, for the promises of what goes on meanwhile. */
export class SteadyFaults {
  readonly #world: MisbehavingWorld;
  readonly #idleMs: number;
  readonly #store: SimulatedStore;
  readonly #connections: StoreConnections;
  readonly #program: LedgersProgram;

  constructor(store: SimulatedStore, connections: StoreConnections, program: LedgersProgram, idleMs: number) {
    this.#idleMs = idleMs;
    this.#world = program.scene.world;
    this.#store = store;
    this.#connections = connections;
    this.#program = program;
  }

  async perform(fault: SteadyFault): Promise<void> {
    const world = this.#world;
    // The oldest node runs the singletons and the jobs, so it has most to lose.
    const victim = pick(world.random, world.random() < 0.6 ? world.active.slice(0, 1) : world.active);
    world.tell(`step: ${fault}`);
    if (fault === "long partition") await this.#partition(victim);
    if (fault === "one node loses the store") await this.#cutOff(victim);
    if (fault === "outage") await this.#outage();
    if (fault === "second cluster") await this.#secondCluster();
    if (fault === "long throttled partition") await this.#throttledPartition(victim);
    if (fault === "failing readiness check") await this.#failReadiness(victim);
    if (fault === "pause of an isolated node") await this.#pauseIsolated(victim);
    if (fault === "takeover during a renewal") await this.#takeOver(victim, "renewal");
    if (fault === "takeover during a method") await this.#takeOver(victim, "method");
    world.tell("the fault is over");
    this.#store.recover();
    world.cluster.network.heal();
    world.throttled.clear();
    world.unready.clear();
  }

  async #partition(victim: MisbehavingNode): Promise<void> {
    const sides = this.#divide(victim, Math.floor(this.#world.plan.size / 2));
    await this.#separate(sides);
    await this.#requireOneWriter(sides);
  }

  /** The guarantees name no time in which the keys of throttled nodes respond. */
  async #throttledPartition(victim: MisbehavingNode): Promise<void> {
    const world = this.#world;
    const sides = this.#divide(victim, Math.max(1, Math.floor(between(world.random, 0.35, 0.5) * world.plan.size)));
    world.throttle(sides[0]);
    await world.cluster.clock.advance(between(world.random, 2_000, 8_000));
    await this.#separate(sides);
  }

  #divide(victim: MisbehavingNode, count: number): [withVictim: Side, others: Side] {
    const nodes = [victim, ...this.#world.running.filter((node) => node !== victim).reverse()];
    return [nodes.slice(0, count), nodes.slice(count)];
  }

  /** Begins a partition, and waits until the strategy has dealt with it. */
  async #separate(sides: readonly Side[]): Promise<void> {
    const world = this.#world;
    const { clock, network } = world.cluster;
    const hosts = sides.map((side) => side.map(({ host }) => host));
    const areBothUp = () => hosts.every((side) => world.active.some(({ host }) => side.includes(host)));
    world.tell(`${hosts[0]?.join(", ")} cannot reach the others`);
    network.partition(...hosts);
    // With a lease, one of two equal sides starts the instances later.
    await this.#compete(
      sides,
      world.plan.strategy === "leaseMajority" && sides[0]?.length === sides[1]?.length ? 30_000 : 15_000,
    );
    if (!keepsOneSide(world.plan.strategy)) return;
    for (const until = world.now + DECISION_MS; areBothUp() && world.now < until;) await clock.advance(1_000);
    if (areBothUp()) world.violate(GUARANTEES.oneSide, `${hosts.join(" and ")} are both up`);
  }

  async #failReadiness(victim: MisbehavingNode): Promise<void> {
    const world = this.#world;
    world.unready.add(victim);
    await world.cluster.clock.advance(between(world.random, 0, 4_000));
    for (const key of BUSY_KEYS)
      void this.#program.callerOf(victim).call(key, (ledger, call) => ledger.remind(call, "slow"));
    await world.cluster.clock.advance(between(world.random, 8_000, 20_000));
  }

  async #secondCluster(): Promise<void> {
    const world = this.#world;
    const first = world.running;
    const host = `10.0.1.${world.nodes.length}`;
    world.cluster.network.partition(
      [host],
      first.map((node) => node.host),
    );
    const stranger = await world.start(host, true);
    await this.#compete([first, [stranger]], 15_000);
    await this.#requireOneWriter([first, [stranger]]);
    stranger.leavesAt = world.now;
    world.cluster.kill(stranger.system);
  }

  async #cutOff(victim: MisbehavingNode): Promise<void> {
    const world = this.#world;
    this.#store.cutOff([victim.host]);
    await world.cluster.clock.advance(30_000);
    const written = await this.#confirmed([victim], ADD);
    const refused = KEYS.filter((key) => !written.has(key));
    if (refused.length > 0) world.violate(GUARANTEES.moves, `${refused} cannot write after 30 s`);
  }

  /** The node knows that it has lost the store. When it wakes, no member can tell it that its keys have moved. */
  async #pauseIsolated(victim: MisbehavingNode): Promise<void> {
    const world = this.#world;
    const { clock, network } = world.cluster;
    this.#program.scene.load = "reads";
    await clock.advance(8_000);
    this.#store.cutOff([victim.host]);
    // At once, because a node that has heard of a working member gives its keys away when it wakes.
    const others = world.running.filter((node) => node !== victim).map(({ host }) => host);
    network.partition([victim.host], others);
    await clock.advance(3_000);
    void world.pause(victim, 20_000);
    this.#program.scene.load = "quick work";
    await clock.advance(19_000);
    // A write would fail, and end the instance before a read could be stale.
    this.#program.scene.load = "reads";
    await clock.advance(1_050);
    await this.#confirmed([victim], READ);
    this.#program.scene.load = "quick work";
  }

  /** The node pauses in the middle of its work, and the others write its keys. It wakes behind a partition, and reads. */
  async #takeOver(victim: MisbehavingNode, work: "renewal" | "method"): Promise<void> {
    const world = this.#world;
    const { clock, network } = world.cluster;
    const others = world.running.filter((node) => node !== victim);
    this.#program.scene.load = "reads";
    if (work === "method") world.blockNext.add(victim);
    else this.#connections.onRenewal.set(world.cluster.clockOf(victim.system), () => void world.pause(victim, 5_000));
    // A node without keys may never begin that work.
    for (let leftMs = 5_000; leftMs > 0 && victim.pausedUntil === undefined; leftMs -= 500) await clock.advance(500);
    world.blockNext.clear();
    this.#connections.onRenewal.clear();
    network.partition(
      [victim.host],
      others.map(({ host }) => host),
    );
    void world.pause(victim, 20_000);
    await clock.advance(10_001);
    await this.#confirmed(others, ADD);
    for (const key of KEYS) void this.#program.callerOf(victim).call(key, READ);
    await clock.advance(2_000);
  }

  async #outage(): Promise<void> {
    const world = this.#world;
    this.#program.scene.load = "reads";
    // The alarms fire, whose commits would fail.
    await world.cluster.clock.advance(8_000);
    const before = await this.#confirmed(world.active.slice(0, 1), READ);
    this.#store[pick(world.random, ["fail", "stall"] as const)]();
    await world.cluster.clock.advance(20_000);
    const during = await this.#confirmed(world.active.slice(0, 1), READ);
    // The upkeep of sends and receipts can write to a busy key at any time.
    const refused = QUIET_KEYS.filter((key) => before.has(key) && !during.has(key));
    if (refused.length > 0) world.violate(GUARANTEES.readsGoOn, `${refused} cannot be read`);
    this.#program.scene.load = "quick work";
  }

  /** Lets time pass in which both sides ask for each key. A key changes sides only on demand. */
  async #compete(sides: readonly Side[], forMs: number): Promise<void> {
    const world = this.#world;
    for (let leftMs = forMs; leftMs > 0; leftMs -= 2_500) {
      const nodes = sides.flatMap((side) => side.find((each) => world.active.includes(each)) ?? []);
      for (const node of nodes) for (const key of KEYS) void this.#program.callerOf(node).call(key, READ);
      await world.cluster.clock.advance(2_500);
    }
  }

  async #requireOneWriter(sides: readonly Side[]): Promise<void> {
    const [one, other] = await this.#confirmedOn(sides, ADD);
    for (const key of KEYS) {
      const count = Number(one?.has(key)) + Number(other?.has(key));
      // A node whose entities have all been passivated ends its tenure, and the other side may take their keys.
      const mayChangeSides = key !== SINGLETON && this.#idleMs < DECISION_MS;
      if (count === 0 || (count === 2 && !mayChangeSides))
        this.#world.violate(GUARANTEES.oneWriter, `${count} sides write ${key}`);
    }
  }

  async #confirmed(nodes: readonly MisbehavingNode[], request: Request): Promise<ReadonlySet<string>> {
    return (await this.#confirmedOn([nodes], request))[0] as ReadonlySet<string>;
  }

  /** Calls each key from each side once a second, for a while. @returns the keys for which each side had success */
  async #confirmedOn(sides: readonly Side[], request: Request): Promise<ReadonlySet<string>[]> {
    const world = this.#world;
    const confirmed = sides.map(() => new Set<string>());
    for (let round = 0; round < 10; round++) {
      for (const [at, side] of sides.entries()) {
        const node = side.find((each) => world.active.includes(each));
        if (node === undefined || round >= 8) continue;
        for (const key of KEYS)
          void this.#program
            .callerOf(node)
            .call(key, request)
            .then((isConfirmed) => isConfirmed && confirmed[at]?.add(key));
      }
      await world.cluster.clock.advance(1_000);
    }
    return confirmed.map((keys) => new Set(keys));
  }
}
