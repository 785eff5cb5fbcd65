import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorRef, isActorError, withOptions } from "@rollcall/cluster/actors";
import type { Clock, Random, Timer } from "@rollcall/core";
import { type Answer, ECHOES, type Echo, type Numbers } from "./actor-classes.js";
import type { CallId } from "./handled-calls.js";

/** The time-out of a call, in milliseconds. */
const CALL_TIMEOUT_MS = 5_000;
/** Every fourth call waits longer than a takeover lasts, so that it can reach the next instance. In milliseconds. */
const PATIENT_TIMEOUT_MS = 30_000;
/** The maximum number of concurrent calls. */
const MAX_IN_FLIGHT = 6;
/** The maximum number of calls at the same time. */
const MAX_AT_ONCE = 3;
/** One in this many batches of calls goes to a registered actor, the others go to the singleton. */
const LOOKED_UP = 3;
/** The share of the calls that are made while nothing changes in the cluster. */
const WHILE_QUIET = 0.03;

export interface MadeCall extends CallId {
  readonly atMs: number;
  readonly timeoutMs: number;
  readonly toSingleton: boolean;
}

/** The result of a call: an answer, or the code and message of an error. */
export type Outcome = { readonly answer: Answer } | { readonly code: string; readonly message: string };

export interface CallerOptions {
  readonly system: ClusterSystem;
  readonly numbers: ActorRef<Numbers>;
  /** The clock of the node's process. */
  readonly clock: Clock;
  readonly random: Random;
  /** The longest pause between two calls, in milliseconds. */
  readonly pauseMs: number;
  readonly isQuiet: () => boolean;
  readonly onEnd: (call: MadeCall, outcome: Outcome) => void;
}

/** Repeatedly calls the singleton and registered actors, with several calls in flight. */
export class Caller {
  readonly #options: CallerOptions;
  readonly #inFlight = new Set<MadeCall>();
  #calls = 0;
  #timer: Timer | undefined;

  constructor(options: CallerOptions) {
    this.#options = options;
    this.#callLater();
  }

  /** Unfinished calls, oldest first. */
  get inFlight(): ReadonlySet<MadeCall> {
    return this.#inFlight;
  }

  /** Stops making calls. */
  stop(): void {
    this.#timer?.cancel();
  }

  #callLater(): void {
    const { clock, pauseMs, random } = this.#options;
    this.#timer = clock.schedule(random() * pauseMs, () => {
      this.#callLater();
      if (this.#options.isQuiet() && random() > WHILE_QUIET) return;
      const count = 1 + Math.floor(random() * MAX_AT_ONCE);
      const echo = random() * LOOKED_UP < 1 ? this.#lookUp() : undefined;
      for (let made = 0; made < count && this.#inFlight.size < MAX_IN_FLIGHT; made++) void this.#call(echo);
    });
  }

  #lookUp(): ActorRef<Echo> | undefined {
    const { random, system } = this.#options;
    const echoes = system.receptionist.lookup(ECHOES);
    return echoes[Math.floor(random() * echoes.length)];
  }

  async #call(echo: ActorRef<Echo> | undefined): Promise<void> {
    const { clock, numbers, onEnd, system } = this.#options;
    const options = { timeoutMs: ++this.#calls % 4 === 0 ? PATIENT_TIMEOUT_MS : CALL_TIMEOUT_MS };
    const caller = system.cluster.self.id;
    const call = { ...options, caller, call: this.#calls, atMs: clock.now(), toSingleton: !echo };
    this.#inFlight.add(call);
    const answering =
      echo === undefined
        ? withOptions(numbers, options).next(call.caller, call.call)
        : withOptions(echo, options).echo(call.caller, call.call);
    const outcome = await answering.then(
      (answer) => ({ answer }),
      (error: unknown) => ({ code: isActorError(error) ? error.code : "UNKNOWN", message: String(error) }),
    );
    this.#inFlight.delete(call);
    onEnd(call, outcome);
  }
}
