/**
 * The three rules by which methods, tasks, timers, streams and queries share the storage of one instance. The *draft*
 * holds the writes of the running method. Other work *touches* the draft if it reads or writes one of the draft's values,
 * lists or alarms, sends to one of its receivers, or calls `clear()`.
 *
 * 1. A draft belongs to its method. While it is untouched, other writes, a task's `flush()` and the end of a task commit
 *    beside it. Any other `flush()`, a call and a publish commit it early. Once it is touched, each outside write does.
 * 2. A touched draft is undone only with its instance, because its values may be in any field or closure by then. The
 *    instance is *tainted*: it commits what was sealed before, takes nothing new from the program, and stops.
 * 3. A read is final. A query sees what all finished methods have written, and its response waits for their commit
 *    (`QueryRun`). A write that has failed is dropped with its instance (`StoredInstance`).
 */
import { outputScope, Refusal, titleOf } from "../../kernel/index.js";
import type { Contents } from "./contents.js";
import { describeItem, type Item } from "./item.js";
import type { SetAlarm } from "./stored-state.js";
import type { Clears, RunAccess } from "./task-writes.js";
import { loggedRejection, type Taint, Turn } from "./turn.js";

const WARNINGS = {
  committed:
    "a task or timer has used a write of a running method, which commits that method early. Write after the last await",
  tainted:
    "a method has thrown after other code had read its write, so the actor restarts from the store. Write after the last await",
  cleared:
    "a task writes after its storage was cleared, so this run stores and sends nothing more. Check its signal before it writes",
  restarted:
    "an actor has restarted and its old instance still writes, which stores nothing. End its timers and loops in onStop",
  outlived:
    "a timer or listener of a stopped actor still calls or publishes, which is refused. End it in onStop, or begin a shared timer outside actors",
};

/** See `OutputGate`. */
interface DraftGate {
  readonly name: string;
  readonly contents: Contents;
  readonly queue: object | undefined;
  readonly failure: Refusal | undefined;
  readonly isDropped: boolean;
  readonly isCommitting: boolean;
  readonly hasEnded: boolean;
  readonly period: number;
  openDraft(isOfCall: boolean): void;
  sealDraft(): void;
  sealBeside(change: () => void): void;
  refuseDrafted(failure: () => Refusal): void;
  verify(): void;
  durable(): Promise<void>;
  flush(): Promise<void>;
  warn(message: string, item?: string): void;
  restart(): void;
}

/** Decides which writes of one instance join the draft, and when the draft is sealed or undone. */
export class OneDraft {
  /** The call that has written the draft. */
  author: Turn | undefined;
  /** The number of writes so far. */
  changes = 0;
  /** What other work has touched first. This field and the next ones are only declared, so that most actors lack them. */
  declare touched: Item | undefined;
  declare taint: Taint | undefined;
  /** Undefined until the first task begins. */
  declare clears: Clears | undefined;
  /** Settles when the draft is sealed or undone. Undefined unless a stream waits for that. */
  declare private end: PromiseWithResolvers<void> | undefined;
  /** Whether the log says already that code of this instance reads or writes after its end. */
  declare isLateCodeLogged: boolean | undefined;
  readonly #gate: DraftGate;

  constructor(gate: DraftGate) {
    this.#gate = gate;
  }

  /** Undefined if this actor has not started the running code. */
  work(): Turn | undefined {
    const scope = outputScope();
    return scope instanceof Turn && scope.gate === this.#gate ? scope : undefined;
  }

  /** Undefined unless the running code belongs to a call or a hook in progress. */
  call(): Turn | undefined {
    const work = this.work();
    return work?.isOver === false ? work : undefined;
  }

