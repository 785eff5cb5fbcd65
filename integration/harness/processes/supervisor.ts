import type { Child } from "./child.ts";

/** Keeps one process running, as systemd does. */
export class Supervisor<Process extends Child> {
  /** Undefined between two processes. */
  current: Process | undefined;
  readonly #launch: () => Process;
  readonly #restartMs: number;
  #isOn = false;

  /** @param restartMs the time between the end of a process and the start of the next one */
  constructor(launch: () => Process, restartMs: number) {
    this.#launch = launch;
    this.#restartMs = restartMs;
  }

  /** Starts a process, and another one whenever it ends. */
  start(): void {
    this.#isOn = true;
    if (this.current !== undefined) return;
    this.current = this.#launch();
    void this.current.exited.then(() => {
      this.current = undefined;
      setTimeout(() => this.#isOn && this.start(), this.#restartMs).unref();
    });
  }

  /** Kills the process, waits for its last lines, and starts no other one. */
  async stop(): Promise<void> {
    this.#isOn = false;
    await this.current?.kill();
  }
}
