import {
  ActorError,
  type HungTasks,
  isActorError,
  isBadInput,
  isExpectedError,
  type SentCall,
  type Stored,
  type Ticket,
  titleOf,
} from "../../kernel/index.js";
import type { OutputGate } from "../gate/output-gate.js";
import type { Cursor, Rejection } from "../gate/section-forms.js";
import type { SharedRules } from "../gate/section-values.js";
import type { Turn } from "../gate/turn.js";
import { KeyedMutex, runOnce } from "../once/run-once.js";
import { interrupted, reviveError, storeError } from "../once/stored-errors.js";

/**
 * How long, at least, a receiver remembers that a sender has closed a queue of sends (channel), so that it can refuse
 * late copies of those sends. In milliseconds. A shorter time would be safe too, because forgetting a channel makes all
 * tickets from before its closing invalid (see `Receiver`). More senders would then have to fetch a new ticket, and
 * repeat their send.
 */
const REMEMBER_MS = 10_000;

export interface ReceiverRules extends SharedRules {
  readonly retrySends: boolean;
  readonly hungTasks: HungTasks;
}

/**
 * What a receiver responds to a send: `done` if the send has taken effect, or the rejection if its method has failed.
 * `again` asks the sender to repeat the send, because an earlier send is missing, or the receiver cannot rule out that
 * this is a late copy (see the tickets of `Receiver`).
 */
export type SendResponse = "done" | "again" | Rejection;

/**
 * The receiving side of sends: lets each send to one instance take effect once, and in order. For each open *channel*
 * (the numbered sends of one sender), the record has a *cursor* with the number of the last send that was handled. The
 * cursor is deleted when the sender closes the channel.
 *
 * A copy of a send can arrive even after that, from a sender that was paused, and must not open the channel again. So
 * only a send with a valid *ticket* opens a channel. A ticket names this instance, and how many channels it has closed
 * so far. A sender first gets its ticket, and only then confirms that it owns its record and that the send is pending.
 * So if the channel is closed when a copy arrives, it was closed after the copy's ticket was issued. The copy is then
 * refused in each case: this instance remembers that it has closed the channel, or it has forgotten a channel that was
 * closed after the ticket, or the ticket names another instance.
 */
export class Receiver {
  readonly #gate: OutputGate;
  readonly #rules: ReceiverRules;
  readonly #id: string;
  readonly #turns = new KeyedMutex();
  /**
   * The queues of sends (channels) that their senders have closed recently, each with its time, so that late copies of
   * their sends are refused. `#forgotten` counts those that were closed earlier.
   */
  readonly #closed = new Map<string, number>();
  #forgotten = 0;

  constructor(gate: OutputGate, rules: ReceiverRules) {
    this.#gate = gate;
    this.#rules = rules;
    this.#id = rules.newId();
  }

  ticket(): Ticket {
    return [this.#id, this.#forgotten + this.#closed.size];
  }

  close(channel: string): void {
    const now = this.#rules.clock.now();
    for (const [id, at] of this.#closed) {
      if (now < at + REMEMBER_MS) break;
      this.#closed.delete(id);
      this.#forgotten++;
    }
    if (!this.#closed.has(channel)) this.#closed.set(channel, now);
    if (this.#cursorOf(channel) !== undefined)
      this.#gate.amend(({ received }) => received.amend(channel, () => undefined));
  }

  receive(turn: Turn, sent: SentCall, method: string, run: () => unknown): unknown {
    const { channel, done, number } = sent;
    return this.#turns.take(channel, () => {
      const cursor = this.#cursorOf(channel);
      // Skip the sends that the sender knows as done. So a receiver that was erased, and has forgotten which sends it
      // has handled, goes on where the sender is.
      const last = Math.max(cursor?.last ?? 0, done);
      if ((cursor === undefined && !this.#mayOpen(sent)) || number > last + 1) return "again";
      return number <= last ? (cursor?.rejected[number] ?? "done") : this.#run(turn, sent, method, run);
    });
  }

  #mayOpen({ channel, ticket: [instance, closed] }: SentCall): boolean {
    return instance === this.#id && closed >= this.#forgotten && !this.#closed.has(channel);
  }

  #run(turn: Turn, sent: SentCall, method: string, run: () => unknown): unknown {
    const [{ name }, { hungTasks }] = [this.#gate, this.#rules];
    const task = `send ${sent.channel}.${sent.number}`;
    const pauseMs = hungTasks.pauseMs(name, task);
    if (pauseMs > 0) throw paused(name, method, pauseMs);
    const ended = hungTasks.begin(this.#gate, name, task);
    let effects: Omit<Rejection, "error"> = { isPartial: false };
    const reject = (error: unknown) => this.#store(sent, { error: storeError(this.#rules, error), ...effects });
    const refuse = () => {
      throw reviveError(this.#rules, this.#gate.name, sent.refusal as Stored);
    };
    return runOnce(turn, sent.refusal === undefined ? run : refuse, {
      committing: (hasWritten) => {
        effects = { isPartial: hasWritten, hasCommitted: true };
        reject(interrupted(this.#gate.name, method));
      },
      returned: () => {
        ended(true);
        return this.#store(sent, undefined);
      },
      threw: (error) => {
        const isRepeated = !turn.hasCommitted && this.#isTransient(error);
        ended(!isRepeated);
        if (isRepeated) throw error;
        return reject(error);
      },
    });
  }

  #isTransient(error: unknown): boolean {
    return !isExpectedError(error) && (this.#rules.retrySends || isOfRuntime(error));
  }

  #store({ channel, done, number }: SentCall, rejection: Rejection | undefined): SendResponse {
    const earlier = Object.entries(this.#cursorOf(channel)?.rejected ?? {});
    const rejected = Object.fromEntries(earlier.filter(([each]) => Number(each) > done && Number(each) < number));
    if (rejection !== undefined) rejected[number] = rejection;
    this.#gate.amend(({ received }) => received.amend(channel, () => ({ last: number, rejected })));
    return rejection ?? "done";
  }

  #cursorOf(channel: string): Cursor | undefined {
    return this.#gate.contents.sections?.received.now.get(channel);
  }
}

function paused(actor: string, method: string, pauseMs: number): ActorError {
  const what = `${method} of ${titleOf(actor)} has blocked calls for longer than hookTimeoutMs`;
  const advice = "Give its work a timeout. Restart the receiver to end the pause";
  return new ActorError("TIMED_OUT", `${what}, so the send pauses for ${Math.ceil(pauseMs / 1_000)} s. ${advice}.`);
}

/**
 * Whether an error comes from an abort or from Rollcall, so that the send is repeated and not rejected. Such an error
 * is no decision of the receiver, even if another actor has passed it on: a queue can empty, a node can come back, and
 * a deploy can bring the method. But a schema that refuses arguments is such a decision, and so is Rollcall's refusal
 * of a name, a key or a value.
 */
function isOfRuntime(thrown: unknown): boolean {
  if (isBadInput(thrown)) return false;
  const { code, name } = (isActorError(thrown) && thrown.remote) || Object(thrown);
  return name === "AbortError" || (name === "ActorError" && code !== "REMOTE_ERROR" && code !== "INVALID_ARGUMENTS");
}
