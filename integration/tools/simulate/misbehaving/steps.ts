import type { CountersProgram } from "./counters-program.ts";
import type { JobsProgram } from "./jobs-program.ts";
import type { MisbehavingNode, MisbehavingWorld } from "./misbehaving-world.ts";
import { between, pick, type Step } from "./plan.ts";
import { RULES } from "./rules.ts";

const LEAVE_MS = 16_000;
const RECOVERY_MS = 120_000;
const LINK_MS = 60_000;
/** How long two clusters may overlap, in milliseconds. The losers of a partition need time to go down. */
const OVERLAP_MS = { losers: 30_000, restarted: 5_000 };
/** How long after a crash every peer has seen its connection break, in milliseconds. */
const RESET_MS = 50;

/** Carries out the planned moves and the faults of a scenario, one after the other. */
export class Steps {
  readonly #world: MisbehavingWorld;
  readonly #counters: CountersProgram;
  readonly #jobs: JobsProgram;
  /** The number of nodes that have to be up. */
  #size: number;

  constructor(world: MisbehavingWorld, counters: CountersProgram, jobs: JobsProgram) {
    this.#world = world;
    this.#counters = counters;
    this.#jobs = jobs;
    this.#size = world.plan.size;
  }

  async perform(step: Step): Promise<void> {
    const world = this.#world;
    const { cluster, plan, random } = world;
    if (plan.isPlanned) {
      this.#counters.callAll();
      await this.#pass(between(random, 0, 2_000));
    }
    world.tell(`step: ${step}`);
    if (plan.habits.has("registry outages") && random() < 0.7) {
      world.tell("the registry of leases is away");
      cluster.leases[pick(random, ["fail", "stall"] as const)]();
    }
    const stallMs = between(random, 3_000, 20_000);
    // The owner of the job has most to lose.
    const { active } = world;
    const victim =
      (random() < 0.5 ? active.find((node) => node === this.#jobs.owner) : undefined) ?? pick(random, active);
    if (step === "join" || (step === "leave" && this.#size <= 3)) await this.#join();
    if (step === "leave" || step === "restart") await this.#leave(victim);
    if (step === "restart") await this.#join(victim.host);
    if (step === "kill") await this.#kill(victim);
    if (step === "pause") void world.pause(victim, stallMs);
    if (step === "blocking method") this.#counters.block(victim, stallMs);
    if (step === "blocking job") this.#jobs.blockNextRun(stallMs);
    if (step === "partition") await this.#partition(victim);
    if (step === "broken link") await this.#breakLink(victim);
    await this.#pass(between(random, 2_000, 10_000));
    cluster.leases.recover();
  }

  /** Waits until all nodes have been up in all views for three seconds. @returns whether that happened in time */
  async recover(): Promise<boolean> {
    const world = this.#world;
    const since = Math.max(world.now, world.pausedUntil);
    for (let agreedMs = 0; agreedMs < 3_000; agreedMs = this.#isComplete() ? agreedMs + 500 : 0) {
      if (world.now - since > RECOVERY_MS) {
        const views = world.running.map(({ host, system }) => {
          return `${host} sees ${system.cluster.membership.withStatus("up").length} up`;
        });
        world.violate(RULES.recovers, `of ${this.#size} nodes, ${views.join(", ")}`);
        return false;
      }
      await this.#pass(500);
    }
    return true;
  }

  #isComplete(): boolean {
    const { active } = this.#world;
    const seesAll = ({ system: { cluster } }: MisbehavingNode) => {
      const members = [...cluster.membership];
      return members.length === active.length && active.every((other) => statusOf(other, cluster) === "up");
    };
    return active.length === this.#size && active.every(seesAll);
  }

  async #join(host?: string): Promise<void> {
    this.#size++;
    await this.#world.start(host);
    await this.#pass(between(this.#world.random, 100, 3_000));
  }

  async #leave(node: MisbehavingNode): Promise<void> {
    const world = this.#world;
    const { plan, random } = world;
    const leavesAt = world.now;
    world.tell(`${node.host} begins to leave`);
    node.leavesAt = leavesAt;
    this.#size--;
    void node.system.shutdown();
    if (plan.habits.has("busy members") && random() < 0.7) {
      await this.#pass(between(random, 0, 20));
      void world.pause(pick(random, world.active), between(random, 2_000, 3_500));
    }
    while (node.termination === undefined && world.now - leavesAt < RECOVERY_MS) await this.#pass(50);
    const tookMs = Math.round(world.now - leavesAt);
    if (tookMs > LEAVE_MS + 50) world.violate(RULES.leaveEnds, `the leave of ${node.host} took ${tookMs} ms`);
  }

  async #kill(node: MisbehavingNode): Promise<void> {
    const world = this.#world;
    const others = world.active.filter((other) => other !== node);
    world.kill(node);
    await this.#pass(between(world.random, RESET_MS, 500));
    this.#counters.callAfterCrash(pick(world.random, others), node);
    await this.recover();
    const ended = others.find(({ termination }) => termination !== undefined);
    if (ended) world.violate(RULES.survives, `${ended.host} was downed after the crash of ${node.host}`);
  }

