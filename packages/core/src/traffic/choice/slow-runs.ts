/** The rate is an average over about this many successes. */
const AVERAGED_CALLS = 100;
/** A candidate that is slower than its peers in a larger part of its calls has not been their equal. */
const MAX_RATE = 0.15;
/** A run of outliers shows a change if it is this improbable at the earlier rate. */
const CHANCE = 1e-4;

/**
 * Tells a candidate that has become slow from one that has been slower than its peers all along.
 *
 * At any one moment, one slow instance of three looks just like the only one of three whose responses are right. But
 * the right instance has not changed. It has either never been as fast as the others, or it still has its own usual times.
 */
export class SlowRuns {
  /** The outliers in a row. They are not yet part of the rate. */
  #run = 0;
  #calls = 0;
  #slowerCalls = 0;

  /** Whether the candidate has been the equal of its peers, and chance does not explain its current run of outliers. */
  get isImprobable(): boolean {
    const rate = (this.#slowerCalls + 1) / (this.#calls + 2);
    return rate <= MAX_RATE && rate ** this.#run < CHANCE;
  }

  /** @returns whether this outlier has made the run improbable */
  addOutlier(): boolean {
    const wasImprobable = this.isImprobable;
    this.#run++;
    return this.isImprobable && !wasImprobable;
  }

  /** Ends the run. @param isSlowerThanPeers a time can be usual for the candidate, although its peers no longer have it */
  addUsual(isSlowerThanPeers: boolean): void {
    const kept = (1 - 1 / AVERAGED_CALLS) ** (this.#run + 1);
    this.#calls = kept * this.#calls + this.#run + 1;
    this.#slowerCalls = kept * this.#slowerCalls + this.#run + Number(isSlowerThanPeers);
    this.#run = 0;
  }

  /** The outliers of a throttle say nothing about the time after it. */
  dropRun(): void {
    this.#run = 0;
  }
}
