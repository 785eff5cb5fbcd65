import type { TurnScheduler } from "@rollcall/core/internal";
import type { CallEnd, CellStorage, Delivery } from "../calls/delivery.js";
import type { MethodTable } from "../definition/distributed-methods.js";
import { Refusal } from "../errors/actor-error.js";
import { titleOf } from "../errors/actor-title.js";
import type { ActorGroup } from "./actor-group.js";
import { type QueryHost, QueryRun } from "./query-run.js";
import type { WaitingBytes } from "./waiting-bytes.js";

interface QueriedCell {
  readonly name: string;
  readonly group: ActorGroup;
  readonly storage: CellStorage | undefined;
}

interface QueriesContext {
  readonly turns: TurnScheduler;
  readonly waitingBytes: WaitingBytes;
  /** Maximum number of open queries. */
  readonly limit: number;
  isHookRunning(): boolean;
  observed(call: Delivery): CallEnd;
  invoke(query: QueryRun): unknown;
  readonly openStream: QueryHost["openStream"];
  /** @returns the error for the caller */
  threw(call: Delivery, error: unknown): unknown;
  /** @returns the calls that have no next instance. Their queries stay open */
  passOn(calls: readonly Delivery[]): readonly Delivery[];
  /** A query was opened or closed. */
  changed(queries: OpenQueries): void;
}

/** The calls that an instance of this node has passed on. */
const passedOn = new WeakSet<Delivery>();

/** False for notifications, and for a stored send, whose delivery has to be stored too. */
export function isQuery({ queries }: MethodTable, call: Delivery): boolean {
  return queries?.has(call.method) === true && call.number !== undefined && (!call.once || "key" in call.once);
}

/** Runs the queries of one actor beside its mailbox. A query is open until it has responded, or its caller gives up. */
export class OpenQueries implements QueryHost {
  readonly cell: QueriedCell;
  readonly openStream: QueryHost["openStream"];
  heldBytes = 0;
  readonly #context: QueriesContext;
  /** With the function that frees the bytes of each call. */
  readonly #open = new Map<QueryRun, () => void>();
  /** Whether a query may wait for {@link release}, which each commit calls. */
  #isHeld = false;
  #addedInTurn = -1;
  #sweptInTurn = -1;

  constructor(cell: QueriedCell, context: QueriesContext) {
    this.cell = cell;
    this.openStream = context.openStream;
    this.#context = context;
  }

  get isEmpty(): boolean {
    return this.#open.size === 0;
  }

  /** Whether a caller waits for a query. */
  get isAwaited(): boolean {
    for (const { call } of this.#open.keys()) if (call.isGivenUp !== true) return true;
    return false;
  }

  get all(): QueryRun[] {
    return [...this.#open.keys()];
  }

  /** @returns false if there may be room in the next turn */
  deliver(call: Delivery): boolean {
    const { turns, waitingBytes } = this.#context;
    const whyFull = this.#whyFull(call);
    if (whyFull !== undefined && this.#addedInTurn === turns.turn) return false;
    const query = new QueryRun(this, call, this.#context.observed(call));
    if (whyFull !== undefined) {
      query.fail(new Refusal("MAILBOX_FULL", whyFull, { actor: this.cell.name }));
      return true;
    }
    this.#addedInTurn = turns.turn;
    this.#open.set(query, waitingBytes.hold(this, call.heldBytes ?? 0));
    this.#context.changed(this);
    if (turns.isFree) this.#advance(query);
    else turns.each([query], () => this.#advance(query));
    if (!this.isEmpty) waitingBytes.sweepers.add(this.sweep);
    return true;
  }

  /** Goes on with the queries that a hook, the guard or the permit has held. */
  release(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    this.#context.turns.each(this.all, (query) => this.#advance(query));
  }

  /** Closes the oldest queries that were given up. Calls mostly expire in order, and {@link sweep} finds the rest. */
  noteGivenUp(): void {
    for (const query of this.#open.keys()) {
      if (query.call.isGivenUp !== true) return;
      query.close();
    }
  }

  readonly sweep = (): void => {
    for (const query of this.#open.keys()) if (query.call.isGivenUp === true) query.close();
  };

  /**
   * Lets the next instance run the queries again. A query that can go on here is passed on only once: during a move, an
   * instance may start for that query alone, and stop at once.
   *
   * @param mustEnd whether the instance cannot wait for any query
   */
  handOver(mustEnd = false): void {
    this.sweep();
    for (const query of this.all) {
      const stays = !mustEnd && passedOn.has(query.call) && this.permits(query);
      if (stays || query.phase === "over" || this.#context.passOn([query.call]).length > 0) continue;
      passedOn.add(query.call);
      query.close();
    }
  }

  /** Passes all queries on, and fails those that have no next instance. */
  end(failure: (call: Delivery) => Refusal): void {
    this.handOver(true);
    for (const query of this.all) query.fail(failure(query.call));
  }

  permits(query: QueryRun): boolean {
    const { group, storage } = this.cell;
    const isPermitted = group.guard?.mayBegin() !== false && storage?.permitsQuery?.(query) !== false;
    this.#isHeld ||= !isPermitted;
    return isPermitted;
  }

  forget(query: QueryRun): void {
    this.#open.get(query)?.();
    this.#open.delete(query);
    if (this.isEmpty) this.#context.waitingBytes.sweepers.delete(this.sweep);
    this.#context.changed(this);
  }

  #whyFull(call: Delivery): string | undefined {
    const { limit, turns, waitingBytes } = this.#context;
    if (this.#open.size >= limit && this.#sweptInTurn !== turns.turn) {
      this.#sweptInTurn = turns.turn;
      this.sweep();
    }
    if (this.#open.size >= limit) {
      const advice = "Make fewer at a time, or raise settings.actors.mailboxSize";
      return `${this.#open.size} queries of ${titleOf(this.cell.name)} have not ended. ${advice}.`;
    }
    return this.isEmpty || waitingBytes.admits(this, call) ? undefined : waitingBytes.whyFull(titleOf(this.cell.name));
  }

  /** @param hasRoom whether the query has waited for room for its response */
  #advance(query: QueryRun, hasRoom = false): void {
    if (query.call.isGivenUp === true) query.close();
    query.release();
    if (query.phase !== "waiting" || !this.permits(query)) return;
    if (this.#context.isHookRunning()) this.#isHeld = true;
    else if (!hasRoom && query.call.mustWait === true) this.#delay(query);
    else this.#run(query);
  }

  #delay(query: QueryRun): void {
    query.phase = "delayed";
    query.call.wait?.(() => {
      if (query.phase !== "delayed") return;
      query.phase = "waiting";
      this.#advance(query, true);
    });
  }

  #run(query: QueryRun): void {
    const threw = (error: unknown) => query.threw(this.#context.threw(query.call, error));
    query.phase = "running";
    try {
      const result = this.#context.invoke(query);
      if (result instanceof Promise) result.then((value) => query.returned(value)).catch(threw);
      else query.returned(result);
    } catch (error) {
      threw(error);
    }
  }
}
