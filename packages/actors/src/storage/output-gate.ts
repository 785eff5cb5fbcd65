import { disown } from "@rollcall/core/internal";
import type { RecordId, RecordWrite, StoredRecord } from "@rollcall/core/store";
import { Refusal } from "../actor-error.js";
import { titleOf } from "../actor-title.js";
import type { CallEnd } from "../calls/delivery.js";
import { CallerContext } from "../interception/call-context.js";
import { inScope, type OutputScope, outputScope } from "../interception/output-scope.js";
import type { Writer } from "../requests/commit-queue.js";
import { isEmpty, type StoreQueue } from "../requests/store-queue.js";
import type { Term, TermWaiter } from "../tenure/term.js";
import { snapshot } from "../values/snapshot.js";
import type { Contents } from "./contents.js";

/** Something that leaves the actor when the writes before it are durable. */
interface Output {
  release(): void;
  refuse(error: unknown): void;
  /** Set if it follows writes of the draft, and fails if they are undone. */
  isDrafted?: boolean;
}

type State = RecordWrite["state"];

const NO_END: CallEnd = { succeed() {}, fail() {} };

/** A record as its instance has loaded it, and the term under which that happened. */
export interface Loaded extends StoredRecord {
  readonly id: RecordId;
  readonly shard: number;
  readonly term: Term | undefined;
}

/** One call or hook. Its writes are the draft until it ends, or until other work of the actor may have seen them. */
export class Turn implements CallEnd, Output, OutputScope {
  isOver = false;
  isDrafted = false;
  /** Whether it has read the storage after its actor had stopped. */
  isStale = false;
  readonly gate: OutputGate;
  readonly #end: CallEnd;
  /** The result, while it waits. */
  #held: unknown;

  constructor(gate: OutputGate, end: CallEnd) {
    this.gate = gate;
    this.#end = end;
  }

  succeed(value: unknown): void {
    this.isOver = true;
    if (this.gate.isOpen()) {
      this.#end.succeed(value);
      return;
    }
    try {
      this.#held = snapshot(value);
    } catch (error) {
      // A getter of the result has thrown.
      this.fail(error);
      return;
    }
    this.gate.hold(this);
  }

