import { disown } from "@rollcall/core/internal";
import type { RecordGuard, RecordId, RecordWrite } from "@rollcall/core/store";
import { type CallEnd, inScope, type Once, type OutputScope, Refusal, titleOf } from "../../kernel/index.js";
import { isEmpty } from "../io/fenced-writes.js";
import type { StoreQueue } from "../io/store-queue.js";
import type { Writer } from "../io/writer.js";
import type { Permit, PermitWaiter } from "../session/permit.js";
import { Term } from "../session/term.js";
import type { Contents } from "./contents.js";
import { OneDraft } from "./one-draft.js";
import type { Commits, OpenRecord } from "./open-record.js";
import type { Sections } from "./sections.js";
import type { RunAccess, TaskPatience } from "./task-writes.js";
import { type Output, Turn } from "./turn.js";

declare module "./turn.js" {
  interface TurnGate extends OutputGate {}
}

interface WriteInFlight {
  readonly outputs: Output[];
  readonly hasAlarms: boolean;
  readonly guard: RecordGuard | undefined;
  readonly state: RecordWrite["state"];
  /** Set if the write leaves the state unchanged. */
  readonly knowsState: ((state: string | null) => boolean) | undefined;
}

/**
 * - `closing`: the last hook has run, and its writes are being committed.
 * - `dropped`: the instance may differ from its record, and has been told to stop.
 * - `ended`: the instance has stopped.
 */
type Phase = "running" | "closing" | "dropped" | "ended";

/**
 * Commits the writes of one instance. Holds all that leaves the instance, in order, until the writes before it are
 * durable and the permit is valid. Its {@link OneDraft} decides which writes are ready for a commit.
 */
export abstract class OutputGate implements PermitWaiter, Writer {
  abstract readonly name: string;
  /** Undefined without a store. */
  readonly queue: StoreQueue | undefined;
  /**
   * Caches that nothing waits for a commit. Calls that only read then skip the contents, which are rarely in the
   * processor's cache.
   */
  #isKnownOpen = false;
  protected readonly permit: Permit;
  readonly id: RecordId;
  readonly shard: number;
  readonly contents: Contents;
  readonly draft: OneDraft = new OneDraft(this);
  /** Rises whenever all writes are confirmed. So the writes that an instance loses are all of its last period. */
  period = 0;
  /** @internal Whether a write waits because the store takes none. Only declared, so that most actors have no such field. */
  declare protected isRefused: boolean | undefined;
  /** @internal Whether the instance has ended with a write that was not confirmed. */
  declare hasLostWrite: boolean | undefined;
  /** @internal Set from the start of a task until the writes of the last task are confirmed. */
  declare protected patience: TaskPatience | undefined;
  readonly #commits: Commits;
  #phase: Phase = "running";
  #version: number;
  /** Set while the record is missing, and no write that creates it has been taken. */
  #guard: RecordGuard | undefined;
  /** Whether the record in the store has neither a state nor alarms. */
  #isStoredEmpty: boolean;
  /** The errors for an instance that was dropped, and for one that has stopped in good order. */
  #dropped: Refusal | undefined;
  #stopped: Refusal | undefined;
  /** What has to follow the write in flight. */
  #due: "nothing" | "write" | "removal" = "nothing";
  /**
   * What waits for the next write. The last `#drafted` outputs follow writes of the draft, and fail if it is undone.
   */
  readonly #next: Output[] = [];
  #drafted = 0;
  #inFlight: WriteInFlight | undefined;
  /** What the store has, from the first write during an outage until a write is sent. */
  #confirmed: OpenRecord | undefined;
  /** What waits only for the permit. */
  #durable: Output[] | undefined;

  constructor(record: OpenRecord, contents: Contents, queue: StoreQueue | undefined) {
    this.queue = queue;
    this.permit = record.permit;
    this.id = record.id;
    this.shard = record.shard;
    this.contents = contents;
    this.#commits = record.commits;
    this.#version = record.version;
    this.#guard = record.guard;
    this.#isStoredEmpty = isEmpty(record);
  }

