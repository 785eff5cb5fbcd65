import {
  type ActorRef,
  DistributedActor,
  type FailedSend,
  followList,
  startTask,
  type TaskRun,
} from "@rollcall/cluster/actors";
import { failureOf, type MisbehavingNode } from "../../misbehaving/misbehaving-world.ts";
import { between } from "../../misbehaving/plan.ts";
import { errorWith } from "../checks/call-log.ts";
import type { Instance } from "../checks/instances.ts";
import type { Cause, Reading, Write } from "../checks/journal.ts";
import { GUARANTEES } from "../rules.ts";
import { BUSY_KEYS } from "./keys.ts";
import type { Scene } from "./scene.ts";
import type { Register, Values } from "./values.ts";

/** How the ledgers of one node reach other code. */
export interface Outlets {
  readonly node: MisbehavingNode;
  readonly ledger: (key: string) => ActorRef<Ledger>;
  readonly call: (reading: Reading) => Promise<unknown>;
  readonly publish: (reading: Reading) => Promise<unknown>;
}

/**
 * What a task or a timer does. `wait` uses no storage, and `count` only values that no running method has written. `copy`
 * and `report` read what a method may have written, await, and then store or publish it.
 */
export type Chore = (typeof CHORES)[number];
export const CHORES = ["wait", "count", "copy", "report"] as const;

/** The handler of `instant` is synchronous, that of `brief` awaits, and that of `slow` takes up to 25 s. */
export type AlarmName = "instant" | "brief" | "slow";

const METHODS = [
  "read",
  "readSlowly",
  "report",
  "add",
  "addCached",
  "addTwo",
  "addAndThrow",
  "addAndTell",
  "addAndStop",
  "clear",
  "send",
  "receive",
  "stream",
  "follow",
  "remind",
  "cancel",
  "beginChore",
] as const;

/**
 * A stored actor with every kind of work. It reports each write to the journal, and each of its outputs shows a value.
 * The parameter `call` is the id of the call in the call log.
 */
export class Ledger extends DistributedActor.with(...METHODS, { queries: ["query", "querySlowly", "queryLog"] }) {
  readonly #key: string;
  readonly #scene: Scene;
  readonly #outlets: Outlets;
  readonly #instance: Instance;
  readonly #stopped = new AbortController();
  #cache: Reading | undefined;
  /** The first write of the last `addTwo`, and when that method has ended. */
  #draft: { readonly first: Write; readonly endsAt: number } | undefined;

  constructor(key: string, scene: Scene, outlets: Outlets) {
    super();
    this.#key = key;
    this.#scene = scene;
    this.#outlets = outlets;
    this.#instance = { key, node: outlets.node, slowWork: 0 };
  }

  override onStart(): void {
    this.#scene.instances.starts(this.#instance);
  }

  override onWritesUndone(): void {}

