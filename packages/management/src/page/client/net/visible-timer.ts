/** A task may take at most this share of the time, because it costs the members something, too. */
const SHARE = 0.2;

/** Runs a task again and again, but only while the page is visible and not paused. */
export class VisibleTimer {
  readonly #task: () => Promise<boolean>;
  readonly #intervalMs: number;
  #timer: number | undefined;
  #isBusy = false;
  #isPaused = false;

  /** @param task resolves with whether its duration shows what it has cost the members */
  constructor(task: () => Promise<boolean>, intervalMs: number) {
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
    const startedAt = performance.now();
    let hasCost = true;
    try {
      hasCost = await this.#task();
    } finally {
      const tookMs = hasCost ? performance.now() - startedAt : 0;
      this.#isBusy = false;
      this.#runIn(Math.max(this.#intervalMs, tookMs / SHARE));
    }
  }
}
