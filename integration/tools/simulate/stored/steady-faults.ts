import type { SimulatedStore } from "@rollcall/testkit";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { pick } from "../misbehaving/plan.ts";
import { STORE_RULES } from "../misbehaving/rules.ts";
import { REGISTERS, type RegistersProgram } from "./registers-program.ts";

export const STEADY_FAULTS = ["long partition", "one node loses the store", "outage", "second cluster"] as const;
/** Three faults of one node, which random steps rarely combine. Only a focus selects it. */
export const ISOLATED_PAUSE = "pause of an isolated node";

export type SteadyFault = (typeof STEADY_FAULTS)[number] | typeof ISOLATED_PAUSE;

type Call = (node: MisbehavingNode, key: string) => Promise<boolean>;

/** One fault at a time in a healthy cluster, for the promises of what goes on meanwhile. */
export class SteadyFaults {
  readonly #world: MisbehavingWorld;
  readonly #store: SimulatedStore;
  readonly #registers: RegistersProgram;

  constructor(world: MisbehavingWorld, store: SimulatedStore, registers: RegistersProgram) {
    this.#world = world;
    this.#store = store;
    this.#registers = registers;
  }

  async perform(fault: SteadyFault): Promise<void> {
    const world = this.#world;
    const victim = pick(world.random, world.active);
    world.tell(`step: ${fault}`);
    if (fault === "long partition") await this.#partition(victim);
    if (fault === "one node loses the store") await this.#cutOff(victim);
    if (fault === "outage") await this.#outage();
    if (fault === "second cluster") await this.#secondCluster();
    if (fault === ISOLATED_PAUSE) await this.#pauseIsolated(victim);
    world.tell("the fault is over");
    this.#store.recover();
    world.cluster.network.heal();
  }

  async #partition(victim: MisbehavingNode): Promise<void> {
    const world = this.#world;
    const nodes = [victim, ...world.running.filter((node) => node !== victim)];
    const count = Math.floor(nodes.length / 2);
    const sides = [nodes.slice(0, count), nodes.slice(count)];
    world.cluster.network.partition(...sides.map((side) => side.map(({ host }) => host)));
    // With a lease, one of two equal sides starts the instances later.
    await world.cluster.clock.advance(
      world.plan.strategy === "leaseMajority" && nodes.length % 2 === 0 ? 30_000 : 15_000,
    );
    await this.#requireOneSide(sides);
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
    await world.cluster.clock.advance(15_000);
    await this.#requireOneSide([first, [stranger]]);
    stranger.leavesAt = world.now;
    world.cluster.kill(stranger.system);
  }

  async #cutOff(victim: MisbehavingNode): Promise<void> {
    const world = this.#world;
    this.#store.cutOff([victim.host]);
    await world.cluster.clock.advance(30_000);
    const written = await this.#confirmed([victim], (node, key) => this.#registers.write(node, key));
    const refused = REGISTERS.filter((key) => !written.has(key));
    if (refused.length > 0) world.violate(STORE_RULES.moves, `${refused} cannot write after 30 s`);
  }

  /** The node knows that it has lost the store. When it wakes, no member can tell it that its keys have moved. */
  async #pauseIsolated(victim: MisbehavingNode): Promise<void> {
    const world = this.#world;
    const { clock, network } = world.cluster;
    const read = (node: MisbehavingNode, key: string) => this.#registers.read(node, key);
    this.#registers.isReadOnly = true;
    await clock.advance(8_000);
    this.#store.cutOff([victim.host]);
    // At once, because a node that has heard of a working member gives its keys away when it wakes.
    const others = world.running.filter((node) => node !== victim).map(({ host }) => host);
    network.partition([victim.host], others);
    await clock.advance(3_000);
    void world.pause(victim, 20_000);
    this.#registers.isReadOnly = false;
    await clock.advance(19_000);
    // A write would fail, and end the instance before a read could be stale.
    this.#registers.isReadOnly = true;
    await clock.advance(1_050);
    await this.#confirmed([victim], read);
    this.#registers.isReadOnly = false;
  }

  async #outage(): Promise<void> {
    const world = this.#world;
    const read = (node: MisbehavingNode, key: string) => this.#registers.read(node, key);
    this.#registers.isReadOnly = true;
    // The alarms fire, whose commits would fail.
    await world.cluster.clock.advance(8_000);
    const before = await this.#confirmed(world.active.slice(0, 1), read);
    this.#store[pick(world.random, ["fail", "stall"] as const)]();
    await world.cluster.clock.advance(20_000);
    const during = await this.#confirmed(world.active.slice(0, 1), read);
    const refused = [...before].filter((key) => !during.has(key));
    if (refused.length > 0) world.violate(STORE_RULES.readsGoOn, `${refused} cannot be read`);
    this.#registers.isReadOnly = false;
  }

  async #requireOneSide(sides: readonly (readonly MisbehavingNode[])[]): Promise<void> {
    const write = (node: MisbehavingNode, key: string) => this.#registers.write(node, key);
    const [one, other] = await this.#confirmedOn(sides, write);
    for (const key of REGISTERS) {
      const count = Number(one?.has(key)) + Number(other?.has(key));
      if (count !== 1) this.#world.violate(STORE_RULES.oneSide, `${count} sides write ${key}`);
    }
  }

  async #confirmed(nodes: readonly MisbehavingNode[], call: Call): Promise<ReadonlySet<string>> {
    return (await this.#confirmedOn([nodes], call))[0] as ReadonlySet<string>;
  }

  /** Calls each key from each side once a second, for a while. @returns the keys for which each side had success */
  async #confirmedOn(sides: readonly (readonly MisbehavingNode[])[], call: Call): Promise<ReadonlySet<string>[]> {
    const world = this.#world;
    const confirmed = sides.map(() => new Set<string>());
    for (let round = 0; round < 10; round++) {
      for (const [at, side] of sides.entries()) {
        const node = side.find((each) => world.active.includes(each));
        if (node === undefined || round >= 8) continue;
        for (const key of REGISTERS) void call(node, key).then((isConfirmed) => isConfirmed && confirmed[at]?.add(key));
      }
      await world.cluster.clock.advance(1_000);
    }
    return confirmed.map((keys) => new Set(keys));
  }
}
