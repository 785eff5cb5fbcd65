import { openScope } from "../runtime/abort.js";
import { type Clock, sleep } from "../runtime/clock.js";

/** How a kind of server ends. */
export interface Closing {
  /** Called when the stop begins. From then on, it calls back for each new call. */
  beginDrain?(onCall: () => void): void;
  /** Refuses new connections, and calls back when the open ones have ended. It must fail no call that is on its way. */
  close(done: (error?: Error) => void): void;
  /** Called several times a second, from the end of the drain until the server has closed. */
  closeIdle?(): void;
  cancelCalls(): void;
  /** Calls back if the server has closed. */
  onClosed?(listener: () => void): void;
  /** Calls back if `gracefulShutdown` will close the server. */
  onDraining?(listener: () => void): void;
}

const IDLE_MS = 100;

/** Closes a server in two steps, so that a worker can take the first one early. */
export class Shutdown {
  readonly #server: Closing;
  readonly #clock: Clock;
  readonly #finished = openScope();
  #hasClosed = false;
  isListening = true;

  constructor(server: Closing, clock: Clock) {
    this.#server = server;
    this.#clock = clock;
  }

  /** Aborts when there is nothing more to wait for. */
  get finished(): AbortSignal {
    return this.#finished.signal;
  }

  /** Leaves the open connections alone. Idempotent. */
  stopListening(): void {
    if (!this.isListening) return;
    this.isListening = false;
    this.#server.close((error) => {
      this.#hasClosed = !error;
      this.#finished.close();
    });
  }

  /** Closes each connection when it is idle, and cancels the calls that take longer than `graceMs`. */
  async finish(graceMs: number): Promise<void> {
    this.stopListening();
    void this.#keepClosingIdle();
    await sleep(this.#clock, graceMs, this.finished);
    this.#finished.close();
    if (!this.#hasClosed) this.#server.cancelCalls();
  }

  async #keepClosingIdle(): Promise<void> {
    while (this.#server.closeIdle && !this.finished.aborted) {
      this.#server.closeIdle();
      await sleep(this.#clock, IDLE_MS, this.finished);
    }
  }
}
