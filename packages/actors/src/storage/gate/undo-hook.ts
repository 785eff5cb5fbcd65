/**
 * Calls `onWritesUndone` of one instance, so that the class resets the fields that copy what was undone.
 *
 * An undo restores the storage, and no field. Rollcall cannot restore a field itself: a copy of a stored value and a
 * counter of refused logins cause the same reads and writes, and only the copy may be reset. So the class decides, and
 * `sharding/fields` refuses a class that has not.
 *
 * The hook follows only an error that has cost a write. After each error, it would also reset the changes that a class
 * has yet to store, such as a seat that another call holds during its payment.
 *
 * What has to stay true: no write that rests on a field is stored between the undo and the end of the hook. So calls,
 * queries and stop hooks wait for the hook. Tasks, timers and running calls cannot be held, so if one of them writes, or
 * the hook fails, the instance restarts from the store (rule 2 in `one-draft.ts`).
 */
import type { Clock, Timer } from "@rollcall/core";
import { detached } from "@rollcall/core/internal";
import { type CallEnd, inScope } from "../../kernel/index.js";
import { Turn, type TurnGate } from "./turn.js";

export interface ResettingActor {
  onWritesUndone?(): unknown;
}

/** What the hook needs of the `OutputGate` of its instance. The members are described there. */
interface HookGate extends TurnGate {
  readonly name: string;
  readonly failure: Error | undefined;
  readonly draft: TurnGate["draft"] & { doubtFields(by: Turn, why: string): void };
  releaseCalls(): void;
}

/** What the hooks of all instances of a type share. */
export interface UndoHookRules {
  readonly clock: Clock;
  readonly hookTimeoutMs: number;
  readonly sectionRules: { warn(actor: string, message: string, details: object): void };
}

/** A run of the hook whose promise is pending. */
interface PendingRun {
  readonly turn: Turn;
  /** The call whose error has caused the run. It keeps its own error if the instance restarts. */
  readonly after: Turn;
  readonly timer: Timer;
  readonly over: PromiseWithResolvers<void>;
  /** A further call that has lost a write meanwhile, which only happens in a reentrant actor. */
  again?: Turn;
}

/** No caller waits for the hook. If its writes fail, the gate logs that, and stops the instance. */
const UNHEARD: CallEnd = { succeed() {}, fail() {} };

export class UndoHook {
  readonly #gate: HookGate;
  readonly #actor: ResettingActor;
  readonly #rules: UndoHookRules;
  #pending: PendingRun | undefined;

  constructor(gate: HookGate, actor: ResettingActor, rules: UndoHookRules) {
    this.#gate = gate;
    this.#actor = actor;
    this.#rules = rules;
  }

  get isRunning(): boolean {
    return this.#pending !== undefined;
  }

  /** Resolves when the hook has ended, or the instance no longer waits for it. */
  async over(): Promise<void> {
    while (this.#pending !== undefined) await this.#pending.over.promise;
  }

  /** Calls the hook, unless the instance is about to stop for another reason. Never throws. */
  run(after: Turn): void {
    const gate = this.#gate;
    if (gate.failure !== undefined || gate.draft.taint !== undefined) return;
    if (this.#pending !== undefined) this.#pending.again = after;
    else detached(() => this.#call(after));
  }

  /** Called before each write of the program. @param work the code that writes */
  beforeWrite(work: Turn | undefined): void {
    const pending = this.#pending;
    if (pending === undefined || work === pending.turn) return;
    this.#fail(pending.after, "other code has written while onWritesUndone was running");
  }

  /** Stops waiting for the hook. */
  end(): void {
    const pending = this.#pending;
    if (pending === undefined) return;
    this.#pending = undefined;
    pending.timer.cancel();
    pending.over.resolve();
  }

  #call(after: Turn): void {
    const turn = new Turn(this.#gate, UNHEARD);
    const threw = (err: unknown) => {
      // Restart first, so that the undo of the hook's own writes does not call the hook again.
      this.#fail(after, "onWritesUndone has thrown", err);
      turn.fail(err);
    };
    try {
      const result = inScope(turn, () => this.#actor.onWritesUndone?.());
      if (typeof Object(result).then !== "function") return void turn.succeed(undefined);
      const pending = this.#wait(turn, after);
      Promise.resolve(result).then(() => this.#returned(pending), threw);
    } catch (err) {
      threw(err);
    }
  }

  #wait(turn: Turn, after: Turn): PendingRun {
    const { clock, hookTimeoutMs } = this.#rules;
    const late = () => this.#fail(after, `onWritesUndone has not ended within hookTimeoutMs, ${hookTimeoutMs} ms`);
    this.#pending = { turn, after, timer: clock.schedule(hookTimeoutMs, late), over: Promise.withResolvers() };
    return this.#pending;
  }

  #returned({ again, turn }: PendingRun): void {
    turn.succeed(undefined);
    this.end();
    if (again !== undefined) this.run(again);
    this.#gate.releaseCalls();
  }

  #fail(after: Turn, why: string, err?: unknown): void {
    const gate = this.#gate;
    if (gate.failure === undefined && gate.draft.taint === undefined) {
      this.#rules.sectionRules.warn(
        gate.name,
        `${why}, so the actor restarts from the store`,
        err === undefined ? {} : { err },
      );
    }
    gate.draft.doubtFields(after, why);
    this.end();
  }
}
