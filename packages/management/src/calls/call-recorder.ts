import type { CallObserver } from "@rollcall/cluster/actors";
import { CallLog, type RecorderClock } from "./call-log.js";
import { MadeRecord } from "./made-record.js";
import { MethodRecord } from "./method-record.js";

/** Number of classes, and of methods of each, whose records are found without building a name. */
const CACHED = 200;

/** Times the calls that the actors of a node handle, and counts those that it makes by what their callers get. */
export class CallRecorder implements CallObserver {
  readonly now: () => number;
  readonly handledCalls: CallLog<MethodRecord>;
  readonly madeCalls: CallLog<MadeRecord>;
  /** Only for the lists of keys. No member asks a client for its figures, and a script may have ended by then. */
  readonly clientCalls: CallLog<MadeRecord>;
  readonly #cache = new Map<string, Map<string, MadeRecord>>();
  #last: MadeRecord | undefined;

  constructor(clock: RecorderClock) {
    this.now = clock.now;
    this.handledCalls = new CallLog(clock, MethodRecord);
    this.madeCalls = new CallLog(clock, MadeRecord);
    this.clientCalls = new CallLog(clock, MadeRecord);
  }

  readonly method = (actorClass: string, method: string): MethodRecord => this.handledCalls.of(actorClass, method);

  /** A reference that another node has sent does not know its class. */
  readonly made: NonNullable<CallObserver["made"]> = (actorClass = "unknown", method, actor) => {
    const last = this.#last;
    if (last?.method === method && last.actorClass === actorClass) return last.began(actor);
    this.#last = this.#cache.get(actorClass)?.get(method) ?? this.#find(actorClass, method);
    return this.#last.began(actor);
  };

  readonly fromClients: NonNullable<CallObserver["made"]> = (_, method, actor) =>
    this.clientCalls.of("", method).began(actor);

  #find(actorClass: string, method: string): MadeRecord {
    const record = this.madeCalls.of(actorClass, method);
    const methods = this.#cache.get(actorClass) ?? new Map<string, MadeRecord>();
    if (methods.size < CACHED) methods.set(method, record);
    if (this.#cache.size < CACHED) this.#cache.set(actorClass, methods);
    return record;
  }
}
