import { stoppingOf } from "@rollcall/cluster/internal";
import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { type EntityRefs, entities } from "@rollcall/entities";
import { deadlinesOf } from "../../../../packages/cluster/src/shutdown/shutdown-options.js";
import { failureOf, type MisbehavingNode, type MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { Account, AccountWithTasks, Room } from "./actors.ts";
import type { Application } from "./application-plan.ts";
import type { Audit } from "./audit.ts";
import { ACCOUNTS } from "./traffic.ts";
import type { Call, Host, Work } from "./work.ts";

const CONNECTIONS = 10;
/** The load balancer notices after this time that a node is not ready. */
const NOTICE_MS = 1_000;
const IDLE_MS = 3_600_000;

/** One process of the application: a server behind a load balancer, a connection pool, and the entities. */
export class AppNode implements Host {
  readonly name: string;
  readonly clock: Clock;
  readonly room: EntityRefs<Room>;
  readonly account: EntityRefs<Account>;
  /** Whether the load balancer sends requests. */
  isReady = false;
  readonly #world: MisbehavingWorld;
  readonly #node: MisbehavingNode;
  readonly #app: Application;
  readonly #audit: Audit;
  /** When each connection of the pool is free. */
  readonly #freeAt = Array<number>(CONNECTIONS).fill(0);
  #requests = 0;

  constructor(world: MisbehavingWorld, node: MisbehavingNode, app: Application, audit: Audit) {
    this.#world = world;
    this.#node = node;
    this.#app = app;
    this.#audit = audit;
    this.name = node.host;
    this.clock = world.cluster.clockOf(node.system);
    const types = entities(node.system);
    const account = app.tasks > 0 ? AccountWithTasks : Account;
    this.room = types.host("room", { actor: Room, reentrant: app.reentrant, idleMs: IDLE_MS }, this, audit);
    this.account = types.host("account", { actor: account, store: true, idleMs: IDLE_MS }, this);
  }

  owns(room: string): boolean {
    return this.room.ownerOf(room) === String(this.#node.system.cluster.self);
  }

  /** Handles a request with one call. Never rejects. */
  async request(call: Call): Promise<void> {
    this.#requests++;
    await this.watch(call, this.#call(call));
    this.#requests--;
  }

  /** Reports a failure of the call to the audit. */
  async watch(call: Call, result: Promise<unknown>): Promise<void> {
    const failure = await failureOf(result);
    if (failure !== undefined) this.#audit.failed(call, `On ${this.name}: ${failure.message}`);
  }

  async perform({ ms = 0, next, queryMs = 0 }: Work): Promise<void> {
    if (queryMs > 0) await this.#query(queryMs);
    if (ms > 0) await (ms === Infinity ? new Promise(() => {}) : sleep(this.clock, ms));
    if (next !== undefined) await this.#call(next);
  }

  hookOf(key: string): Work {
    const { hookCalls, hookMs, queryMs } = this.#app;
    const account = `k${Number(key.slice(1)) % ACCOUNTS}`;
    return { queryMs, ms: hookMs, next: hookCalls ? { type: "account", key: account } : undefined };
  }

  /** Ends the process. `gracefulShutdown` uses real time, so this method repeats its steps in virtual time. */
  async stop(): Promise<void> {
    const [world, { system }, { graceMs }] = [this.#world, this.#node, this.#app];
    const { clock } = world.cluster;
    const stopping = stoppingOf(system);
    const signalAt = world.now;
    const deadlines = graceMs > 0 ? deadlinesOf(graceMs) : { drain: 0, requests: Infinity, leave: Infinity };
    const until = (deadline: number) => signalAt + deadline - world.now;
    world.tell(`${this.name} gets the signal`);
    if (graceMs > 0) {
      stopping.beginDraining?.();
      await sleep(clock, NOTICE_MS);
    }
    this.isReady = false;
    await sleep(clock, until(deadlines.drain));
    while (this.#requests > 0 && until(deadlines.requests) > 0) await sleep(clock, 50);

    world.tell(`${this.name} leaves`);
    this.#node.leavesAt = world.now;
    const withinMs = until(deadlines.leave);
    this.#audit.leaves(this, withinMs);
    await (graceMs > 0 ? stopping.leave(withinMs) : system.shutdown());
    const { lostStates = 0 } = await system.terminated;
    world.cluster.clockOf(system).kill();
    this.#audit.ended(this, lostStates, graceMs > 0 ? until(graceMs) : Infinity);
  }

  async #call(call: Call): Promise<void> {
    if (call.type === "room") await this.room.get(call.key).add(call);
    else await this.#audit.checkCount(call.key, () => this.account.get(call.key).add(call));
  }

  #query(ms: number): Promise<unknown> {
    const now = this.clock.now();
    const freeAt = Math.min(...this.#freeAt);
    const endsAt = Math.max(freeAt, now) + ms;
    this.#freeAt[this.#freeAt.indexOf(freeAt)] = endsAt;
    return sleep(this.clock, endsAt - now);
  }
}
