import { type DiscoveryError, failure, toDiscoveryError } from "../contract/discovery-error.js";
import type { ServiceInstance } from "../contract/service-discovery.js";
import { openScope, within } from "../runtime/abort.js";
import { ignore } from "../runtime/async-iteration.js";
import { exponentialBackoff } from "../runtime/backoff.js";
import { type Clock, sleep } from "../runtime/clock.js";
import type { Random } from "../runtime/random.js";
import type { ClientUses } from "./client-uses.js";
import type { DiscoveryDefinition, Registration } from "./discovery-definition.js";
import { checkRegistration, type RegistrationRequest } from "./registration-definition.js";

export interface KeepRegisteredOptions {
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly uses: ClientUses;
}

type Step<T> = (self: ServiceInstance, request: RegistrationRequest) => T | Promise<T>;

/** Implements the method `announce` of a definition with its `registration`. */
export function keepRegistered(
  definition: Pick<Required<DiscoveryDefinition>, "name" | "registration">,
  { clock, random, uses, ...defaults }: KeepRegisteredOptions,
): Required<DiscoveryDefinition>["announce"] {
  const { name } = definition;
  return async (first, { signal, report, onHealth = () => {} }): Promise<Registration> => {
    let self = first;
    /** What the registry has accepted. Undefined if the outcome of a change is unknown. */
    let written: ServiceInstance | undefined = first;
    const steps =
      typeof definition.registration === "function" ? definition.registration(self) : definition.registration;
    checkRegistration(name, steps);
    const { timeoutMs = defaults.timeoutMs } = steps;
    /** Calls that have not ended, even if their time is up. They never reject. */
    const pending = new Set<Promise<void>>();
    /** What was reported in the current outage. */
    const reported = new Set<string>();
    let isLost = false;
    let wake = () => {};
    const lost = (reason?: unknown) => {
      isLost = true;
      if (reason !== undefined) void failed(toDiscoveryError(reason, name));
      wake();
    };

    const call = <T>(what: string, step: Step<T>): Promise<T> => {
      const limit = openScope();
      const request = { signal: limit.signal, report, lost };
      const calling = Promise.try(() => uses.during(request, () => step.call(steps, self, request)));
      const ended: Promise<void> = ignore(calling).then(() => void pending.delete(ended));
      pending.add(ended);
      return within(calling, timeoutMs, clock, name, what).finally(limit.close);
    };
    const register = () => call("the registration", steps.register as Step<ServiceInstance | undefined>);
    const unregister = () => call("the removal of the registration", steps.unregister);
    const close = () => ignore(steps.close && call("closing the registration", steps.close));

    const replace = steps.update ?? (steps === definition.registration ? steps.register : undefined);
    const writeChange = async () => {
      const wanted = self;
      if (!replace || written === wanted || signal.aborted) return;
      written = undefined;
      await call("the change of the registration", replace);
      written = wanted;
    };
    /** Renewals and changes take turns, so that an older record cannot overtake a newer one. */
    let turn = Promise.resolve();
    const inTurn = (work: () => Promise<void>) => {
      const done = turn.then(work);
      turn = ignore(done);
      return done;
    };
    const update = async (changed: ServiceInstance) => {
      self = changed;
      try {
        await inTurn(writeChange);
      } catch (error) {
        lost();
        throw error;
      }
    };

    const withdraw = async () => {
      // A write that the registry carries out after the removal would restore the record.
      await ignore(within(Promise.all(pending), timeoutMs, clock, name, "a write"));
      const late = [...pending];
      try {
        await unregister();
      } finally {
        if (late.length === 0) await close();
        else void Promise.all(late).then(unregister).then(close, close);
      }
    };

    /** Async, so that an error of the caller's function does not end the renewals. */
    const failed = async (problem: DiscoveryError, key: string = problem.code) => {
      if (signal.aborted || reported.has(key)) return;
      reported.add(key);
      onHealth(false);
      report(problem);
    };
    const renew = async () => {
      if (signal.aborted) return;
      try {
        const isKnown = steps.renew && (await call("the renewal", steps.renew));
        // No write may begin after the abort, because the withdrawal waits only for those in flight.
        if (signal.aborted) return;
        if (isKnown === false && reported.size === 0) {
          const what = "the registry has lost this instance, which registers again.";
          void failed(failure(name, "UNAVAILABLE", what), "lost");
        }
        // Register again unless `renew` confirms the record. An object, such as a driver's raw result, confirms nothing.
        if (!isKnown || typeof isKnown === "object") await register();
        await writeChange();
        if (reported.size > 0) onHealth(true);
        reported.clear();
      } catch (error) {
        isLost = true;
        void failed(toDiscoveryError(error, name));
      }
    };
    const keepRenewing = async () => {
      for (let attempts = 0; !signal.aborted;) {
        const { renewMs = 5_000 } = steps;
        if (isLost) {
          // The jitter spreads the nodes, which all lose a restarted registry at once.
          const delays = { initialMs: Math.min(250, renewMs), factor: 2, maxMs: renewMs, jitter: 0.5 };
          await sleep(clock, exponentialBackoff(delays).delayMs(++attempts, random), signal);
        } else {
          const pause = openScope(signal);
          wake = pause.close;
          await sleep(clock, renewMs * (1 - 0.1 * random()), pause.signal);
          pause.close();
          if (isLost) continue;
          // Reset the backoff only after a whole interval without a loss, so that repeated losses slow the attempts down.
          attempts = 0;
        }
        isLost = false;
        await inTurn(renew);
      }
    };

    try {
      const instance = await register();
      void keepRenewing();
      return { ...(instance && { instance }), ...(replace && { update }), withdraw };
    } catch (thrown) {
      const error = toDiscoveryError(thrown, name);
      // Clean up before throwing, as the caller may announce again. Leave a refused record: it may be another node's.
      await ignore(error.retryable ? withdraw() : close());
      throw error;
    }
  };
}
