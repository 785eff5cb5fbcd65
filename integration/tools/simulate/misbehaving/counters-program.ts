import { withOptions } from "@rollcall/cluster/actors";
import { type EntityRefs, entities } from "@rollcall/entities";
import { nameOf, shardOf } from "../../../../packages/actors/src/kinds/entities/shards/entity-name.js";
import { Counter, KeyRecord, type Manner } from "./counter.ts";
import {
  type Failure,
  failureOf,
  type MisbehavingNode,
  type MisbehavingProgram,
  type MisbehavingWorld,
} from "./misbehaving-world.ts";
import { between, type Habit, pick } from "./plan.ts";
import { RULES } from "./rules.ts";

/** The keys that each habit adds. There are enough polite keys for some to share a shard with misbehaving ones. */
const KEYS: Partial<Record<Habit, Partial<Record<Manner, number>>>> = {
  "slow hooks": { "slow-hooks": 1_200, "slow-call": 6 },
  "hanging calls": { "hanging-call": 24 },
  "hanging hooks": { "hanging-activate": 12, "hanging-passivate": 12 },
  "throwing hooks": { "activate-throws-once": 12, "passivate-throws-once": 12, "passivate-throws": 12 },
  "unreadable states": { unreadable: 24 },
  "missing rows": { "missing-row": 3 },
};
const POLITE_KEYS = { planned: 400, faults: 40 };
/** Longer than any strategy needs to down a crashed node, in milliseconds. */
const PATIENT_MS = 60_000;

/** Every node hosts and calls {@link Counter}s. */
export class CountersProgram implements MisbehavingProgram {
  readonly #world: MisbehavingWorld;
  readonly #records = new Map<string, KeyRecord>();
  readonly #polite: KeyRecord[];
  readonly #refs = new Map<MisbehavingNode, EntityRefs<Counter>>();
  readonly #hookMs: number;
  readonly #idleMs: number;

  constructor(world: MisbehavingWorld) {
    const { plan, random } = world;
    this.#world = world;
    this.#hookMs = between(random, 300, 480);
    this.#idleMs = random() < 0.3 ? between(random, 2_000, 10_000) : 120_000;
    this.#polite = this.#addKeys("polite", plan.isPlanned ? POLITE_KEYS.planned : POLITE_KEYS.faults);
    for (const habit of plan.habits) {
      for (const [manner, count] of Object.entries(KEYS[habit] ?? {})) this.#addKeys(manner as Manner, count);
    }
  }

