import { DiscoveryError } from "@rollcall/core";
import type { Bus, OpenBus } from "./bus.js";

/** The buses of one discovery, and its attempts to open one. A registration that hangs would outlast the discovery. */
export class OpenBuses {
  readonly #name: string;
  readonly #open: OpenBus;
  readonly #attempts = new Set<AbortController>();
  readonly #buses = new Set<Bus>();
  #disposed: DiscoveryError | undefined;

  constructor(name: string, open: OpenBus) {
    this.#name = name;
    this.#open = open;
  }

  readonly open: OpenBus = async (signal, ...rest) => {
    if (this.#disposed) throw this.#disposed;
    signal.throwIfAborted();
    const attempt = new AbortController();
    const abort = () => attempt.abort(signal.reason);
    signal.addEventListener("abort", abort);
    this.#attempts.add(attempt);
    try {
      return this.#keep(await this.#open(attempt.signal, ...rest));
    } finally {
      this.#attempts.delete(attempt);
      signal.removeEventListener("abort", abort);
    }
  };

  /** Ends all attempts and closes all buses. Later attempts fail. */
  async close(): Promise<void> {
    const adapter = this.#name;
    this.#disposed = new DiscoveryError("DISPOSED", `${adapter}: it has been disposed. Create a new one.`, { adapter });
    for (const attempt of this.#attempts) attempt.abort(this.#disposed);
    await Promise.all([...this.#buses].map((bus) => bus.close()));
  }

  #keep(bus: Bus): Bus {
    const kept: Bus = {
      server: bus.server,
      retire: bus.retire,
      subscribe: (...values) => bus.subscribe(...values),
      publish: (...values) => bus.publish(...values),
      roundTrip: () => bus.roundTrip(),
      close: () => {
        this.#buses.delete(kept);
        return bus.close();
      },
    };
    this.#buses.add(kept);
    return kept;
  }
}
