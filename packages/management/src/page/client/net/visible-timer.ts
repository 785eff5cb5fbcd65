/**
 * Runs a task again and again, but only while the page is visible and not paused. The pause after a slow run is no longer
 * than usual, because responses are slow in an incident, when the operator needs them most.
 */
export class VisibleTimer {
  readonly #task: () => Promise<void>;
  readonly #intervalMs: number;
  #timer: number | undefined;
  #isBusy = false;
  #isPaused = false;

  constructor(task: () => Promise<void>, intervalMs: number) {
    this.#task = task;
    this.#intervalMs = intervalMs;
    document.addEventListener("visibilitychange", () => this.runNow());
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  set isPaused(isPaused: boolean) {
    this.#isPaused = isPaused;
    this.runNow();
  }

  /** Runs the task without waiting for its regular time, unless it runs already. */
  runNow(): void {
    this.#runIn(0);
  }

  #runIn(ms: number): void {
    clearTimeout(this.#timer);
    if (!document.hidden && !this.#isPaused && !this.#isBusy) this.#timer = setTimeout(() => void this.#run(), ms);
  }

  async #run(): Promise<void> {
    this.#isBusy = true;
    try {
      await this.#task();
    } finally {
      this.#isBusy = false;
      this.#runIn(this.#intervalMs);
    }
  }
}
