/** The usual rate is an average over about this many calls. */
const AVERAGED_CALLS = 500;
/** A call during a throttle counts less for the usual rate, which would otherwise follow an overload before it shows. */
const THROTTLED_WEIGHT = 0.3;
/** An overload is taken to make a call fail `times` as often as usual, and this much more. */
const OVERLOAD = { times: 1.5, plus: 0.05 };
/** Errors show an overload if that makes them this many times as likely as the usual rate does. */
const ODDS = 1e5;
/** For so long after an overload, slowness throttles no candidate. In milliseconds. */
const RELIEF_MS = 60_000;

/**
 * Notices that a throttle overloads the other candidates.
 *
 * A slow instance may still have capacity that a busy service needs. Its peers then refuse the calls that they get in its
 * place, and they stay fast, so their times show nothing. A slow success is better than an error. So this compares the
 * errors of the peers during a throttle with their usual rate, by the cumulative sum of Page's test.
 */
export class PeerErrors {
  #calls = 0;
  #errors = 0;
  #logOdds = 0;
  #lastErring: object | undefined;
  #reliefUntil = -Infinity;

  isOverloaded(now: number): boolean {
    return now < this.#reliefUntil;
  }

  /** A call of an unthrottled candidate has ended. @param isError whether it has failed or was rejected */
  add(candidate: object, isError: boolean, isAnyThrottled: boolean, now: number): void {
    const usual = (this.#errors + 1) / (this.#calls + 2);
    const weight = isAnyThrottled ? THROTTLED_WEIGHT : 1;
    this.#calls += weight * (1 - this.#calls / AVERAGED_CALLS);
    this.#errors += weight * (Number(isError) - this.#errors / AVERAGED_CALLS);
    if (!isAnyThrottled) this.#logOdds = 0;
    // An overload reaches all peers, while the errors of a single one are its own fault.
    if (!isAnyThrottled || (isError && candidate === this.#lastErring)) return;
    if (isError) this.#lastErring = candidate;
    const raised = Math.min((1 + usual) / 2, OVERLOAD.times * usual + OVERLOAD.plus);
    this.#logOdds = Math.max(0, this.#logOdds + Math.log(isError ? raised / usual : (1 - raised) / (1 - usual)));
    if (this.#logOdds < Math.log(ODDS)) return;
    this.#logOdds = 0;
    this.#reliefUntil = now + RELIEF_MS;
  }
}
