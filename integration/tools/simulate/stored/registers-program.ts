import { type ActorRef, isSafeToRepeat } from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { topic } from "@rollcall/topics";
import {
  failureOf,
  type MisbehavingNode,
  type MisbehavingProgram,
  type MisbehavingWorld,
} from "../misbehaving/misbehaving-world.ts";
import { between, pick } from "../misbehaving/plan.ts";
import type { Value } from "./linearizability.ts";
import { REJECTION, Register } from "./register.ts";
import { RegisterHistory } from "./register-history.ts";

const SINGLETON = "register";
export const REGISTERS = [SINGLETON, "a", "b", "c", "d"];

/** All nodes host registers, and call them from wherever they are: also while they are paused, down or cut off. */
export class RegistersProgram implements MisbehavingProgram {
  readonly history: RegisterHistory;
  /** Set while the steps need all instances to stay, which a write in an outage would end. */
  isReadOnly = false;
  readonly #world: MisbehavingWorld;
  readonly #storeOf: (node: MisbehavingNode) => Store;
  readonly #refs = new Map<MisbehavingNode, (key: string) => ActorRef<Register>>();
  /** The value of each key that a caller has found or written last. */
  readonly #known = new Map<string, Value>();

  constructor(world: MisbehavingWorld, storeOf: (node: MisbehavingNode) => Store) {
    this.#world = world;
    this.#storeOf = storeOf;
    this.history = new RegisterHistory(world);
  }

  start(node: MisbehavingNode): void {
    const world = this.#world;
    const { system } = node;
    const store = this.#storeOf(node);
    const messages = topic<null>(system, "registers");
    const around = { world, node, history: this.history, publish: () => messages.publish(null) };
    const refs = entities(system).host("register", { actor: Register, store }, around);
    const singleton = system.singleton.host(SINGLETON, { actor: Register, store }, SINGLETON, around);
    this.#refs.set(node, (key) => (key === SINGLETON ? singleton : refs.get(key)));
    const next = () => {
      if (world.isOver || !world.cluster.isRunning(system)) return;
      void this.#call(node, pick(world.random, REGISTERS));
      world.cluster.clockOf(system).schedule(between(world.random, 0, 300), next);
    };
    next();
  }

  /** Resolves with whether the read was confirmed. */
  read(node: MisbehavingNode, key: string): Promise<boolean> {
    return this.#record(node, key, "a read", {}, (register) => register.read());
  }

  /** Resolves with whether the write was confirmed. */
  write(node: MisbehavingNode, key: string, expiresInMs?: number): Promise<boolean> {
    const written = this.history.newValue();
    if (expiresInMs !== undefined) this.history.expiring.add(written);
    return this.#record(node, key, "a write", { written }, (register) => register.write(written, expiresInMs));
  }

  #call(node: MisbehavingNode, key: string): Promise<unknown> {
    const { random } = this.#world;
    const choice = this.isReadOnly ? 0 : random();
    if (choice < 0.55) return this.read(node, key);
    if (choice < 0.7) return failureOf(this.#ref(node, key).tell());
    if (choice < 0.78) return this.write(node, key);
    if (choice < 0.87) return this.write(node, key, Math.round(between(random, 0, 3_000)));
    if (choice < 0.9) return this.#record(node, key, "a deletion", { written: null }, (register) => register.remove());
    const swap = { found: random() < 0.5 ? (this.#known.get(key) ?? null) : -1, written: this.history.newValue() };
    return this.#record(node, key, "a swap", swap, (register) => register.swap(swap.found, swap.written));
  }

  async #record(
    node: MisbehavingNode,
    key: string,
    what: string,
    effect: { readonly found?: Value; readonly written?: Value },
    call: (register: ActorRef<Register>) => Promise<Value>,
  ): Promise<boolean> {
    const end = this.history.begin(key, `${what} of ${node.host}`, effect);
    try {
      const found = await call(this.#ref(node, key));
      end({ found, written: effect.written });
      this.#known.set(key, effect.written === undefined ? found : effect.written);
      return true;
    } catch (error) {
      const found = REJECTION.exec(String(error))?.[1];
      if (found !== undefined) end({ found: JSON.parse(found) as Value });
      else if (isSafeToRepeat(error)) end(undefined);
      if (found === undefined) this.#world.tell(`${key}: ${what} of ${node.host} fails: ${error}`);
      return false;
    }
  }

  #ref(node: MisbehavingNode, key: string): ActorRef<Register> {
    return (this.#refs.get(node) as (key: string) => ActorRef<Register>)(key);
  }
}