  onPassivate(): undefined {
    if (BUSY_KEYS.includes(this.#key) && this.#happens(0.3)) this.#write();
  }

  override onStop(): void {
    this.#stopped.abort();
    this.#scene.instances.stops(this.#instance);
  }

  query(register: Register): Reading {
    const reading = this.#read(register);
    if (register === "cached") this.#cache ??= reading;
    return reading;
  }

  async querySlowly(): Promise<Reading> {
    await this.#wait();
    return this.#read();
  }

  queryLog(): Promise<number[]> {
    return this.#log.slice(0);
  }

  read(call: number): Reading {
    this.#begin(call);
    return this.#read();
  }

  async readSlowly(call: number): Promise<Reading> {
    const reading = this.read(call);
    await this.#wait();
    return reading;
  }

  /** Publishes the value, perhaps after the process has paused in the middle of the method. */
  async report(call: number): Promise<Reading> {
    const { journal, world } = this.#scene;
    const { node, publish } = this.#outlets;
    this.#begin(call);
    await (world.blockNext.delete(node) ? world.pause(node, between(world.random, 5_000, 20_000)) : this.#wait());
    const reading = this.#read();
    await this.#slowly(publish(reading));
    journal.see(reading, "a published message");
    return reading;
  }

  add(call: number): Reading {
    this.#begin(call);
    this.#write({ call });
    return this.#read();
  }

  addCached(call: number): Reading {
    this.#begin(call);
    this.#write({ call }, this.#cache ?? this.#read("cached"));
    this.#cache = undefined;
    return this.#read("cached");
  }

  /** Writes and awaits. Then it throws, or writes again. */
  async addTwo(call: number, sendsTo?: string): Promise<Reading> {
    const before = this.read(call);
    const first = this.#write({ call, ...(sendsTo && { sendsTo }) });
    first.rest = "unfinished";
    this.#draft = { first, endsAt: Infinity };
    if (this instanceof ReentrantLedger) this.#allowEarlyCommit();
    if (this.#happens(0.2)) this.#setAlarm("instant");
    if (this.#happens(0.15)) await this.#flush();
    await this.#wait();
    this.#draft = { first, endsAt: this.#scene.world.now };
    first.rest = this.#happens(0.4) ? "thrown" : this.#write();
    if (first.rest === "thrown") throw errorWith(before);
    return this.#read();
  }

  addAndThrow(call: number): Reading {
    const before = this.read(call);
    this.#write({ call }).rest = "thrown";
    if (this.#happens(0.3)) void failureOf(this.#outlets.call(this.#read()));
    throw errorWith(before);
  }

  async addAndTell(call: number, outlet: "call" | "publish"): Promise<Reading> {
    const reading = this.add(call);
    const told = failureOf(this.#outlets[outlet](reading));
    if (this.#scene.load === "everything" && this.#happens(0.3)) await this.#slowly(told);
    return reading;
  }

  addAndStop(call: number): Reading {
    void this.context.stop();
    return this.add(call);
  }

  clear(call: number): Reading {
    this.#scene.journal.write(this.read(call), { clears: true }, this.#outlets.node.host);
    this.#storage.clear();
    return this.#read();
  }

  send(call: number, sendsTo: string): Reading {
    this.#begin(call);
    this.#write({ call, sendsTo });
    return this.#read();
  }

  /** An expected error rejects the send. After another error, the send is repeated. */
  receive(sent: number): void {
    this.#scene.instances.works(this.#instance);
    const write = this.#write({ receives: sent });
    if (!this.#happens(0.2)) return;
    write.rest = "thrown";
    throw Object.assign(new Error("the receiver fails"), { expected: this.#happens(0.5) });
  }

  onSendFailed({ args: [sent] }: FailedSend<[sent: number]>): void {
    this.#write({ compensates: sent });
  }

  async *stream(): AsyncGenerator<Reading> {
    for (let count = 0; count < 3; count++) {
      this.#allowEarlyCommit();
      this.#write();
      yield this.#read();
      await this.#wait();
    }
  }

  async *follow(from: number): AsyncGenerator<[position: number, write: number]> {
    yield* followList(this.#log, from);
  }

  remind(call: number, name: AlarmName): Reading {
    this.#setAlarm(name);
    return this.add(call);
  }

  cancel(call: number, name: AlarmName): Reading {
    this.#forgetAlarm(name);
    this.#storage.deleteAlarm(name);
    return this.add(call);
  }

  onAlarm(name: AlarmName): void | Promise<void> {
    const { instances, world } = this.#scene;
    const { node } = this.#outlets;
    const at = this.#pending[name];
    const about = `${this.#key} on ${node.host} handles the alarm ${name}, which is set to ${at}`;
    world.tell(about);
    if (at !== undefined) world.probe?.alarmFired(`${this.#key} ${name} ${at}`, this.context.now() - at);
    instances.works(this.#instance);
    // In a reentrant actor, another call can commit the writes of a handler before that has returned.
    const isDue = this instanceof ReentrantLedger || (at !== undefined && at <= this.context.now());
    if (!isDue) world.violate(GUARANTEES.alarmDue, about);
    if (name === "instant") return this.#endAlarm(name, at);
    const work = name === "slow" ? this.#slowly(world.sleep(node, between(world.random, 2_000, 25_000))) : this.#wait();
    return work.then(() => this.#endAlarm(name, at));
  }

  beginChore(call: number, chore: Chore, runner: "task" | "timer"): Reading {
    const reading = this.read(call);
    if (runner === "timer") this.context.clock.schedule(5, () => void failureOf(this.#do(chore, this.#stopped.signal)));
    else startTask(this.context.storage, chore);
    if (runner === "task" && chore === "count") this.#storage.set("isCounting", true);
    return reading;
  }

  async onTask(chore: Chore, { signal }: TaskRun): Promise<void> {
    await this.#do(chore, signal);
    if (chore === "count") this.#storage.delete("isCounting");
  }

  async #do(chore: Chore, signal: AbortSignal): Promise<void> {
    for (let round = 0; round < 4; round++) {
      signal.throwIfAborted();
      const reading = chore === "copy" || chore === "report" ? this.#read() : undefined;
      if (reading !== undefined) this.#allowEarlyCommit();
      await this.#wait();
      signal.throwIfAborted();
      if (chore === "count" || chore === "copy") this.#write({ restsOn: reading?.found ?? null }, this.#read("side"));
      else if (reading !== undefined) {
        this.#allowEarlyCommit();
        void failureOf(this.#outlets.publish(reading));
      }
    }
  }

  /** Some alarms are due at once, and some after the actor has become idle. */
  #setAlarm(name: AlarmName): void {
    const { load, world } = this.#scene;
    const isLate = load === "everything" && name !== "slow" && this.#happens(0.4);
    const at = Math.round(this.context.now() + between(world.random, -100, isLate ? 20_000 : 2_000));
    this.#storage.set("pending", { ...this.#pending, [name]: at });
    this.#storage.setAlarm(name, at);
  }

  #endAlarm(name: AlarmName, at: number | undefined): void {
    // A call has replaced or cancelled the alarm meanwhile.
    if (this.#pending[name] !== at) return;
    this.#forgetAlarm(name);
    const write = this.#write();
    if (name === "instant" && this.#happens(0.1)) {
      write.rest = "thrown";
      throw new Error("the alarm fails");
    }
    if (name !== "slow" && this.#happens(0.3)) this.#setAlarm(name);
    else if (this.#happens(0.4)) void failureOf(this.#outlets.publish(this.#read()));
  }

  #forgetAlarm(name: AlarmName): void {
    const { [name]: _, ...others } = this.#pending;
    this.#storage.set("pending", others);
  }

  #begin(call: number): void {
    this.#scene.instances.works(this.#instance);
    this.#scene.calls.begins(call);
  }

  #read(register: Register = "head"): Reading {
    const found = this.#storage.get(this.#nameOf(register)) ?? null;
    return { key: this.#key, register, found, since: this.#scene.journal.moment() };
  }

  #write(cause: Cause = {}, replaced = this.#read()): Write {
    const write = this.#scene.journal.write(replaced, cause, this.#outlets.node.host);
    this.#storage.set(this.#nameOf(write.register), write.id);
    if (write.register === "head" && BUSY_KEYS.includes(this.#key)) this.#log.append(write.id);
    if (cause.sendsTo !== undefined) this.context.storage.send(this.#outlets.ledger(cause.sendsTo)).receive(write.id);
    return write;
  }

  async #flush(): Promise<void> {
    const reading = this.#read();
    this.#allowEarlyCommit();
    await this.#slowly(this.#storage.flush());
    this.#scene.journal.see(reading, "the code after flush()");
  }

  #allowEarlyCommit(): void {
    // Other work can still touch the draft between the last statement of a method and the settling of its promise.
    if (this.#draft !== undefined && this.#scene.world.now <= this.#draft.endsAt)
      this.#draft.first.mayCommitEarly = true;
  }

  async #slowly(work: Promise<unknown>): Promise<void> {
    this.#instance.slowWork++;
    await work.finally(() => this.#instance.slowWork--);
  }

  #wait(): Promise<void> {
    const { world } = this.#scene;
    return world.sleep(this.#outlets.node, between(world.random, 0, world.random() < 0.4 ? 10 : 400));
  }

  /** Decides on an error or on further work. Both end when the program has to come to rest. */
  #happens(share: number): boolean {
    const { load, world } = this.#scene;
    return !world.isOver && load !== "reads" && world.random() < share;
  }

  #nameOf(register: Register): Register | "migratedHead" {
    return register === "head" && this.context.storage.migrations === 1 ? "migratedHead" : register;
  }

  get #storage() {
    return this.context.storage.as<Values>();
  }

  get #log() {
    return this.context.storage.list<number>("log");
  }

  get #pending(): Values["pending"] {
    return this.#storage.get("pending") ?? {};
  }
}

export class ReentrantLedger extends Ledger {
  static readonly reentrant = true;
}