  start(node: MisbehavingNode): void {
    const context = { world: this.#world, node, records: this.#records, hookMs: this.#hookMs };
    const spec = { actor: Counter, idleMs: this.#idleMs, hookTimeoutMs: 30_000 };
    this.#refs.set(node, entities(node.system).host("counter", spec, context));
  }

  begin(): void {
    const world = this.#world;
    if (!world.plan.isPlanned) return;
    const misbehaving = [...this.#records.values()].filter(
      ({ manner }) => manner !== "polite" && manner !== "slow-hooks",
    );
    world.repeat(250, (node) => {
      for (let count = 0; count < 4; count++) void this.#add(node, pick(world.random, this.#polite));
      if (misbehaving.length > 0) void this.#add(node, pick(world.random, misbehaving));
    });
  }

  /** Calls each key once. */
  callAll(): void {
    const { active, random } = this.#world;
    for (const record of this.#records.values()) void this.#add(pick(random, active), record);
  }

  /** Calls each polite key, and waits for as long as a new owner can take. */
  callAfterCrash(node: MisbehavingNode, crashed: MisbehavingNode): void {
    for (const { key } of this.#polite) {
      void failureOf(withOptions(this.#of(node).get(key), { timeoutMs: PATIENT_MS }).add()).then((failure) => {
        if (failure === undefined || !this.#world.active.includes(node)) return;
        const call = `${node.host} called ${key} after its connection to ${crashed.host} was reset`;
        this.#world.violate(RULES.waitsForOwner, `${call}: ${failure.message}`);
      });
    }
  }

  /** Calls a key that another node owns. Resolves with undefined if it has none. */
  async callAt(
    node: MisbehavingNode,
    owner: MisbehavingNode,
  ): Promise<(Failure & { readonly key: string }) | undefined> {
    const refs = this.#of(node);
    const key = this.#polite.find((each) => refs.ownerOf(each.key) === String(owner.system.cluster.self))?.key;
    if (key === undefined) return undefined;
    const failure = await failureOf(refs.get(key).add());
    return failure && { ...failure, key };
  }

  /** Calls a method that blocks the event loop of its node. */
  block(node: MisbehavingNode, ms: number): void {
    void failureOf(this.#of(node).get(pick(this.#world.random, this.#polite).key).block(ms));
  }

  async checkAtRest(): Promise<void> {
    const world = this.#world;
    if (!world.plan.isPlanned) return;
    this.callAll();
    await world.cluster.clock.advance(6_000);
    const records = [...this.#records.values()];
    for (const { key, losses } of records) {
      const silent = losses.find(({ node, sinceMs }) => !node.errorsAt.some((atMs) => atMs >= sinceMs));
      if (silent) world.violate(RULES.tellsLoss, `${silent.node.host} lost the state of ${key}, and logged no error`);
    }
    for (const node of world.nodes) {
      const lost = records.filter(({ lostInLeaveOf }) => lostInLeaveOf.has(node)).map(({ key }) => key);
      if (node.termination === undefined || (node.termination.lostStates ?? 0) >= lost.length) continue;
      const ended = `ended with ${JSON.stringify(node.termination)}`;
      world.violate(RULES.tellsLoss, `${node.host} lost the states of ${lost.join(", ")}, and ${ended}`);
    }
  }

  async #add(node: MisbehavingNode, record: KeyRecord): Promise<void> {
    const world = this.#world;
    const { key, manner } = record;
    if (manner === "slow-call" || manner === "missing-row") {
      if (record.callEndedAt === undefined) return;
      record.callEndedAt = undefined;
      record.starts = 0;
    }
    const [atMs, isAtRest] = [world.now, world.isOver];
    const isLeaveUnderWay = world.running.some(({ leavesAt }) => leavesAt !== undefined);
    const failure = await failureOf(this.#of(node).get(key).add());
    record.callEndedAt = world.now;
    if (failure === undefined || node.leavesAt !== undefined || world.wasPausedSince(atMs)) return;
    const message = `the call of ${node.host} to ${key} failed: ${failure.message}`;
    // In a leave, a key that hangs can hold up its shard: see docs/internals/sharding.md.
    const isHeldUp = isLeaveUnderWay && failure.code === "TIMED_OUT" && this.#hasHangingNeighbour(key);
    if (manner === "polite" && !isHeldUp) world.violate(RULES.polite, message);
    if (manner === "unreadable" && !(failure.code !== "TIMED_OUT" && /unreadable\.\d|money/.test(failure.message))) {
      world.violate(RULES.namesUnreadable, message);
    }
    const { hangsOn } = record;
    if (isAtRest && hangsOn !== undefined && this.#hasToMove(key, hangsOn, node)) {
      world.violate(RULES.moveEnds, `long after the last move, ${message}`);
    }
  }

  #hasHangingNeighbour(key: string): boolean {
    const shard = (each: string) => shardOf(nameOf("counter", each));
    return [...this.#records.values()].some((it) => it.manner.startsWith("hanging") && shard(it.key) === shard(key));
  }

  /** Whether a key has to move away from a node. A node that keeps the shard for now counts as its owner. */
  #hasToMove(key: string, { system }: MisbehavingNode, caller: MisbehavingNode): boolean {
    if (this.#of(caller).ownerOf(key) !== String(system.cluster.self)) return true;
    return JSON.stringify(system.cluster.explain().actors?.extensions).includes(
      ` of counter ${JSON.stringify(JSON.stringify(key)).slice(1)}`,
    );
  }

  #addKeys(manner: Manner, count: number): KeyRecord[] {
    const records = Array.from({ length: count }, (_, number) => new KeyRecord(manner, number));
    for (const record of records) this.#records.set(record.key, record);
    return records;
  }

  #of(node: MisbehavingNode): EntityRefs<Counter> {
    return this.#refs.get(node) as EntityRefs<Counter>;
  }
}
