import type { Timer } from "@rollcall/core";
import { detached } from "@rollcall/core/internal";
import type { UniqueNode } from "@rollcall/membership/internal";
import { ActorError, type ActorServices, notBegun, type PendingCall } from "../../kernel/index.js";
import type { Mailboxes, MailboxListener } from "./mailboxes.js";
import type { PoolActors, PooledActor } from "./pool-actors.js";
import { isMovable } from "./withdrawal.js";

/** A call without a response for so long may move. Also the time between two reviews. In milliseconds. */
const PATIENCE_MS = 50;
/** One review polls at most so many actors, and notes at most so many calls to each node. */
const MAX = { polls: 16, calls: 256 };

/** Ends an attempt that has left a mailbox before it began. */
export class Recall extends ActorError {
  readonly idle: PooledActor | undefined;

  constructor({ method, to }: PendingCall, idle: PooledActor | undefined) {
    super("MAILBOX_FULL", `${to} is busy, and has not handled ${method}.`, { actor: to.toString(), method });
    this.idle = idle;
    notBegun(this);
  }
}

/**
 * Moves the calls of one pool from mailboxes to idle actors. This node does not see the calls of other nodes, so it
 * polls an actor first: otherwise a call could lose its place in one queue for the end of another.
 *
 * The oldest call moves first, also to another zone or a newly registered actor. A call moves only after its actor's
 * node has confirmed that the call has not begun, so the method need not be idempotent.
 */
export class WorkStealing implements MailboxListener {
  readonly #runtime: ActorServices;
  readonly #key: string;
  readonly #actors: PoolActors;
  readonly #mailboxes: Mailboxes;
  /** The calls that this node has tried to recall, with the actor that was idle. */
  readonly #asked = new WeakMap<PendingCall, PooledActor>();
  /** The actors that were polled and have not responded, by {@link labelOf}. */
  readonly #polled = new Map<string, PooledActor>();
  /** The oldest last. */
  #overdue: PendingCall[] = [];
  #timer: Timer | undefined;
  #cursor = 0;

  constructor(runtime: ActorServices, key: string, actors: PoolActors, mailboxes: Mailboxes) {
    this.#runtime = runtime;
    this.#key = key;
    this.#actors = actors;
    this.#mailboxes = mailboxes;
  }

  /** Must be called when a call is sent. */
  watch(): void {
    this.#timer ??= detached(() => this.#runtime.node.clock.schedule(PATIENCE_MS, () => this.#review()));
  }

  /** Lets an actor take a waiting call, if it is idle. */
  offer(actor: PooledActor): void {
    if (this.#overdue.length === 0 || !this.#actors.mayBeIdle(actor)) return;
    this.#polled.set(labelOf(actor.id.node, actor.id.name), actor);
    this.#mailboxes.poll(this.#key, actor.id);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#overdue = [];
  }

  onIdle(node: UniqueNode, name: string): void {
    const actor = this.#polled.get(labelOf(node, name));
    this.#polled.delete(labelOf(node, name));
    if (actor !== undefined) this.#recallFor(actor);
  }

  onRecall(call: PendingCall, isRecalled: boolean): void {
    const idle = this.#asked.get(call);
    if (isRecalled) this.#mailboxes.callsTo(call.to.node)?.take(call.number)?.reject(new Recall(call, idle));
    else if (idle !== undefined) this.#recallFor(idle);
  }

  #recallFor(idle: PooledActor): void {
    for (let call = this.#overdue.pop(); call !== undefined; call = this.#overdue.pop()) {
      if (this.#mailboxes.callsTo(call.to.node)?.get(call.number) !== call) continue;
      this.#asked.set(call, idle);
      if (this.#mailboxes.recall(this.#key, call)) return;
      this.#asked.delete(call);
    }
  }

  #review(): void {
    const actors = this.#actors.all();
    const nodes = new Map(actors.filter(({ load }) => load > 0).map(({ id }) => [id.node.id, id.node]));
    this.#timer = undefined;
    if (nodes.size > 0) this.watch();
    this.#overdue = [...nodes.values()].flatMap((node) => this.#overdueAt(node));
    this.#overdue.sort((a, b) => b.turn.expiresAt - a.turn.expiresAt || b.number - a.number);
    for (const [label, { rotation }] of this.#polled) if (rotation === undefined) this.#polled.delete(label);
    if (this.#overdue.length === 0) return;
    const idle = actors.filter((actor) => this.#actors.mayBeIdle(actor));
    for (let left = Math.min(MAX.polls, idle.length); left > 0; left--) {
      this.offer(idle[this.#cursor++ % idle.length] as PooledActor);
    }
  }

  #overdueAt(node: UniqueNode): PendingCall[] {
    const { clock, settings } = this.#runtime.node;
    const latest = clock.now() - PATIENCE_MS + settings.callTimeoutMs;
    const found: PendingCall[] = [];
    for (const call of this.#mailboxes.callsTo(node) ?? []) {
      if (call.turn.expiresAt > latest || found.length === MAX.calls) break;
      if (isMovable(call.to, this.#key) && !this.#asked.has(call)) found.push(call);
    }
    return found;
  }
}

function labelOf(node: UniqueNode, name: string): string {
  return `${node.id}/${name}`;
}
