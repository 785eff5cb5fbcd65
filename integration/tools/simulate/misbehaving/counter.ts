import { DistributedActor } from "@rollcall/cluster/actors";
import type { EntityHooks } from "@rollcall/entities";
import { type MisbehavingNode, type MisbehavingWorld, Money } from "./misbehaving-world.ts";
import { between } from "./plan.ts";
import { RULES, type Rule } from "./rules.ts";

/** How the entity of a key behaves. A key is its manner, a dot and a number. */
export type Manner =
  | "polite"
  | "slow-hooks"
  | "slow-call"
  | "hanging-call"
  | "hanging-activate"
  | "hanging-passivate"
  | "activate-throws-once"
  | "passivate-throws-once"
  | "passivate-throws"
  | "unreadable"
  | "missing-row";

/** The entities that may lose their state in a planned move. */
const MAY_LOSE: readonly Manner[] = ["hanging-call", "hanging-activate", "hanging-passivate", "passivate-throws"];
/** More starts than this for one call are a loop. */
const MAX_STARTS = 20;
/** How long after the end of its last call an entity may still start, in milliseconds. */
const LATE_START_MS = 2_000;

const never = () => new Promise<never>(() => {});

/** What is true of one key, on all nodes. */
export class KeyRecord {
  readonly key: string;
  readonly manner: Manner;
  /** The state that the next instance has to receive. */
  count = 0;
  /** The node of the last instance that started, and when it did. */
  last: { readonly node: MisbehavingNode; readonly atMs: number } | undefined;
  /** Permitted losses of the state. The log of the node has to report each. */
  readonly losses: { readonly node: MisbehavingNode; readonly sinceMs: number }[] = [];
  /** The node on which a call or `onActivate` hangs. */
  hangsOn: MisbehavingNode | undefined;
  /** The nodes whose leave began an `onPassivate` that never succeeds. */
  readonly lostInLeaveOf = new Set<MisbehavingNode>();
  activations = 0;
  /** For keys that get one call at a time: the starts since it began, and when it ended. */
  starts = 0;
  callEndedAt: number | undefined = 0;

  constructor(manner: Manner, number: number) {
    this.key = `${manner}.${number}`;
    this.manner = manner;
  }
}

export interface CounterContext {
  readonly world: MisbehavingWorld;
  readonly node: MisbehavingNode;
  readonly records: ReadonlyMap<string, KeyRecord>;
  /** The duration of slow hooks, in milliseconds. */
  readonly hookMs: number;
}

/** An entity that counts its calls, hands over the count, and misbehaves as its key says. */
export class Counter extends DistributedActor.with("add", "block") implements EntityHooks<number | Money> {
  readonly #world: MisbehavingWorld;
  readonly #node: MisbehavingNode;
  readonly #record: KeyRecord;
  readonly #hookMs: number;
  #count = 0;
  #passivations = 0;

  constructor(key: string, { hookMs, node, records, world }: CounterContext) {
    super();
    this.#world = world;
    this.#node = node;
    this.#record = records.get(key) as KeyRecord;
    this.#hookMs = hookMs;
  }

  async add(): Promise<void> {
    const record = this.#record;
    record.count = ++this.#count;
    if (record.manner === "slow-call") await this.#sleep(between(this.#world.random, 1_000, 3_000));
    if (record.manner === "hanging-call" && this.#count > 1) await this.#hangOnce();
  }

  /** Blocks the event loop. */
  async block(ms: number): Promise<void> {
    await this.#world.pause(this.#node, ms);
  }

  async onActivate(state: number | Money = 0): Promise<void> {
    const record = this.#record;
    if (record.manner === "missing-row") return await this.#stopAtOnce();
    this.#count = state instanceof Money ? state.cents : state;
    if (this.#world.plan.isPlanned && this.#count !== record.count) this.#noteLoss();
    record.count = this.#count;
    record.last = { node: this.#node, atMs: this.#world.now };
    const isSecond = ++record.activations % 2 === 0;
    if (record.manner === "slow-hooks") await this.#sleep(this.#hookMs / 4);
    if (record.manner === "hanging-activate" && isSecond) await this.#hangOnce();
    if (record.manner === "activate-throws-once" && isSecond) throw new Error("the database is away");
  }

  async onPassivate(): Promise<number | Money> {
    const { lostInLeaveOf, manner } = this.#record;
    const isFirst = ++this.#passivations === 1;
    const neverSucceeds = manner === "hanging-passivate" || manner === "passivate-throws";
    if (neverSucceeds && isFirst && this.#node.leavesAt !== undefined) lostInLeaveOf.add(this.#node);
    if (manner === "slow-hooks") await this.#sleep(this.#hookMs);
    if (manner === "hanging-passivate") await never();
    if (manner === "passivate-throws" || (manner === "passivate-throws-once" && isFirst)) {
      throw new Error("the database is away");
    }
    return manner === "unreadable" && this.#node.knowsMoney ? new Money(this.#count) : this.#count;
  }

  async #hangOnce(): Promise<void> {
    if (this.#record.hangsOn !== undefined || this.#world.isOver) return;
    this.#record.hangsOn = this.#node;
    await never();
  }

  /** Stops as an entity does whose row does not exist. */
  async #stopAtOnce(): Promise<void> {
    const [record, world] = [this.#record, this.#world];
    const { callEndedAt = world.now, key } = record;
    if (++record.starts > MAX_STARTS) world.violate(RULES.noLoop, `one call started ${key} ${record.starts} times`);
    if (world.now - callEndedAt > LATE_START_MS && !world.wasPausedSince(callEndedAt)) {
      world.violate(RULES.noLoop, `${key} started ${Math.round(world.now - callEndedAt)} ms after its last call ended`);
    }
    await this.#sleep(5);
    // A loop would slow down the rest of the scenario.
    if (!world.violations.has(RULES.noLoop)) void this.context.stop();
  }

  #noteLoss(): void {
    const { count, key, last, losses, manner } = this.#record;
    if (last !== undefined && MAY_LOSE.includes(manner)) {
      losses.push({ node: last.node, sinceMs: last.atMs });
      return;
    }
    const before = `${last?.node.host} had counted ${count}`;
    this.#world.violate(this.#ruleOfLoss(), `${key} on ${this.#node.host} received ${this.#count}, but ${before}`);
  }

  /** The most likely cause. Each loss violates one of these rules. */
  #ruleOfLoss(): Rule {
    const { last, manner } = this.#record;
    const leavesAt = last?.node.leavesAt;
    if (leavesAt !== undefined && this.#world.wasPausedSince(leavesAt)) return RULES.keepsWhileBusy;
    if (manner === "unreadable") return RULES.keepsUnreadable;
    return manner.endsWith("throws-once") ? RULES.retriesHook : RULES.keepsState;
  }

  #sleep(ms: number): Promise<void> {
    return this.#world.sleep(this.#node, ms);
  }
}