  async #partition(node: MisbehavingNode): Promise<void> {
    const world = this.#world;
    const { cluster, plan, random } = world;
    const hosts = [node, ...world.active.filter((other) => other !== node).toReversed()].map(({ host }) => host);
    const count = Math.floor(hosts.length / 2);
    world.tell(`${hosts.slice(0, count).join(", ")} cannot reach the others`);
    cluster.network.partition(hosts.slice(0, count), hosts.slice(count));
    const before = new Set(world.nodes);
    let overlapMs = 0;
    for (let leftMs = pick(random, [5_000, 20_000, 70_000, 70_000]); leftMs > 0; leftMs -= 1_000) {
      await this.#pass(1_000);
      const strangers = plan.strategy === "timeoutDowning" ? [] : this.#findStrangers();
      overlapMs = strangers.length === 0 ? 0 : overlapMs + 1_000;
      const limitMs = strangers.every((each) => before.has(each)) ? OVERLAP_MS.losers : OVERLAP_MS.restarted;
      if (overlapMs <= limitMs) continue;
      const names = strangers.map(({ host }) => host).join(" and ");
      world.violate(RULES.oneCluster, `${names} are up in two clusters, which have overlapped for ${overlapMs} ms`);
    }
    this.#heal();
  }

  /** Two nodes that are up, and not members to each other. Empty if there are none. */
  #findStrangers(): MisbehavingNode[] {
    const { active } = this.#world;
    const ignores = (one: MisbehavingNode, other: MisbehavingNode) =>
      (statusOf(other, one.system.cluster) ?? "down") === "down";
    for (const one of active) {
      const other = active.find((each) => ignores(one, each) && ignores(each, one));
      if (other !== undefined) return [one, other];
    }
    return [];
  }

  /** The link is resolved if one of its nodes has ended, or if calls get through. */
  async #breakLink(one: MisbehavingNode): Promise<void> {
    const world = this.#world;
    const others = world.active.filter((node) => node !== one);
    const other = pick(world.random, others);
    const bothRun = () => [one, other].every((node) => world.active.includes(node));
    const isMember = () => statusOf(other, one.system.cluster) === "up";
    world.tell(`the link between ${one.host} and ${other.host} breaks`);
    world.cluster.network.cut([one.host], [other.host]);
    for (let leftMs = LINK_MS; leftMs > 0 && bothRun(); leftMs -= 1_000) await this.#pass(1_000);
    if (bothRun() && isMember()) {
      const failure = await world.cluster.clock.settle(this.#counters.callAt(one, other));
      if (failure !== undefined && bothRun() && isMember()) {
        world.violate(RULES.linkResolved, `the call of ${one.host} to ${failure.key} failed: ${failure.message}`);
      }
    }
    this.#heal();
  }

  #heal(): void {
    this.#world.tell("the network heals");
    this.#world.cluster.network.heal();
  }

  #pass(ms: number): Promise<void> {
    return this.#world.cluster.clock.advance(ms);
  }
}

function statusOf({ system }: MisbehavingNode, view: MisbehavingNode["system"]["cluster"]): string | undefined {
  return view.membership.get(system.cluster.self.id)?.status;
}
