import { DistributedActor } from "@rollcall/cluster/actors";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { between } from "../misbehaving/plan.ts";
import { STORE_RULES } from "../misbehaving/rules.ts";
import type { Value } from "./linearizability.ts";
import type { RegisterHistory } from "./register-history.ts";

/** What the registers of one node use. */
export interface RegisterSurroundings {
  readonly world: MisbehavingWorld;
  readonly node: MisbehavingNode;
  readonly history: RegisterHistory;
  /** Publishes to a topic, and resolves when the message has left the actor. */
  readonly publish: () => Promise<unknown>;
}

/** The message of the error of `swap`. */
export const REJECTION = /the register has (\d+|null)/;

/** One stored value. Each method tells which value it has found. */
export class Register extends DistributedActor.with("read", "write", "swap", "remove", "tell") {
  readonly #key: string;
  readonly #around: RegisterSurroundings;

  constructor(key: string, around: RegisterSurroundings) {
    super();
    this.#key = key;
    this.#around = around;
  }

  override onStart(): void {
    this.#around.history.latest.set(this.#key, this);
  }

  read(): Value {
    this.#requireOwner();
    return this.#value;
  }

  /** @param expiresInMs after this time an alarm replaces the value, unless a call has */
  write(value: number, expiresInMs?: number): Value {
    const { storage } = this.context;
    const found = this.#value;
    storage.set("value", value);
    if (expiresInMs === undefined) storage.deleteAlarm("expire");
    else storage.setAlarm("expire", this.context.now() + expiresInMs);
    return found;
  }

  swap(expected: Value, value: number): Value {
    if (this.#value !== expected) throw new Error(`the register has ${this.#value}`);
    return this.write(value);
  }

  remove(): Value {
    const found = this.#value;
    this.context.storage.clear();
    return found;
  }

  /** Sends a message that rests on the value, perhaps after a pause in the middle of the method. */
  async tell(): Promise<void> {
    const { history, node, publish, world } = this.#around;
    const blocks = world.blockNext.delete(node);
    await (blocks
      ? world.pause(node, between(world.random, 5_000, 20_000))
      : world.sleep(node, between(world.random, 0, 300)));
    const end = history.begin(this.#key, `a message of ${node.host}`, {});
    const found = this.#value;
    await publish();
    end({ found });
  }

  onAlarm(): void {
    const { history, node, world } = this.#around;
    const found = this.#value;
    this.#requireOwner();
    if (!history.expiring.has(found))
      world.violate(STORE_RULES.alarmDue, `${this.#key} on ${node.host} expires ${found}`);
    const written = history.newValue();
    history.begin(this.#key, `the alarm of ${node.host}`, { found, written });
    this.context.storage.set("value", written);
  }

  #requireOwner(): void {
    const { history, node, world } = this.#around;
    if (history.latest.get(this.#key) === this) return;
    world.violate(STORE_RULES.owner, `${this.#key} on ${node.host} was replaced`);
  }

  get #value(): Value {
    return this.context.storage.get<number>("value") ?? null;
  }
}
