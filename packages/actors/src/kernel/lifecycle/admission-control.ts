import type { Clock } from "@rollcall/core";
import type { TurnScheduler } from "@rollcall/core/internal";
import { queueMicrotask } from "@rollcall/core/internal";
import { type Delivery, REPEATED_SEND } from "../calls/delivery.js";
import type { ActorGroup } from "./actor-group.js";
import { hasWaitedLong, LoadShedder } from "./load-shedder.js";
import { Mailbox } from "./mailbox.js";
import type { NodeOverload } from "./node-overload.js";
import type { WaitingBytes } from "./waiting-bytes.js";

/** Maximum size of the calls that wait although the actor is not busy, in bytes. The rest stays with its sender. */
const MAX_WAITING_BYTES = 16 * 1024 * 1024;

/** Why a call cannot wait: the number of waiting calls, their size, their time, or an overloaded node. */
export type Limit = "calls" | "bytes" | "time" | "node";

interface AdmissionNode {
  readonly turns: TurnScheduler;
  readonly time: number;
  readonly clock: Clock;
  readonly waitingBytes: WaitingBytes;
  readonly overload: NodeOverload;
}

interface AdmissionCell {
  readonly group: ActorGroup;
  isBusy(): boolean;
  refuse(call: Delivery, limit: Limit): void;
}

/** Decides which calls may wait for one actor, and keeps them. A cell has an admission control only while it needs one. */
export class MailboxAdmission {
  /** A field instead of a getter, because the cell reads it several times for each call. */
  hasCalls = false;
  readonly #cell: AdmissionCell;
  readonly #node: AdmissionNode;
  readonly #mailboxSize: number;
  /** Undefined instead of empty. */
  #mailbox: Mailbox | undefined;
  /** Exists while calls wait long. */
  #shedder: LoadShedder | undefined;
  #delayed = 0;

  constructor(cell: AdmissionCell, node: AdmissionNode, mailboxSize: number) {
    this.#cell = cell;
    this.#node = node;
    this.#mailboxSize = mailboxSize;
  }

  /** Number of calls in the mailbox. */
  get waiting(): number {
    return this.#mailbox === undefined ? 0 : this.#mailbox.length;
  }

  get queued(): Iterable<Delivery> {
    return this.#mailbox ?? [];
  }