  /** A write that has changed alarms is durable. */
  protected abstract alarmsChanged(): void;
  /** Stops the instance, because it may differ from its record. */
  protected abstract drop(): void;
  /** A draft that has changed the sections is sealed. */
  protected abstract sectionsChanged(): void;
  /** Stops the instance in good order, because it is tainted. */
  abstract restart(): void;
  abstract warn(message: string, item?: string): void;
  /** Calls `run` unless the record shows that the call was handled. */
  abstract handleOnce(turn: Turn, once: Once, method: string, run: () => unknown): unknown;

  /** Why the instance can neither write nor send any more. */
  get failure(): Refusal | undefined {
    if (this.#phase === "running") return undefined;
    if (this.#dropped !== undefined) return this.#dropped;
    const cure = "If a timer writes, set an alarm instead, which moves with the actor, or cancel the timer in onStop";
    const message = `${titleOf(this.name)} has stopped, so its storage takes no more writes. ${cure}.`;
    this.#stopped ??= new Refusal("NOT_CONFIRMED", message, { actor: this.name });
    return this.#stopped;
  }

  get isDropped(): boolean {
    return this.#phase === "dropped";
  }

  get hasEnded(): boolean {
    return this.#phase === "ended";
  }

  /** @deprecated Rollcall uses the permit. */
  get term(): Term | undefined {
    return this.permit instanceof Term ? this.permit : undefined;
  }

  get ownsEmptyRecord(): boolean {
    return this.#isStoredEmpty && this.#mayCommit() && this.permit.state() === "valid";
  }

  /** Set if the writes that have failed were refused or never sent. The next instance can start from this record. */
  get confirmed(): OpenRecord | undefined {
    return this.#dropped && this.#confirmed;
  }

  get hasGivenUp(): boolean {
    return !this.#mayCommit();
  }

  /** @internal */
  get isWriting(): boolean {
    return this.#inFlight !== undefined;
  }

  get nextCost(): number {
    return this.contents.nextCost;
  }

  knowsState(state: string | null): boolean {
    return this.#inFlight?.knowsState?.(state) === true;
  }

  /** Number of outputs that wait. */
  get waiting(): number {
    return this.#next.length + (this.#inFlight?.outputs.length ?? 0) + (this.#durable?.length ?? 0);
  }

  /** Whether all that the actor has written is durable, nothing waits, and its state is the current one. */
  isOpen(): boolean {
    if (!this.#isKnownOpen) {
      const isClean = this.#phase === "running" && !this.#hasUnconfirmed();
      this.#isKnownOpen = isClean && this.#next.length === 0 && this.#durable === undefined;
    }
    return this.#isKnownOpen && this.permit.state() === "valid";
  }

  /**
   * Changes the contents. A change outside a call or a hook is sealed at once, because nothing would seal it later.
   * The caller has to {@link OneDraft.touch} what it changes first.
   *
   * @throws the {@link failure}
   */
  write(change: () => void): void {
    this.draft.write(change);
  }

  /** The draft is about to change. */
  openDraft(isOfCall: boolean): void {
    if (this.#commits.problem !== undefined && isOfCall) this.#rememberRecord();
    this.#isKnownOpen = false;
  }

  /** Seals the draft, so that it can no longer be undone. A tainted instance discards the draft instead. */
  sealDraft(): void {
    if (this.draft.taint !== undefined) this.contents.undo();
    if (!this.contents.hasDraft()) return;
    this.#sealContents();
    this.draft.author = undefined;
    this.#drafted = 0;
    this.#commitSoon("write");
  }

  /** Seals a change, and leaves the draft open. */
  sealBeside(change: () => void): void {
    this.contents.sealBeside(change);
    if (this.contents.sections !== undefined) this.sectionsChanged();
    this.#commitSoon("write");
  }

  /**
   * Changes the sections beside the draft, which stays open. So a background task never commits half of a call.
   *
   * @param isDue false if the change can wait for another write, or for the end of the instance
   * @throws the {@link failure}
   */
  amend(change: (sections: Sections) => void, isDue = true): void {
    if (this.failure !== undefined) throw this.failure;
    if (this.#commits.problem !== undefined) this.#rememberRecord();
    change(this.contents.useSections());
    this.contents.amended(isDue);
    if (isDue) this.#commitSoon("write");
  }

  /** Resolves when what is sealed now is durable, and the permit is valid. Leaves the draft open. */
  durable(): Promise<void> {
    return this.#waitAsOutput((output) => this.#placeAfterSealed(output));
  }

  /** @internal Whether a sealed write is not confirmed, or its outputs still wait. */
  get isCommitting(): boolean {
    return this.#due !== "nothing" || this.#inFlight !== undefined || this.#durable !== undefined;
  }

  /** @internal Like {@link durable}, while {@link isCommitting}. */
  afterCommit(output: Output): void {
    this.#commits.countWaiting(1);
    this.#placeAfterSealed(output);
  }

  /** Resolves at a moment at which no later instance can have loaded the record. */
  owned(): Promise<void> {
    return this.#waitAsOutput((output) => this.#release([output]));
  }

  /** Undoes the writes of a call that has thrown. */
  undo(turn = this.draft.call()): void {
    this.draft.undo(turn);
  }

  /** Fails the outputs that have followed the writes of a draft that is undone. */
  refuseDrafted(failure: () => Refusal): void {
    const undone = this.#next.splice(this.#next.length - this.#drafted);
    this.#drafted = 0;
    if (undone.length > 0) this.#refuse(undone, failure());
  }

  /**
   * Holds an output until the writes before it are durable and the permit is valid.
   *
   * @param turn the call that goes on. Its draft is sealed late, so that its writes up to the next `await` stay
   *   together
   */
  hold(output: Output, turn?: Turn): void {
    const isDrafted = turn?.isOver === false && turn === this.draft.author && this.contents.hasDraft();
    if (this.#phase === "running" && !isDrafted) this.sealDraft();
    if (this.#phase !== "running") output.refuse(this.failure);
    else if (this.isOpen()) output.release();
    else {
      this.#commits.countWaiting(1);
      if (isDrafted) this.#drafted++;
      if (isDrafted) this.patience?.callCommits();
      const needsNext = isDrafted || this.#due !== "nothing" || this.#next.length > 0;
      const outputs = needsNext ? this.#next : this.#inFlight?.outputs;
      if (outputs === undefined) this.#release([output]);
      else outputs.push(output);
      if (needsNext) this.#commits.write(this);
    }
  }

  /** Resolves when the writes so far are durable. */
  flush(): Promise<void> {
    return new Promise((release, refuse) => this.hold({ release, refuse }, this.draft.call()));
  }

  /** Like {@link flush}, but the store confirms the record also if nothing was written. */
  confirm(): Promise<void> {
    return this.draft.confirm();
  }

  /**
   * Runs a task, a worker or the callback of a timer, outside any call.
   *
   * @param setBy the work that has set the timer
   * @param access of the task, or of the task that has set the timer
   */
  runTimer(callback: () => unknown, setBy?: OutputScope, access?: RunAccess): void {
    const turn = Object.assign(new Turn(this, undefined), { access });
    turn.running = access !== undefined && setBy === undefined ? "task" : "callback";
    const result = inScope(turn, callback);
    const ended = () => {
      turn.running = undefined;
    };
    if (result instanceof Promise) result.then(ended, ended);
    else ended();
    // Ignore a failure that has been logged, so that it does not end the process. Throw all other errors, including
    // that of a write after an ordinary stop, which has not been logged.
    disown(result, (error) => {
      if (error !== this.failure || (this.#dropped === undefined && !turn.isStale)) throw error;
    });
  }

  /** Marks the current turn as stale, so that it sends nothing more: it has read the storage of a stopped actor. */
  readAfterEnd(): void {
    this.draft.work()?.readAfterEnd();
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
    this.#commitSoon("write");
  }

  /** Runs the last hook. Resolves when an empty record is removed. Rejects if the hook throws, or its writes fail. */
  async finish(hook: () => unknown): Promise<void> {
    const { contents, draft } = this;
    const { changes } = draft;
    // Ignore a failed commit unless the hook has written. A failed commit has been logged, and the callers that waited
    // for it were told. The hook has no caller.
    const unlessTold = (error: unknown) =>
      error === this.failure || error === draft.taint?.failure ? undefined : Promise.reject(error);
    await this.run(hook).catch((error) => (draft.changes > changes ? Promise.reject(error) : unlessTold(error)));
    this.sealDraft();
    // Remove an empty record, except while the store is unavailable: the removal would only delay a move.
    const isBare = contents.isBare && !contents.isDeferred && this.#guard === undefined;
    if (isBare && this.#commits.problem === undefined) this.#commitSoon("removal");
    if (contents.hasAmendments && this.#commits.problem === undefined) this.#commitSoon("write");
    const flushed = this.flush();
    if (this.#phase === "running") this.#phase = "closing";
    this.#isKnownOpen = false;
    await flushed.catch(unlessTold);
  }

  /** Fails all that waits. Nothing is written afterwards. */
  end(): void {
    this.#close("ended");
  }

  takeWrite(): RecordWrite | undefined {
    if (this.#inFlight !== undefined) return undefined;
    const due = this.#drafted > 0 ? "write" : this.#due;
    if (this.#drafted > 0) this.#sealContents();
    this.#drafted = 0;
    this.#due = "nothing";
    // Reuse `#next`. A new list for each write would live long enough to burden the garbage collector.
    const outputs = this.#next.splice(0);
    this.patience?.taken(due !== "nothing");
    if (due === "nothing") return void this.#release(outputs);
    const { alarms, state } = this.contents.takeChanges();
    const { id, shard } = this;
    const knowsState = state === undefined ? this.contents.rememberValues() : undefined;
    this.#inFlight = { outputs, hasAlarms: alarms.length > 0, guard: this.#guard, state, knowsState };
    this.#confirmed = undefined;
    const guard = this.#guard;
    // Drop the guard once a write creates the record. Checking the state is enough: a record with alarms has one.
    if (typeof state === "string") this.#guard = undefined;
    return {
      collection: id.collection,
      key: id.key,
      version: this.#version,
      state,
      alarms,
      shard,
      isLast: due === "removal" || this.#guard !== undefined,
      ...(guard && { guard }),
    };
  }

  written(version = this.#version): void {
    const written = this.#inFlight;
    if (written === undefined) return;
    this.#version = version + 1;
    this.patience?.written();
    if (written.state !== undefined) this.#isStoredEmpty = written.state === null;
    if (written.hasAlarms) this.alarmsChanged();
    this.#inFlight = undefined;
    if (!this.#hasUnconfirmed()) this.period++;
    this.#release(written.outputs);
    if (this.#due !== "nothing" || this.#next.length > 0) this.#commits.write(this);
  }

  termChanged(): void {
    const { permit } = this;
    const outputs = this.#durable;
    if (outputs === undefined) return;
    // What an output causes at once, such as a listener's message, joins the list and keeps the order.
    while (outputs.length > 0 && permit.state() === "valid") {
      for (const output of outputs.splice(0)) {
        this.#commits.countWaiting(-1);
        output.release();
      }
    }
    if (outputs.length === 0) {
      this.#durable = undefined;
      this.patience?.permitted();
    } else if (permit.state() === "waiting" || (!permit.isOver && this.patience?.awaitsPermit())) permit.wait(this);
    else this.notOwned();
  }

  /** Fails the waiting outputs and drops the instance, because another instance may have loaded the record. */
  notOwned(): void {
    const why = `its node has not renewed its tenure in ${this.#commits.name}, so its state may be out of date`;
    this.#fail(`What ${titleOf(this.name)} has done was not confirmed: ${why}.`);
  }

  notWritten(why: string): void {
    this.#fail(`The writes of ${titleOf(this.name)} were not confirmed; ${why.replace(/\.$/, "")}.`);
  }

  /** @internal */
  refused(): void {
    if (this.#due !== "nothing" || this.#inFlight !== undefined) this.isRefused = true;
  }

  /** @internal */
  unchanged(): void {
    if (!this.#mayCommit()) return;
    this.#confirmed ??= { ...this.#recordWith({ state: null, alarms: [] }), isUnread: !this.#isStoredEmpty };
  }

  #fail(message: string): void {
    if (!this.#mayCommit()) return;
    this.#dropped = new Refusal("NOT_CONFIRMED", message, { actor: this.name });
    this.#close("dropped");
    this.drop();
  }

  #waitAsOutput(place: (output: Output) => void): Promise<void> {
    return new Promise((release, refuse) => {
      if (this.failure !== undefined) throw this.failure;
      this.#commits.countWaiting(1);
      place({ release, refuse });
    });
  }

  #placeAfterSealed(output: Output): void {
    if (this.#due !== "nothing") this.#next.splice(this.#next.length - this.#drafted, 0, output);
    else if (this.#inFlight === undefined) this.#release([output]);
    else this.#inFlight.outputs.push(output);
  }

  #sealContents(): void {
    const hasSections = this.contents.sections?.hasDraft;
    this.draft.author?.sealed();
    if (this.draft.author !== undefined) this.patience?.callCommits();
    this.contents.seal();
    this.draft.ended();
    if (hasSections) this.sectionsChanged();
  }

  #commitSoon(due: "write" | "removal"): void {
    if (this.#phase !== "running") return;
    if (this.#due !== "removal") this.#due = due;
    if (this.#commits.isReadOnly) this.refused();
    this.#isKnownOpen = false;
    this.#commits.write(this);
  }

  #rememberRecord(): void {
    if (this.isOpen() && !this.contents.isDeferred) this.#confirmed ??= this.#recordWith(this.contents.toRecord());
  }

  #recordWith(stored: Pick<OpenRecord, "alarms" | "state">): OpenRecord {
    const { id, permit, shard } = this;
    const guard = this.#inFlight?.guard ?? this.#guard;
    return { ...stored, id, shard, version: this.#version, guard, permit, commits: this.#commits };
  }

  /** Whether the program can know of a write that the store has not confirmed. */
  #hasUnconfirmed(): boolean {
    return (
      this.#due !== "nothing" ||
      this.#inFlight !== undefined ||
      this.contents.hasDraft() ||
      this.draft.taint !== undefined
    );
  }

  #mayCommit(): boolean {
    return this.#phase === "running" || this.#phase === "closing";
  }

  #release(outputs: Output[]): void {
    if (this.#durable !== undefined) for (const output of outputs) this.#durable.push(output);
    else if (outputs.length > 0) {
      this.#durable = outputs;
      this.#isKnownOpen = false;
      this.termChanged();
    }
  }

  #close(phase: "dropped" | "ended"): void {
    if (this.#hasUnconfirmed()) this.hasLostWrite = true;
    const outputs = [this.#durable, this.#inFlight?.outputs, this.#next].flatMap((list) => list?.splice(0) ?? []);
    this.#durable = undefined;
    this.#phase = phase;
    this.#isKnownOpen = false;
    this.#inFlight = undefined;
    this.#due = "nothing";
    this.#drafted = 0;
    if (this.contents.hasDraft()) this.draft.ended(this.failure);
    if (outputs.length > 0) this.#refuse(outputs, this.failure);
  }

  #refuse(outputs: readonly Output[], failure: Refusal | undefined): void {
    for (const output of outputs) {
      this.#commits.countWaiting(-1);
      output.refuse(failure);
    }
  }
}

/** What writes need of a gate. A migration has one without a store. */
export type Writable = Pick<OutputGate, "contents" | "failure" | "confirm" | "write"> &
  Partial<Pick<OutputGate, "flush" | "hasEnded" | "queue" | "readAfterEnd" | "undo">> & {
    /** @internal */
    readonly draft?: OneDraft;
    /** @internal */
    readonly isCommitting?: boolean;
  };
