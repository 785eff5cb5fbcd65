import type { UniqueNode } from "@rollcall/membership";
import { Refusal } from "../actor-error.js";
import { titleOf } from "../actor-title.js";
import type { Delivery } from "../calls/delivery.js";
import type { ActorServices } from "../lifecycle/actor-services.js";

/** A call that waits for the slot, or for the next instance of its actor. */
export interface HeldCall {
  readonly call: Delivery;
  readonly from: UniqueNode;
  /** Set if the call asks the slot itself, and no actor. Returns the result. */
  readonly query?: () => unknown;
}

export interface CalledSlot {
  readonly host: { readonly services: ActorServices };
  /** Whether this node runs the slot, or is going to. */
  readonly acceptsCalls: boolean;
  /** Whether it runs the slot, and nothing keeps all of its actors from starting. */
  readonly isOpen: boolean;
  /** Whether calls can be passed to an actor now: it runs, or may start. @param hasOwn whether one is of this node */
  isReady(name: string, hasOwn: boolean): boolean;
  /** Starts an actor unless it runs, and calls `deliver`. @throws why it cannot start */
  withActor(name: string, deliver: () => void): void;
}

/** The calls that have reached a slot and no actor. Each actor has a line of its own, so that none holds up another. */
export class SlotCalls {
  /** Number of calls that wait. */
  size = 0;
  readonly #slot: CalledSlot;
  readonly #lines = new Map<string, HeldCall[]>();
  /** Nodes whose calls are refused, because an earlier one was: they would overtake it. */
  readonly #behind = new Set<string>();

  constructor(slot: CalledSlot) {
    this.#slot = slot;
  }

  take(name: string, held: HeldCall): void {
    if (this.#behind.has(held.from.id) || !this.#slot.acceptsCalls) {
      this.#refuse(name, held);
      return;
    }
    const { mailboxSize } = this.#slot.host.services.node.settings;
    const waiting = () => (this.#slot.isOpen ? (this.#lines.get(name)?.length ?? 0) : this.size);
    if (waiting() >= mailboxSize) this.#dropGivenUp();
    if (waiting() >= mailboxSize) {
      const message = `${waiting()} calls wait for ${titleOf(name)}, and settings.actors.mailboxSize allows no more.`;
      held.call.fail(new Refusal("MAILBOX_FULL", message, { actor: name }));
      return;
    }
    const line = this.#lines.get(name);
    if (line === undefined) this.#lines.set(name, [held]);
    else line.push(held);
    this.size++;
    this.release(name, held.from.id === this.#slot.host.services.node.self.id);
  }

  waitingFor(name: string): number {
    return this.#lines.get(name)?.filter(({ call }) => call.isGivenUp !== true).length ?? 0;
  }

  /** A node repeats the calls that were refused, before later ones; or it is gone. */
  resume(nodeId: string): void {
    this.#behind.delete(nodeId);
  }

  /** Passes on the calls for one actor, if it is ready. */
  release(name: string, hasOwn?: boolean): void {
    const { services } = this.#slot.host;
    const line = this.#lines.get(name);
    const isOwn = ({ from }: HeldCall) => from.id === services.node.self.id;
    if (line === undefined || !this.#slot.isReady(name, hasOwn ?? line.some(isOwn))) return;
    this.#lines.delete(name);
    this.size -= line.length;
    const calls = line.filter(({ call }) => call.isGivenUp !== true);
    if (calls[0]?.query !== undefined) for (const held of calls.splice(0)) this.#answer(held);
    if (calls.length === 0) return;
    try {
      this.#slot.withActor(name, () => {
        for (const held of calls) {
          // Without room for the call, its caller repeats it.
          if (this.#behind.has(held.from.id) || !services.deliver(name, held.call, held.from)) this.#refuse(name, held);
        }
      });
    } catch (error) {
      for (const { call } of calls) call.fail(error);
    }
  }

  /** Passes on what can be, or refuses all calls if another node is to own the slot. Their callers repeat them there. */
  releaseAll(): void {
    if (this.size === 0) return;
    if (this.#slot.acceptsCalls) {
      if (this.#slot.isOpen) for (const name of [...this.#lines.keys()]) this.release(name);
      return;
    }
    const lines = [...this.#lines];
    this.#lines.clear();
    this.size = 0;
    for (const [name, line] of lines) for (const held of line) this.#refuse(name, held);
  }

  #answer({ call, query }: HeldCall): void {
    new Promise((resolve) => resolve(query?.())).then(
      (result) => call.succeed(result),
      (error: unknown) => call.fail(error),
    );
  }

  #dropGivenUp(): void {
    for (const [name, line] of this.#lines) {
      const waiting = line.filter(({ call }) => call.isGivenUp !== true);
      this.size -= line.length - waiting.length;
      if (waiting.length === 0) this.#lines.delete(name);
      else this.#lines.set(name, waiting);
    }
  }

  #refuse(name: string, { call, from }: HeldCall): void {
    this.#behind.add(from.id);
    // Callers recognise the name, and send the call to the next owner.
    const message = `${this.#slot.host.services.node.self} does not own ${titleOf(name)}.`;
    call.fail(new Refusal("ACTOR_STOPPED", message, { actor: name }));
  }
}