  longestTimeoutMs(): number {
    return [...(this.#mailbox ?? [])].reduce((longest, { timeoutMs = 0 }) => Math.max(longest, timeoutMs), 0);
  }

  /** Whether a call is in the mailbox, apart from the repetitions of sends. */
  hasNewCalls(): boolean {
    for (const { method } of this.#mailbox ?? []) if (method !== REPEATED_SEND) return true;
    return false;
  }

  /** Number of calls that wait outside the mailbox, for room for their responses. */
  get delayed(): number {
    return this.#delayed;
  }

  /** Whether the admission control holds neither calls nor measurements. */
  get isUnused(): boolean {
    return this.#mailbox === undefined && this.#shedder === undefined && this.#delayed === 0;
  }

  has(nodeId: string | undefined, number: number): boolean {
    for (const call of this.#mailbox ?? []) if (call.number === number && call.from?.id === nodeId) return true;
    return false;
  }

  /**
   * Decides whether a call that cannot start now waits, stays with its sender until the next turn, or exceeds a limit.
   *
   * @param startedInTurn the turn of the event loop in which the actor started its last call
   */
  decide(call: Delivery, startedInTurn: number): "wait" | "nextTurn" | Limit {
    const { time, turns } = this.#node;
    if (this.#mailbox?.hasGivenUp === true && this.#limitFor(call) !== undefined) this.sweep();
    const limit = this.#limitFor(call);
    if (limit !== undefined || (this.#mailbox?.bytes ?? 0) > MAX_WAITING_BYTES) {
      // A call that started in this turn may end before the next one.
      if (!this.#cell.isBusy() || startedInTurn === turns.turn) return "nextTurn";
    }
    if (limit !== undefined) return limit;
    if (this.#shedder?.admits(call, time) === false) return "time";
    call.waitsSince ??= time;
    return "wait";
  }

  push(call: Delivery): void {
    this.#mailbox ??= new Mailbox(this.#cell.group, this.#node.waitingBytes);
    this.#mailbox.push(call);
    this.hasCalls = true;
  }

  /** Removes the first call. @returns undefined if it was given up or refused, or all calls were shed */
  next(): Delivery | undefined {
    if (this.#shedder !== undefined) this.#shed(this.#shedder, this.#mailbox as Mailbox);
    const call = this.#mailbox?.shift();
    this.#dropEmptyMailbox();
    if (call === undefined || call.isGivenUp === true) return undefined;
    if (hasWaitedLong(call, this.#node.time)) {
      if (this.#node.overload.refuses(call, this.#node.time)) {
        this.#refuseSoon([call], "node");
        return undefined;
      }
      this.#shedder ??= new LoadShedder();
    }
    this.#shedder?.began(call, this.#node.clock.now());
    return call;
  }

  /** Removes all calls. @returns the calls that were not given up */
  drain(): Delivery[] {
    const calls = this.#mailbox?.drain() ?? [];
    this.#dropEmptyMailbox();
    return calls;
  }

  /** A call has timed out while the actor was waiting for its turn. */
  noteMissedTurn(): void {
    const first = this.#mailbox?.first;
    if (first?.isGivenUp === true) this.#node.overload.missed(first.timeoutMs ?? 0, this.#node.time);
  }

  noteGivenUp(): void {
    this.#mailbox?.noteGivenUp();
    this.#dropEmptyMailbox();
  }

  /** Removes the calls that were given up, and the refused ones. */
  sweep(refused?: ReadonlySet<Delivery>): void {
    this.#mailbox?.sweep(refused);
    this.#dropEmptyMailbox();
  }

  /** The limit that keeps a call from waiting for room for its response. */
  limitOfDelay(call: Delivery): Limit | undefined {
    if (this.#delayed >= this.#mailboxSize) return "calls";
    return this.#node.waitingBytes.admits(undefined, call) ? undefined : "bytes";
  }

  /** Counts a call until there is room for its response. */
  delay(call: Delivery, onRoom: () => void): void {
    this.#delayed++;
    this.#node.waitingBytes.add(call.bytes);
    call.wait?.(() => {
      this.#delayed--;
      this.#node.waitingBytes.add(-call.bytes);
      onRoom();
    });
  }

  /** Ends an overload, unless the actor still has something to do. */
  rest(): void {
    if (this.#shedder === undefined || this.#mailbox !== undefined || this.#cell.isBusy()) return;
    if (!this.#shedder.rest(this.#node.clock.now())) this.#shedder = undefined;
  }

  /** The limit that keeps a call out of the mailbox. */
  #limitFor(call: Delivery): Limit | undefined {
    if ((this.#mailbox?.length ?? 0) >= this.#mailboxSize && this.#cell.isBusy()) return "calls";
    if (this.#node.waitingBytes.admits(this.#mailbox, call)) return undefined;
    return this.#mailbox === undefined && !this.#cell.isBusy() ? undefined : "bytes";
  }

  #shed(shedder: LoadShedder, mailbox: Mailbox): void {
    const refused = shedder.review(mailbox, this.#node.clock.now());
    if (refused.size === 0) return;
    this.sweep(refused);
    this.#refuseSoon([...refused], "time");
  }

  #refuseSoon(calls: readonly Delivery[], limit: Limit): void {
    // Later, because the scheduler may run other work at once, and no call must overtake the next one.
    queueMicrotask(() => this.#node.turns.each(calls, (call) => this.#cell.refuse(call, limit)));
  }

  #dropEmptyMailbox(): void {
    if (this.#mailbox?.length !== 0) return;
    this.#mailbox = undefined;
    this.hasCalls = false;
  }
}
