/** An outlier has `times` the failures that the rate of the others explains, and a margin for chance. */
const OUTLIER = { times: 2, deviations: 2, plus: 3 };
/** About so many calls count. The rate of the others is the yardstick, and has to be steadier. */
const AVERAGED_CALLS = { own: 500, others: 2_000 };

/** The part of recent calls that has failed. */
export class FailureRate {
  readonly #averaged: number;
  #calls = 0;
  #failures = 0;

  constructor(whose: "own" | "others") {
    this.#averaged = AVERAGED_CALLS[whose];
  }

  get value(): number {
    return this.#failures / (this.#calls || 1);
  }

  add(calls: number, failures: number): void {
    this.#calls += calls - this.#calls / this.#averaged;
    this.#failures += failures - this.#failures / this.#averaged;
  }

  isOutlier(others: FailureRate): boolean {
    const expected = others.value * this.#calls;
    return this.#failures > OUTLIER.times * expected + OUTLIER.deviations * Math.sqrt(expected) + OUTLIER.plus;
  }
}
