import { DistributedActor } from "@rollcall/cluster/actors";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { between } from "../misbehaving/plan.ts";
import { STORE_RULES } from "../misbehaving/rules.ts";
import type { Values, WriteHistory } from "./write-history.ts";

/** What the ledgers of one node use. */
export interface Surroundings {
  readonly world: MisbehavingWorld;
  readonly node: MisbehavingNode;
  readonly history: WriteHistory;
  /** Call another actor, and publish to a topic. */
  readonly call: (entry: number) => Promise<unknown>;
  readonly publish: (entry: number) => Promise<unknown>;
}

/** The message of the errors that ledgers throw. The number is the last entry that the method has read. */
export const REFUSAL = /refused after entry (\d+)/;

const METHODS = [
  "add",
  "addSlowly",
  "last",
  "refuse",
  "refuseLater",
  "tell",
  "stream",
  "remind",
  "cancel",
  "wipe",
  "rest",
] as const;

/** Appends numbers to a stored list, in all the ways in which a method can write and tell others. */
export class Ledger extends DistributedActor.with(...METHODS) {
  readonly #around: Surroundings;
  readonly #key: string;
  readonly #name: string;

  constructor(key: string, around: Surroundings) {
    super();
    this.#around = around;
    this.#key = key;
    this.#name = `${key} on ${around.node.host}`;
  }

  add(): number {
    const entry = this.#around.history.newEntry(this.#name);
    this.#around.world.tell(`${this.#name} adds ${entry}`);
    this.#storage.set("entries", [...this.#entries, entry]);
    return entry;
  }

  async addSlowly(flushes: boolean): Promise<number> {
    const first = this.add();
    if (flushes) {
      await this.#storage.flush();
      this.#around.history.seen(first, "the code after flush()");
    }
    await this.#wait();
    return this.#around.world.random() < 0.5 ? first : this.add();
  }

  last(): number | undefined {
    return this.#entries.at(-1);
  }

  /** @param tells whether it calls another actor with its write before it throws */
  refuse(tells: boolean): never {
    const before = this.last();
    const entry = this.add();
    if (tells) void Promise.allSettled([this.#around.call(entry)]);
    else this.#around.history.thrown(entry);
    throw new Error(`refused after entry ${before}`);
  }

  async refuseLater(): Promise<never> {
    const before = this.last();
    this.add();
    this.remind("a");
    await this.#wait();
    throw new Error(`refused after entry ${before}`);
  }

  async tell(how: "call" | "publish", waits: boolean): Promise<undefined> {
    const told = Promise.allSettled([this.#around[how](this.add())]);
    if (waits) await told;
  }

  async *stream(): AsyncGenerator<number> {
    for (let count = 0; count < 3; count++) {
      yield this.add();
      await this.#wait();
    }
  }

  /** Sets or replaces an alarm. Some are due at once, and some after the actor has become idle. */
  remind(name: string): undefined {
    const { random } = this.#around.world;
    const at = Math.round(this.context.now() + between(random, -100, random() < 0.5 ? 1_000 : 25_000));
    this.#storage.set("pending", { ...this.#pending, [name]: at });
    this.#storage.setAlarm(name, at);
  }

  cancel(name: string): undefined {
    this.#forget(name);
    this.#storage.deleteAlarm(name);
  }

  wipe(): number[] {
    const entries = this.#entries;
    this.#around.history.clearing(this.#key, entries);
    this.#storage.clear();
    return entries;
  }

  rest(): number {
    void this.context.stop();
    return this.add();
  }

  onPassivate(): undefined {
    if (this.#around.world.random() < 0.3) this.add();
  }

  /** The handler of the alarm `a` is synchronous. */
  onAlarm(name: string): undefined | Promise<void> {
    const { world } = this.#around;
    const at = this.#pending[name];
    world.tell(`${this.#name} handles the alarm ${name} of ${at}`);
    // In a reentrant actor, another call can commit the writes of a handler before that has returned.
    if (!(this instanceof ReentrantLedger) && (at === undefined || at > this.context.now())) {
      world.violate(STORE_RULES.alarmDue, `${this.#name} handles ${name}, which is set to ${at}`);
    }
    if (name !== "a") return this.#wait().then(() => this.#handle(name, at));
    this.#handle(name, at);
    return undefined;
  }

  #handle(name: string, at: number | undefined): void {
    const { world } = this.#around;
    // A call has replaced or cancelled it meanwhile.
    if (this.#pending[name] !== at) return;
    this.#forget(name);
    const entry = this.add();
    const choice = world.isOver ? 1 : world.random();
    if (choice < 0.1 && name === "a") throw new Error("the alarm fails");
    if (choice < 0.4) this.remind(name);
    else if (choice < 0.7) void Promise.allSettled([this.#around.publish(entry)]);
  }

  #forget(name: string): void {
    const { [name]: _, ...others } = this.#pending;
    this.#storage.set("pending", others);
  }

  #wait(): Promise<void> {
    const { node, world } = this.#around;
    return world.sleep(node, between(world.random, 0, world.random() < 0.7 ? 10 : 400));
  }

  get #storage() {
    return this.context.storage.as<Values>();
  }

  get #entries(): number[] {
    return this.#storage.get("entries") ?? [];
  }

  get #pending(): Record<string, number> {
    return this.#storage.get("pending") ?? {};
  }
}

export class ReentrantLedger extends Ledger {
  static readonly reentrant = true;
}
