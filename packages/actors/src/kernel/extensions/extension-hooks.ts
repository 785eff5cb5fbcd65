import { callSafely, describeThrown, disown } from "@rollcall/core/internal";
import type { Logger } from "@rollcall/membership/internal";
import type { HandoverTally } from "./handover-tally.js";

/** Sending more than this does not prolong a leave, because the program may never stop sending. In bytes. */
const SENT_WHILE_LEAVING_BYTES = 1024 * 1024 * 1024;

/** The functions of extensions that the node calls when it leaves, stops, or is explained. */
export class ExtensionHooks {
  readonly #logger: Logger;
  readonly #handover: HandoverTally;
  readonly #leaveHooks = new Set<() => Promise<void>>();
  readonly #stopListeners = new Set<() => void>();
  readonly #explanations = new Map<string, () => unknown>();
  #isStopped = false;
  #onProgress = () => {};
  #sentWhileLeaving = 0;

  constructor(logger: Logger, handover: HandoverTally) {
    this.#logger = logger;
    this.#handover = handover;
  }

  onLeave(hook: () => Promise<void>): () => void {
    this.#leaveHooks.add(hook);
    return () => this.#leaveHooks.delete(hook);
  }

  /** Resolves when all hooks have. @param onProgress starts the time limit of the leave again */
  async leave(onProgress: () => void): Promise<void> {
    this.#onProgress = onProgress;
    this.#handover.begin();
    const run = async (hook: () => Promise<void>) => {
      try {
        await hook();
      } catch (err) {
        this.#handover.cut();
        this.failed("onLeave", err);
      }
    };
    await Promise.all([...this.#leaveHooks].map(run));
  }

  progressed(): void {
    this.#onProgress();
  }

  /** So many bytes that had to wait have been sent. */
  sent(bytes: number): void {
    if (!this.#handover.hasBegun) return;
    this.#sentWhileLeaving += bytes;
    if (this.#sentWhileLeaving <= SENT_WHILE_LEAVING_BYTES) this.progressed();
  }

  onStop(listener: () => void): () => void {
    const call = () => this.call("onStop", listener);
    if (this.#isStopped) call();
    else this.#stopListeners.add(call);
    return () => this.#stopListeners.delete(call);
  }

  stop(): void {
    this.#isStopped = true;
    for (const call of this.#stopListeners) call();
  }

  explainWith(name: string, explain: () => unknown): void {
    this.#explanations.set(name, explain);
  }

  explain(): Readonly<Record<string, unknown>> {
    const explained = (explain: () => unknown) => {
      try {
        const part = explain();
        return disown(part) ? { problem: "cannot be explained: the function is asynchronous" } : part;
      } catch (error) {
        return { problem: `cannot be explained: ${describeThrown(error)}` };
      }
    };
    return Object.fromEntries([...this.#explanations].map(([name, explain]) => [name, explained(explain)]));
  }

  /** Calls a function of an extension. If it fails, that affects neither other extensions nor the cluster. */
  call(what: string, callback: () => unknown): void {
    callSafely(callback, (err) => this.failed(what, err));
  }

  failed(what: string, err: unknown): void {
    this.#logger.error({ err }, `the function ${what} of an extension failed`);
  }
}
