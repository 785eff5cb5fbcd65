import type { Clock } from "@rollcall/core";
import { disown } from "@rollcall/core/internal";
import type { Logger } from "@rollcall/membership/internal";
import { limitWait } from "@rollcall/membership/internal";
import { ActorError, type ActorErrorCode } from "../errors/actor-error.js";
import { titleOf } from "../errors/actor-title.js";
import type { ActorCall } from "./call-channels.js";

/** One function of an interceptor. */
export interface InterceptorStep {
  readonly name: string;
  readonly enter: (call: ActorCall, next: () => Promise<unknown>) => unknown;
}

/** What the calls on one side of a node have in common. */
export interface InterceptorChainContext {
  readonly interceptors: readonly InterceptorStep[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** The time limit of calls without their own. */
  readonly timeoutMs: number;
}

/** When a call is given up. */
export interface CallLimits {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The way of one call through the interceptors. They can delay or refuse it, but not change how it ends. */
export class InterceptorChain {
  readonly #context: InterceptorChainContext;
  readonly #call: ActorCall;
  readonly #limits: CallLimits;
  readonly #action: (call: ActorCall, timeoutMs?: number) => unknown;
  /** The interceptor that was called last. */
  #current = 0;
  #hasPassed = false;
  /** Set while an interceptor delays the call. */
  #delay: { readonly until: number; readonly end: () => void } | undefined;
  #givenUp: { readonly error: unknown } | undefined;

  /** @param action makes or handles the call; if interceptors delayed it, within the rest of the time limit */
  constructor(
    context: InterceptorChainContext,
    call: ActorCall,
    limits: CallLimits,
    action: (call: ActorCall, timeoutMs?: number) => unknown,
  ) {
    this.#context = context;
    this.#call = call;
    this.#limits = limits;
    this.#action = action;
  }

  /** @returns a promise of the result of the action */
  run(): Promise<unknown> {
    const outcome = this.#enter(0);
    return this.#hasPassed ? outcome : this.#limit(outcome);
  }

  #enter(index: number): Promise<unknown> {
    const interceptor = this.#context.interceptors[index];
    if (interceptor === undefined) return this.#pass();
    this.#current = index;
    let outcome: Promise<unknown> | undefined;
    let decide: ((outcome: Promise<unknown>) => void) | undefined;
    let refusal: Promise<unknown> | undefined;
    const next = () => {
      // The caller has been told that the call was not made.
      if (refusal !== undefined) return refusal;
      if (outcome === undefined) {
        outcome = this.#enter(index + 1);
        decide?.(outcome);
      }
      return outcome;
    };
    let returned: unknown;
    try {
      returned = interceptor.enter(this.#call, next);
      if (outcome !== undefined) {
        if (returned !== undefined && returned !== outcome) {
          disown(returned, (error) => void this.#failed(index, error, outcome));
        }
        return outcome;
      }
    } catch (error) {
      refusal = this.#failed(index, error, outcome);
      return refusal;
    }
    return new Promise((resolve) => {
      decide = resolve;
      const fail = (error: unknown) => {
        refusal = this.#failed(index, error, outcome);
        resolve(refusal);
      };
      const ended = () => {
        if (outcome === undefined) fail(this.#error("INVALID_OPTION", index, "ended without calling next()"));
      };
      Promise.resolve(returned).then(ended, fail);
    });
  }

  #pass(): Promise<unknown> {
    if (this.#givenUp !== undefined) {
      const late = Promise.reject(this.#givenUp.error);
      late.catch(() => {});
      return late;
    }
    this.#hasPassed = true;
    this.#delay?.end();
    const timeoutMs = this.#delay && Math.max(0, this.#delay.until - this.#context.clock.now());
    try {
      return Promise.resolve(this.#action(this.#call, timeoutMs));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Gives the call up if the interceptors do not let it pass in time. */
  #limit(outcome: Promise<unknown>): Promise<unknown> {
    const { clock } = this.#context;
    const { signal, timeoutMs = this.#context.timeoutMs } = this.#limits;
    return new Promise((resolve, reject) => {
      const giveUp = (error: unknown) => {
        this.#givenUp = { error };
        reject(error);
      };
      const timeOut = () => {
        const error = this.#error("TIMED_OUT", this.#current, `did not call next() within ${Math.round(timeoutMs)} ms`);
        this.#context.logger.error({ err: error }, "an interceptor delays calls for too long");
        giveUp(error);
      };
      const end = limitWait(clock, timeoutMs, timeOut, signal, () => giveUp(signal?.reason));
      this.#delay = { until: clock.now() + timeoutMs, end };
      outcome.finally(end).then(resolve, reject);
    });
  }

  /** An interceptor has failed. @param outcome that of `next`, if the interceptor called it @returns that of the call */
  #failed(index: number, err: unknown, outcome: Promise<unknown> | undefined): Promise<unknown> {
    const { actor, method } = this.#call;
    const { logger } = this.#context;
    const details = { interceptor: this.#nameOf(index), actor, method, err };
    if (outcome === undefined) {
      logger.debug(details, "an interceptor refused a call");
      return Promise.reject(err);
    }
    const report = () => logger.error(details, "an interceptor failed after next(), which does not affect the call");
    outcome.then(report, (own: unknown) => {
      // If the call fails, an interceptor that awaits it fails with the same error.
      if (own !== err) report();
    });
    return outcome;
  }

  #error(code: ActorErrorCode, index: number, problem: string): ActorError {
    const { actor, method } = this.#call;
    const message = `The interceptor ${this.#nameOf(index)} ${problem}, so ${method} of ${titleOf(actor)} was not called.`;
    return new ActorError(code, message, { actor, method });
  }

  #nameOf(index: number): string {
    return this.#context.interceptors[index]?.name ?? "";
  }
}