  /** The running code reads an item, or is about to write it. */
  touch(item: Item): void {
    const gate = this.#gate;
    if (!gate.contents.hasDraft() && !gate.isCommitting && !gate.isDropped && this.taint === undefined) return;
    const work = this.work();
    if (work !== undefined) work.usedPeriod = gate.period;
    if (work === this.author || !this.#isRunning() || !gate.contents.isDrafted(item)) return;
    if (work?.isOver === false) gate.sealDraft();
    else this.touched ??= item;
  }

  /** See `OutputGate.write`. */
  write(change: () => void): void {
    const [gate, work] = [this.#gate, this.work()];
    const call = work?.isOver === false ? work : undefined;
    if (work !== undefined) work.usedPeriod = gate.period;
    if (work?.access !== undefined && !this.#admits(work, work.access)) return;
    if (this.taint !== undefined) {
      // Write a draft that is never sealed. An error would end the process in a timer, and a loop that waits for its own
      // write has to end.
      if (gate.hasEnded) {
        this.isLateCodeLogged = true;
        gate.warn(WARNINGS.restarted);
      }
      change();
      return;
    }
    // Ignore a write outside a call once the instance is dropped. An error in a timer would end the process before
    // `onStop` can cancel the timer, and nothing can learn of this write.
    if (gate.isDropped && call === undefined) return;
    if (gate.failure !== undefined) throw gate.failure;
    this.changes++;
    if (call === undefined && this.#isUntouched()) {
      gate.sealBeside(change);
      return;
    }
    if (call === undefined && this.touched !== undefined) gate.warn(WARNINGS.committed, describeItem(this.touched));
    this.#openFor(call);
    call?.wrote();
    change();
    if (call === undefined) gate.sealDraft();
  }

  /** Stores the attempts or the end of an alarm beside the draft, whatever code is running. No error undoes that. */
  storeAlarm(name: string, alarm: SetAlarm | undefined): void {
    const gate = this.#gate;
    if (gate.isDropped) return;
    if (gate.failure !== undefined) throw gate.failure;
    if (gate.contents.isDrafted(["alarm", name])) gate.sealDraft();
    gate.sealBeside(() => gate.contents.putAlarm(name, alarm));
  }

  /** The running code clears the storage. */
  clearing(): void {
    this.clears?.cleared(this.work());
  }

  /** Gives a call a draft, so that its next output commits it although it has written nothing. */
  mark(call: Turn): void {
    if (this.#gate.failure !== undefined) return;
    this.#openFor(call);
    this.#gate.contents.touch();
  }

  /** `storage.flush()`. */
  confirm(): Promise<void> {
    const [gate, work] = [this.#gate, this.work()];
    const failure = this.taint?.failure ?? work?.ignoredWrite;
    if (failure !== undefined) return loggedRejection(failure);
    const isBeside = work?.running === "task" && this.#isUntouched();
    if (work?.isOver === false && work.needsMark) this.mark(work);
    if (isBeside || !gate.contents.hasDraft()) gate.verify();
    return isBeside ? gate.durable() : gate.flush();
  }

  /**
   * Like `OutputGate.flush`, but leaves it to a running call when its draft commits. Rejects if that call throws, because
   * the output may tell of the writes that are undone.
   */
  flushAfterCall(): Promise<void> {
    if (this.#gate.failure !== undefined || !this.#isRunning()) return this.#gate.flush();
    this.end ??= Promise.withResolvers();
    return this.end.promise.then(() => this.#gate.durable());
  }

  /** Undoes the writes of a call that has thrown. */
  undo(call: Turn | undefined): void {
    const [gate, { touched }] = [this.#gate, this];
    if (call === undefined || this.author !== call || !gate.contents.hasDraft()) return;
    gate.contents.undo();
    this.clears?.undone();
    this.author = undefined;
    const why = `${titleOf(gate.name)} has thrown an error, so its writes were undone and what followed them was not sent.`;
    gate.refuseDrafted(() => new Refusal("NOT_CONFIRMED", why));
    this.ended(this.end && new Refusal("NOT_CONFIRMED", `${why} Open the stream again.`));
    // An actor without a store keeps running, because its fields are its only state.
    if (touched === undefined || gate.queue === undefined || this.taint !== undefined) return;
    gate.warn(WARNINGS.tainted, describeItem(touched));
    this.#taint(call, `a method has thrown after other code had read its change of ${describeItem(touched)}`);
  }

  /** The draft is sealed. @param failure set if it is lost instead */
  ended(failure?: Refusal): void {
    this.touched &&= undefined;
    this.clears?.sealed();
    if (failure === undefined) this.end?.resolve();
    else this.end?.reject(failure);
    this.end &&= undefined;
  }

  /** Logs that code of the stopped instance may not send. Such code rarely looks at the rejection. */
  refusedAfterEnd(): void {
    if (this.isLateCodeLogged !== true) this.#gate.warn(WARNINGS.outlived);
  }

  #taint(by: Turn, why: string): void {
    const { failure, name: actor } = this.#gate;
    if (failure !== undefined || this.taint !== undefined) return;
    this.taint = {
      by,
      failure: new Refusal("NOT_CONFIRMED", `${titleOf(actor)} restarts, because ${why}.`, { actor }),
    };
    this.#gate.openDraft(false);
    this.#gate.restart();
  }

  /** Whether a write of a task counts. @throws ActorError `NOT_CONFIRMED` if the task was given up */
  #admits(work: Turn, access: RunAccess): boolean {
    const { hasEnded, name } = this.#gate;
    if (access.isGivenUp && !hasEnded)
      throw new Refusal("NOT_CONFIRMED", `A task of ${titleOf(name)} has ignored its signal, and can no longer write.`);
    if (this.clears?.admits(access, name) !== false) return true;
    this.#gate.warn(WARNINGS.cleared, describeItem(["storage"]));
    // Restart if a timer or a listener of the run has failed a call. It would go on failing calls for ever.
    if (work.running !== "task" && this.clears.hasFailedCall) {
      // Taint first, so that the author of the draft fails too.
      this.#taint(work, "a timer or listener of a task writes after the storage was cleared");
      this.undo(this.author);
    }
    return false;
  }

  #isRunning(): boolean {
    return this.author?.isOver === false && this.#gate.contents.hasDraft();
  }

  #isUntouched(): boolean {
    return this.touched === undefined && this.#isRunning();
  }

  #openFor(author: Turn | undefined): void {
    this.#gate.openDraft(author !== undefined);
    if (author !== this.author) this.#gate.sealDraft();
    this.author = author;
  }
}
