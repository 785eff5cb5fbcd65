import type { ClusterSettings } from "@rollcall/cluster";
import { type ActorRef, type CallInterceptor, withOptions } from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import {
  failureOf,
  type MisbehavingNode,
  type MisbehavingProgram,
  type MisbehavingWorld,
} from "../misbehaving/misbehaving-world.ts";
import { between, pick } from "../misbehaving/plan.ts";
import { TRANSFER_RULES } from "../misbehaving/rules.ts";
import { GUARANTEES } from "../stored/rules.ts";
import type { StoredWallets } from "./stored-wallets.ts";
import { ReentrantWallet, typeOf, WALLETS, Wallet } from "./wallet.ts";

/** Longer than a repetition can be delayed by a partition. In milliseconds. */
export const RECEIPT_LIFETIME_MS = 80_000;
/** The share of the deliveries that are held up on their way. */
const LATE_SHARE = 0.1;

type Keyed = (wallet: ActorRef<Wallet>, call: number) => Promise<string>;

/** All nodes host and call wallets, which have a list and send money to each other. */
export class WalletsProgram implements MisbehavingProgram {
  readonly #world: MisbehavingWorld;
  readonly #stored: StoredWallets;
  readonly #storeOf: (node: MisbehavingNode) => Store;
  readonly #refs = new Map<MisbehavingNode, (key: string) => ActorRef<Wallet>>();
  /** The key of each call that has had a result. */
  readonly #confirmed = new Map<number, string>();
  #calls = 0;

  constructor(world: MisbehavingWorld, stored: StoredWallets, storeOf: (node: MisbehavingNode) => Store) {
    this.#world = world;
    this.#stored = stored;
    this.#storeOf = storeOf;
  }

  /** Later sends overtake a late one, and so do the copies that the next instance of its sender delivers. */
  configure(settings: ClusterSettings): void {
    const world = this.#world;
    const call: CallInterceptor["call"] = async ({ method, node: name }, next) => {
      const isLate = method === "credit" && world.random() < LATE_SHARE;
      const node = isLate && world.nodes.find(({ system }) => String(system.cluster.self) === name);
      if (node) await world.sleep(node, between(world.random, 0, 4_000));
      return await next();
    };
    settings.actors.interceptors = [{ call }];
  }

  start(node: MisbehavingNode): void {
    const { random } = this.#world;
    const idleMs = pick(random, [500, 3_000, 120_000]);
    const options = { store: this.#storeOf(node), idleMs, receiptLifetimeMs: RECEIPT_LIFETIME_MS };
    const plain = entities(node.system).host("plain", { ...options, actor: Wallet }, random);
    const reentrant = entities(node.system).host("reentrant", { ...options, actor: ReentrantWallet }, random);
    this.#refs.set(node, (key) => (typeOf(key) === "plain" ? plain : reentrant).get(key));
  }

  begin(): void {
    const { cluster, random } = this.#world;
    // Bursts of calls to one wallet, so that calls run while a commit or a send is on its way.
    this.#world.repeat(500, (node) => {
      const [key, to] = [pick(random, WALLETS), pick(random, WALLETS)];
      for (let left = pick(random, [1, 4, 8]); left > 0; left--) {
        cluster
          .clockOf(node.system)
          .schedule(between(random, 0, 80), () => void this.#watch(this.#call(node, key, to)));
      }
    });
  }

  async checkAtRest(): Promise<void> {
    const world = this.#world;
    for (const [call, key] of this.#confirmed) this.#requireStored(call, key);
    for (const key of WALLETS) {
      const failure = await world.cluster.clock.settle(failureOf(this.#read(pick(world.random, world.active), key)));
      if (failure !== undefined) world.violate(TRANSFER_RULES.reads, `${key} cannot be read: ${failure.message}`);
    }
  }

  #call(node: MisbehavingNode, key: string, to: string): Promise<void> {
    const { random } = this.#world;
    const wallet = this.#ref(node, key);
    const keyed = (run: Keyed) => () => this.#callTwice(node, key, run);
    const transfer = keyed((ref, call) => ref.transfer(call, to));
    const append = keyed((ref, call) => ref.append(call));
    return pick(random, [
      ...[transfer, transfer, transfer, transfer, append, append],
      keyed((ref, call) => ref.commitEarly(call)),
      keyed((ref, call) => (call % 2 === 0 ? ref.refuse(call, to) : ref.commitEarly(call))),
      () => (random() < 0.2 ? wallet.clear() : wallet.trim(pick(random, [0, 30, 100, 200]))),
      () => this.#read(node, key),
      () => wallet.rest(),
    ])();
  }

  /** The reference repeats a call by itself. Like an impatient client, any node repeats it once more. */
  #callTwice(first: MisbehavingNode, key: string, run: Keyed): Promise<void> {
    const world = this.#world;
    const call = ++this.#calls;
    const results = new Set<string>();
    const attempt = async (node: MisbehavingNode) => {
      results.add(await run(withOptions(this.#ref(node, key), { idempotencyKey: `call ${call}` }), call));
      this.#confirmed.set(call, key);
      this.#requireStored(call, key);
      if (results.size > 1) world.violate(TRANSFER_RULES.callOnce, `the call ${call} to ${key} has two results`);
    };
    world.cluster.clock.schedule(between(world.random, 0, pick(world.random, [50, 15_000])), () => {
      const { active } = world;
      if (active.length > 0 && !world.isOver) void this.#watch(attempt(pick(world.random, active)));
    });
    return attempt(first);
  }

  async #read(node: MisbehavingNode, key: string): Promise<void> {
    const { random } = this.#world;
    const { expected, found } = await this.#ref(node, key).read(pick(random, [0, 70, -70]), random() < 0.3);
    if (String(found) === String(expected)) return;
    this.#world.violate(
      TRANSFER_RULES.reads,
      `${key} has read ${found.length} entries, and not its ${expected.length}`,
    );
  }

  /** Any call may fail, but none for a missing page. */
  async #watch(call: Promise<void>): Promise<void> {
    const failure = await failureOf(call);
    if (failure !== undefined) this.#world.tell(`a call fails with ${failure.code}: ${failure.message}`);
    if (failure?.code === "UNDECODABLE") this.#world.violate(TRANSFER_RULES.reads, failure.message);
  }

  #requireStored(call: number, key: string): void {
    if (this.#stored.of(key).books.calls.includes(call)) return;
    this.#world.violate(GUARANTEES.kept, `the store does not have the call ${call} to ${key}`);
  }

  #ref(node: MisbehavingNode, key: string): ActorRef<Wallet> {
    return (this.#refs.get(node) as (key: string) => ActorRef<Wallet>)(key);
  }
}
