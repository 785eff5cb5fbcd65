import type { Suspension } from "../calls/call-errors.js";
import type { CallEnd } from "../calls/delivery.js";
import type { MethodTable } from "../definition/distributed-methods.js";
import { type ActorErrorCode, Refusal } from "../errors/actor-error.js";
import type { CallCounter } from "../interception/call-tally.js";

/** Receives the calls that actors of this node handle. Its functions run during the calls, and must not throw. */
export interface CallObserver {
  /** Milliseconds of any clock. */
  readonly now: () => number;
  /** Called before the first call of each method. */
  readonly method: (actorClass: string, method: string) => ObservedMethod;
  /** Receives the calls that this node makes. */
  readonly made?: CallCounter;
  /** Receives the calls that clients send to this node, and their failures. */
  readonly fromClients?: CallCounter;
}

/** Receives the calls of one method. */
export interface ObservedMethod {
  /**
   * @param code why the call failed; `REMOTE_ERROR` if the method threw an error; undefined if it succeeded
   * @param thrown what the method threw
   * @param actor its name
   */
  ended(startedAt: number, code: ActorErrorCode | undefined, thrown?: unknown, actor?: string): void;
}

/** Learns of the trouble of single actors. */
export interface GroupWatcher {
  failed(actor: string, during: string, error: unknown): void;
  /** A call has timed out, or has found the mailbox full, because the actor is busy. */
  keptWaiting(cell: { readonly name: string; readonly current: string; readonly isOverloaded: boolean }): void;
  /** See `ActorCell.orphan`. */
  blocked?(actor: string): void;
}

/** To follow a call needs an `AsyncLocalStorage`, which is slow. So a node follows only this many calls of a class in a row. */
const FOLLOWED_CALLS = 1_000;

/** The actors of one class on this node. */
export class ActorGroup {
  readonly table: MethodTable;
  /** Number of actors. */
  size = 0;
  /** Number of calls and notifications in their mailboxes. */
  waiting = 0;
  /** Set for singletons and entities whose node can be suspended. Their calls then wait in the mailboxes. */
  guard: (Suspension & { mayBegin(): boolean }) | undefined;
  /** Set for singletons and entities. */
  watcher: GroupWatcher | undefined;
  #callsToFollow = FOLLOWED_CALLS;
  #observer: CallObserver | undefined;
  readonly #methods = new Map<string, ObservedMethod>();
  readonly #isObserved: boolean;

  /** @param isObserved false for the sources of streams, whose calls only wait for values */
  constructor(table: MethodTable, isObserved = true) {
    this.#isObserved = isObserved;
    this.table = table;
  }

  /** Whether to note which calls the next method makes. Counts that method. */
  followsNext(): boolean {
    if (this.#callsToFollow === 0) return false;
    this.#callsToFollow--;
    return true;
  }

  /** A call has timed out. If that happens again, its error should name the chain. */
  followAgain(): void {
    this.#callsToFollow = FOLLOWED_CALLS;
  }

  /** @param change negative for actors that have stopped */
  countActors(change: number): void {
    this.size += change;
  }

  /** @param change negative for calls that have left a mailbox */
  countWaiting(change: number): void {
    this.waiting += change;
  }

  /** The actors are singletons or entities. @param guard undefined if their node is never suspended */
  supervise(watcher: GroupWatcher, guard: ActorGroup["guard"]): void {
    this.watcher = watcher;
    this.guard = guard ?? this.guard;
  }

  /** Reports that a generator has thrown, after the call that opened its stream has ended. */
  observeFailure(method: string, thrown: unknown, observer: CallObserver): void {
    this.observed({ method, succeed() {}, fail() {} }, observer).fail(thrown);
  }

  /** Returns an end that reports to the observer, too. Call it when the call starts. */
  observed(call: CallEnd & { readonly method: string }, observer: CallObserver, actor?: string): CallEnd {
    if (this.#observer !== observer) {
      this.#observer = observer;
      this.#methods.clear();
    }
    const { className, methods } = this.table;
    const name = call.method;
    let method = this.#methods.get(name);
    if (method === undefined) {
      // Notifications are no calls, and other nodes could send any number of unknown names.
      if (!methods.has(name) || !this.#isObserved) return call;
      method = observer.method(className, name);
      this.#methods.set(name, method);
    }
    return new ObservedCall(call, method, observer.now(), actor);
  }
}

class ObservedCall implements CallEnd {
  readonly #end: CallEnd;
  readonly #method: ObservedMethod;
  readonly #startedAt: number;
  readonly #actor: string | undefined;

  constructor(end: CallEnd, method: ObservedMethod, startedAt: number, actor: string | undefined) {
    this.#actor = actor;
    this.#end = end;
    this.#method = method;
    this.#startedAt = startedAt;
  }

  succeed(value: unknown): void {
    this.#method.ended(this.#startedAt, undefined, undefined, this.#actor);
    this.#end.succeed(value);
  }

  fail(thrown: unknown): void {
    this.#method.ended(this.#startedAt, thrown instanceof Refusal ? thrown.code : "REMOTE_ERROR", thrown, this.#actor);
    this.#end.fail(thrown);
  }
}
