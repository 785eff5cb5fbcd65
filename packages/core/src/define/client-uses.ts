import { openScope, within } from "../runtime/abort.js";
import { ignore } from "../runtime/async-iteration.js";
import { type Clock, sleep } from "../runtime/clock.js";
import { onAbort } from "../runtime/detached.js";
import { CLOSING_MS } from "../runtime/sessions.js";
import type { DiscoveryDefinition, SessionRequest } from "./discovery-definition.js";

type Request = { readonly [Name in "signal" | "report"]?: SessionRequest[Name] | undefined };

/** Counts the work that can use the client of a definition, and calls its `onIdle` whenever none is left. */
export class ClientUses {
  /** Resolves when the latest `onIdle` has ended or timed out. Never rejects. */
  closed: Promise<void> = Promise.resolve();
  readonly #definition: DiscoveryDefinition;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #uses = new Set<object>();

  constructor(definition: DiscoveryDefinition, clock: Clock, timeoutMs: number) {
    this.#definition = definition;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Starts `work` once the client is no longer closing. Work that hangs stops counting soon after its signal aborts.
   * If it ends later, `onIdle` is called again, because the work may have connected meanwhile.
   */
  during<T>({ signal, report }: Request, work: () => T): T | Promise<Awaited<T>> {
    return this.#definition.onIdle ? this.#count({ signal, report }, work) : work();
  }

  async #count<T>({ signal, report }: Request, work: () => T): Promise<Awaited<T>> {
    const use = openScope();
    this.#uses.add(use);
    const giveUp = async () => {
      await sleep(this.#clock, CLOSING_MS, use.signal);
      if (!use.signal.aborted) this.#end(use, report);
    };
    const leave = signal && onAbort(signal, () => void giveUp());
    const wasAborted = signal?.aborted;
    try {
      await this.closed;
      // Throw if the signal has aborted during the wait, because `work` would never get the abort event.
      if (!wasAborted) signal?.throwIfAborted();
      return await work();
    } finally {
      leave?.();
      use.close();
      this.#end(use, report);
    }
  }

  #end(use: object, report: Request["report"]): void {
    this.#uses.delete(use);
    if (this.#uses.size > 0) return;
    const onIdle = async () => this.#definition.onIdle?.();
    const inTime = () => within(onIdle(), this.#timeoutMs, this.#clock, this.#definition.name, "onIdle");
    this.closed = ignore(this.closed.then(inTime).catch(report));
  }
}