  fail(thrown: unknown): void {
    this.isOver = true;
    this.gate.undo(this);
    this.gate.hold({ release: () => this.#end.fail(thrown), refuse: (error) => this.refuse(error) });
  }

  release(): void {
    const held = this.#held;
    // A timer of the call keeps its turn alive.
    this.#held = undefined;
    this.#end.succeed(held);
  }

  refuse(error: unknown): void {
    this.#end.fail(error);
  }

  send<Value, Result>(value: Value, act: (value: Value) => Promise<Result>): Promise<Result> {
    // A timer or a connection that the actor has created may outlive it, and serve others.
    if (this.gate.isOpen() || (this.isOver && this.gate.hasEnded && !this.isStale))
      return inScope(undefined, act, value);
    const { promise, reject, resolve } = Promise.withResolvers<Result>();
    const held = snapshot(value);
    const context = inScope(undefined, () => new CallerContext());
    const refuse = (error: unknown) => {
      // The caller of the actor gets the error. A message that the actor does not await must not end the process.
      promise.catch(() => {});
      reject(error);
    };
    this.gate.hold({ release: () => resolve(context.runInAsyncScope(async () => await act(held))), refuse }, this);
    return promise;
  }
}

/**
 * Commits the writes of one instance. Holds all that leaves it, in order, until they are durable and the tenure of the
 * node shows that no other instance can have loaded the record.
 */
export abstract class OutputGate implements TermWaiter, Writer {
  abstract readonly name: string;
  /** Undefined without a store. Then a write counts as durable as soon as it is sealed. */
  readonly queue: StoreQueue | undefined;
  /** Saves calls that only read a look at the contents, which are rarely in the processor's cache. */
  #isKnownOpen = false;
  /** Undefined without a store. */
  readonly term: Term | undefined;
  hasEnded = false;
  readonly id: RecordId;
  readonly shard: number;
  readonly contents: Contents;
  #version: number;
  /** Whether the record in the store has neither a state nor alarms. */
  #isStoredEmpty: boolean;
  #failure: Refusal | undefined;
  #isClosed = false;
  /** The call that has written the draft. */
  #author: Turn | undefined;
  /** Whether a write has to follow the one in flight, and whether it has to include the draft. */
  #isDirty = false;
  #isDraftAwaited = false;
  #changes = 0;
  #isLast = false;
  #isDropped = false;
  /** What waits for the next write, and for the one in flight. */
  #next: Output[] = [];
  #inFlight: { readonly outputs: Output[]; readonly hasAlarms: boolean; readonly state: State } | undefined;
  /** What waits only for the term. */
  #durable: Output[] | undefined;

  constructor(record: Loaded, contents: Contents, queue: StoreQueue | undefined) {
    const { id, shard, term, version } = record;
    this.#isStoredEmpty = isEmpty(record);
    this.queue = queue;
    this.term = term;
    this.id = id;
    this.shard = shard;
    this.contents = contents;
    this.#version = version;
  }

  /** A write that has changed alarms is durable. */
  protected abstract alarmsChanged(): void;
  /** The instance has to stop, because it may differ from its record. */
  protected abstract drop(): void;

  /** Why the instance can neither write nor send any more. */
  get failure(): Refusal | undefined {
    if (!this.#isClosed) return undefined;
    const { name } = this;
    this.#failure ??= new Refusal(
      "NOT_CONFIRMED",
      `${titleOf(name)} has stopped, so its storage takes no more writes.`,
      {
        actor: name,
      },
    );
    return this.#failure;
  }

  get ownsEmptyRecord(): boolean {
    return this.#isStoredEmpty && !this.#isDropped && !this.hasEnded && this.term?.isTrusted() === true;
  }

  /** Number of outputs that wait. */
  get waiting(): number {
    return this.#next.length + (this.#inFlight?.outputs.length ?? 0) + (this.#durable?.length ?? 0);
  }

  /** Whether all that the actor has written is durable, nothing waits, and its state is the current one. */
  isOpen(): boolean {
    if (!this.#isKnownOpen) {
      const isClean = !this.#isClosed && !this.#isDirty && this.#inFlight === undefined && !this.contents.hasDraft();
      this.#isKnownOpen = isClean && this.#next.length === 0 && this.#durable === undefined;
    }
    return this.#isKnownOpen && this.term?.isTrusted() !== false;
  }

  /** Changes the contents. Outside a call or a hook, nothing would seal the change later. @throws the {@link failure} */
  write(change: () => void): void {
    const author = this.#current();
    // An error in a timer would end the process, before `onStop` can cancel it. Nothing can learn of this write.
    if (this.#isDropped && author === undefined && !this.hasEnded) return;
    if (this.failure !== undefined) throw this.failure;
    if (author !== this.#author) this.#seal();
    this.#author = author;
    this.#isKnownOpen = false;
    this.#changes++;
    change();
    if (author === undefined) this.#seal();
  }

  /** Undoes the writes of a call that has thrown. */
  undo(turn = this.#current()): void {
    if (turn === undefined || this.#author !== turn || !this.contents.hasDraft()) return;
    this.contents.undo();
    this.#author = undefined;
    if (!this.#isDraftAwaited) return;
    this.#isDraftAwaited = false;
    const undone = this.#next.filter(({ isDrafted }) => isDrafted);
    this.#next = this.#next.filter(({ isDrafted }) => !isDrafted);
    const why = `${titleOf(this.name)} has thrown an error, so its writes were undone and what followed them was not sent.`;
    this.#refuse(undone, new Refusal("NOT_CONFIRMED", why));
  }

  /** @param turn the call that goes on. Its draft is sealed late, so that its writes up to the next `await` stay together */
  hold(output: Output, turn?: Turn): void {
    const { queue } = this;
    const isAuthor = turn?.isOver === false && turn === this.#author;
    output.isDrafted = queue !== undefined && isAuthor && this.contents.hasDraft();
    if (this.failure === undefined && !output.isDrafted) this.#seal();
    if (this.failure !== undefined) output.refuse(this.failure);
    else if (queue === undefined || this.isOpen()) output.release();
    else {
      queue.waiting++;
      this.#isDraftAwaited ||= output.isDrafted;
      const needsNext = output.isDrafted || this.#isDirty || this.#next.length > 0;
      if (needsNext) queue.write(this);
      const outputs = needsNext ? this.#next : this.#inFlight?.outputs;
      if (outputs === undefined) this.#release([output]);
      else outputs.push(output);
    }
  }

  /** Resolves when the writes so far are durable. */
  flush(): Promise<void> {
    return new Promise((release, refuse) => this.hold({ release, refuse }, this.#current()));
  }

  /** Like {@link flush}, but the store confirms the record also if nothing was written. */
  confirm(): Promise<void> {
    if (!this.contents.hasDraft()) this.verify();
    return this.flush();
  }

  /** Runs the callback of a timer, outside any call. */
  runTimer(callback: () => unknown): void {
    const turn = new Turn(this, NO_END);
    turn.isOver = true;
    // A failure that has been logged must not end the process. A write after an ordinary stop has not been.
    disown(inScope(turn, callback), (error) => {
      if (error !== this.failure || !(this.#isDropped || turn.isStale)) throw error;
    });
  }

  /** The storage is read after the actor has stopped, so nothing that follows may be sent. */
  readAfterEnd(): void {
    const scope = outputScope();
    if (scope instanceof Turn && scope.gate === this) scope.isStale = true;
  }

  /** Runs a hook like a call. */
  run<Result>(hook: () => Result): Promise<Awaited<Result>> {
    return new Promise((succeed, fail) => {
      const turn = new Turn(this, { succeed: succeed as CallEnd["succeed"], fail });
      inScope(turn, async () => await hook()).then(
        (value) => turn.succeed(value),
        (error: unknown) => turn.fail(error),
      );
    });
  }

  /** Makes the next output wait until the store has confirmed that no other instance has loaded the record. */
  verify(): void {
    if (this.failure !== undefined || this.queue === undefined) return;
    this.#isDirty = true;
    this.#isKnownOpen = false;
    this.queue.write(this);
  }

  /** Runs the last hook. Resolves when an empty record is removed. Rejects if the hook throws, or its writes fail. */
  async finish(hook: () => unknown): Promise<void> {
    const { contents } = this;
    const changes = this.#changes;
    // A failed commit has been logged, and the callers that waited for it were told. The hook has no caller.
    const unlessTold = (error: unknown) => (error === this.failure ? undefined : Promise.reject(error));
    await this.run(hook).catch((error) => (this.#changes > changes ? Promise.reject(error) : unlessTold(error)));
    // While the store is away, the removal would only delay a move.
    const isBare = contents.values.size + contents.alarms.size === 0 && !contents.isDeferred;
    this.#isLast = isBare && this.queue?.problem === undefined;
    if (this.#isLast) this.verify();
    const flushed = this.flush();
    this.#isClosed = true;
    this.#isKnownOpen = false;
    await flushed.catch(unlessTold);
  }

  /** Fails all that waits. Nothing is written afterwards. */
  end(): void {
    this.hasEnded = true;
    this.#close();
  }

  takeWrite(): RecordWrite | undefined {
    if (this.#inFlight !== undefined) return undefined;
    if (this.#isDraftAwaited) {
      this.contents.seal();
      this.#isDraftAwaited = false;
      this.#isDirty = true;
    }
    // A new list for each write would live long enough to burden the garbage collector.
    const outputs = this.#next.splice(0);
    if (!this.#isDirty) return void this.#release(outputs);
    this.#isDirty = false;
    const { alarms, state } = this.contents.takeChanges();
    const { id, shard } = this;
    this.#inFlight = { outputs, hasAlarms: alarms.length > 0, state };
    return {
      collection: id.collection,
      key: id.key,
      version: this.#version,
      state,
      alarms,
      shard,
      isLast: this.#isLast,
    };
  }

  written(version = this.#version): void {
    const written = this.#inFlight;
    if (written === undefined) return;
    this.#version = version + 1;
    if (written.state !== undefined) this.#isStoredEmpty = written.state === null;
    if (written.hasAlarms) this.alarmsChanged();
    this.#inFlight = undefined;
    this.#release(written.outputs);
    if (this.#isDirty || this.#next.length > 0) this.queue?.write(this);
  }

  termChanged(): void {
    const { term } = this;
    const outputs = this.#durable;
    if (outputs === undefined) return;
    // What an output causes at once, such as a listener's message, joins the list and keeps the order.
    while (outputs.length > 0 && term?.isTrusted() !== false) {
      for (const output of outputs.splice(0)) {
        (this.queue as StoreQueue).waiting--;
        output.release();
      }
    }
    if (outputs.length === 0) this.#durable = undefined;
    else if (term?.isOverdue === false) term.wait(this);
    else this.notOwned();
  }

  /** Another instance may have loaded the record. */
  notOwned(): void {
    const why = `its node has not renewed its tenure in ${this.queue?.name}, so its state may be out of date`;
    this.#fail(`What ${titleOf(this.name)} has done was not confirmed: ${why}.`);
  }

  notWritten(why: string): void {
    this.#fail(`The writes of ${titleOf(this.name)} were not confirmed; ${why.replace(/\.$/, "")}.`);
  }

  #fail(message: string): void {
    if (this.hasEnded || this.#isDropped) return;
    this.#failure = new Refusal("NOT_CONFIRMED", message, { actor: this.name });
    this.#close();
    this.#isDropped = true;
    this.drop();
  }

  #current(): Turn | undefined {
    const scope = outputScope();
    return scope instanceof Turn && scope.gate === this && !scope.isOver ? scope : undefined;
  }

  #seal(): void {
    if (!this.contents.hasDraft()) return;
    this.contents.seal();
    this.#author = undefined;
    if (this.#isDraftAwaited) for (const output of this.#next) output.isDrafted = false;
    this.#isDraftAwaited = false;
    if (this.queue !== undefined) this.verify();
    else if (this.contents.takeChanges().alarms.length > 0) this.alarmsChanged();
  }

  #release(outputs: Output[]): void {
    if (this.#durable !== undefined) for (const output of outputs) this.#durable.push(output);
    else if (outputs.length > 0) {
      this.#durable = outputs;
      this.#isKnownOpen = false;
      this.termChanged();
    }
  }

  #close(): void {
    const outputs = [this.#durable, this.#inFlight?.outputs, this.#next].flatMap((list) => list?.splice(0) ?? []);
    this.#durable = undefined;
    this.#isClosed = true;
    this.#isKnownOpen = false;
    this.#inFlight = undefined;
    this.#isDirty = this.#isDraftAwaited = false;
    if (outputs.length > 0) this.#refuse(outputs, this.failure);
  }

  #refuse(outputs: readonly Output[], failure: Refusal | undefined): void {
    for (const output of outputs) {
      (this.queue as StoreQueue).waiting--;
      output.refuse(failure);
    }
  }
}

/** What writes need of a gate. A migration has one without a store. */
export type Writable = Pick<OutputGate, "contents" | "failure" | "confirm" | "write"> &
  Partial<Pick<OutputGate, "flush" | "hasEnded" | "queue" | "readAfterEnd" | "undo">>;
