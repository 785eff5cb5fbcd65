import { type ActorRef, withOptions } from "@rollcall/cluster/actors";
import { failureOf, type MisbehavingNode } from "../../misbehaving/misbehaving-world.ts";
import { between, pick } from "../../misbehaving/plan.ts";
import type { Reading } from "../checks/journal.ts";
import { BUSY_KEYS, QUIET_KEYS, SINGLETON } from "./keys.ts";
import { type AlarmName, CHORES, type Ledger, type Outlets } from "./ledger.ts";
import type { Scene } from "./scene.ts";
import { REGISTERS } from "./values.ts";

export type Request = (ledger: ActorRef<Ledger>, call: number) => Promise<Reading>;
type Choice = readonly [weight: number, act: () => Promise<unknown>];

export const READ: Request = (ledger, call) => ledger.read(call);
export const ADD: Request = (ledger, call) => ledger.add(call);

/** The calls of one node. The node also calls while it joins, leaves, is down or is cut off. */
export class Caller {
  readonly ledger: Outlets["ledger"];
  readonly #node: MisbehavingNode;
  readonly #scene: Scene;

  constructor(scene: Scene, { ledger, node }: Outlets) {
    this.ledger = ledger;
    this.#node = node;
    this.#scene = scene;
  }

  /** Makes random calls until the steps are over. A cluster of any size gets about 10 calls a second. */
  async run(): Promise<void> {
    const { world } = this.#scene;
    const { cluster, plan, random } = world;
    while (!world.isOver && cluster.isRunning(this.#node.system)) {
      const isBusy = random() < 0.2;
      const key = pick(random, isBusy ? BUSY_KEYS : QUIET_KEYS);
      // In a burst, calls run while a commit is on its way.
      for (let left = isBusy ? pick(random, [1, 2, 7]) : 1; left > 0; left--) {
        const writes = this.#scene.load === "reads" ? [] : isBusy ? this.#busyWork(key) : this.#quietWork(key);
        this.#choose([...this.#reads(key), ...writes]);
        if (left > 1) await world.sleep(this.#node, between(random, 0, 5));
      }
      await world.sleep(this.#node, between(random, 0, 300 * plan.size));
    }
  }

  /** Resolves with whether the call has succeeded. */
  call(key: string, request: Request): Promise<boolean> {
    const { calls } = this.#scene;
    const call = calls.create(this.#node, key);
    return calls.follow(call, request(this.ledger(key), call.id));
  }

  #reads(key: string): Choice[] {
    return [
      [8, () => this.call(key, READ)],
      [6, () => this.call(key, (ledger) => ledger.query("head"))],
      [3, () => this.call(key, (ledger, call) => ledger.report(call))],
    ];
  }

  #quietWork(key: string): Choice[] {
    return [
      [3, () => this.call(key, ADD)],
      [1, () => this.call(key, (ledger, call) => ledger.remind(call, "instant"))],
      [1, () => this.call(key, (ledger, call) => ledger.clear(call))],
    ];
  }

  #busyWork(key: string): Choice[] {
    const { load, world } = this.#scene;
    const { random } = world;
    const once = (request: Request) => () => this.call(key, request);
    const anyhow = (request: Request) => (): Promise<unknown> =>
      random() < 0.3 ? this.#repeat(key, request) : this.call(key, request);
    const alarm = pick<AlarmName>(random, ["instant", "brief"]);
    const receiver = pick(random, BUSY_KEYS);
    const flag = random() < 0.5;
    const addTwo = anyhow((ledger, call) => ledger.addTwo(call, flag ? receiver : undefined));
    const beginChore = once((ledger, call) =>
      ledger.beginChore(call, pick(random, CHORES), pick(random, ["task", "timer"] as const)),
    );
    return [
      [10, once((ledger) => ledger.query(pick(random, REGISTERS)))],
      [3, once((ledger) => ledger.querySlowly())],
      [3, once((ledger, call) => ledger.readSlowly(call))],
      [8, anyhow(ADD)],
      [8, once((ledger, call) => ledger.addCached(call))],
      [8, addTwo],
      [4, once((ledger, call) => ledger.addAndThrow(call))],
      [6, anyhow((ledger, call) => ledger.addAndTell(call, flag ? "call" : "publish"))],
      [key === SINGLETON ? 0 : 1, once((ledger, call) => ledger.addAndStop(call))],
      [5, anyhow((ledger, call) => ledger.send(call, receiver))],
      [2, () => failureOf(this.#readStream(key))],
      [5, once((ledger, call) => ledger.remind(call, alarm))],
      [load === "everything" ? 0.5 : 0, once((ledger, call) => ledger.remind(call, "slow"))],
      [2, once((ledger, call) => ledger.cancel(call, alarm))],
      [2, beginChore],
      [10, () => beginChore().then(addTwo)],
    ];
  }

  #choose(choices: readonly Choice[]): void {
    let left = this.#scene.world.random() * choices.reduce((sum, [weight]) => sum + weight, 0);
    for (const [weight, act] of choices) {
      left -= weight;
      if (left < 0) return void act();
    }
  }

  /** Makes a call with an idempotency key. Repeats it after a failure, and sometimes after a success. */
  async #repeat(key: string, request: Request): Promise<void> {
    const { calls, world } = this.#scene;
    const call = calls.create(this.#node, key, true);
    const ledger = withOptions(this.ledger(key), { idempotencyKey: `${call.id}` });
    for (let attempt = 0; attempt < 3 && !world.isOver; attempt++) {
      if ((await calls.follow(call, request(ledger, call.id))) && world.random() < 0.6) return;
      await world.sleep(this.#node, between(world.random, 0, 2_000));
    }
  }

  async #readStream(key: string): Promise<void> {
    for await (const reading of this.ledger(key).stream()) this.#scene.journal.see(reading, "a value of a stream");
  }
}
