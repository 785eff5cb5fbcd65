import { sleep } from "@rollcall/core";
import { Refusal, titleOf } from "../../kernel/index.js";
import type { Activation, ActivationHost } from "./activation.js";

/** How long a repair waits for its actor to finish the call or hook in progress and stop, in milliseconds. */
const STOP_MS = 3_000;

export interface RepairedShard {
  readonly host: ActivationHost;
  readonly activations: ReadonlyMap<string, Activation>;
  readonly calls: { release(name: string): void };
}

/**
 * Keeps single actors of a shard stopped while an operator's repair changes their stored or passivated state. The calls
 * of such an actor wait meanwhile.
 */
export class ShardRepairs {
  readonly #shard: RepairedShard;
  /**
   * For each actor under repair, a promise that resolves when its last queued repair has ended. The next repair waits
   * for it, and the actor does not start meanwhile.
   */
  readonly #ends = new Map<string, Promise<unknown>>();

  constructor(shard: RepairedShard) {
    this.#shard = shard;
  }

  get isBlank(): boolean {
    return this.#ends.size === 0;
  }

  has(name: string): boolean {
    return this.#ends.has(name);
  }

  /**
   * Stops the actor, and then runs `work`. The repairs of one actor run one after the other.
   *
   * @throws ActorError `TIMED_OUT` if the actor does not stop, and what `work` throws
   */
  run<Result>(name: string, force: boolean, work: (hasRun: boolean) => Promise<Result>): Promise<Result> {
    const result = Promise.resolve(this.#ends.get(name)).then(async () => work(await this.#stop(name, force)));
    const end = Promise.allSettled([result]).then(() => {
      if (this.#ends.get(name) !== end) return;
      this.#ends.delete(name);
      this.#shard.calls.release(name);
    });
    this.#ends.set(name, end);
    return result;
  }

  /**
   * Stops an actor for a repair. With `force`, gives it up if it does not stop in time. @returns whether it was running
   */
  async #stop(name: string, force: boolean): Promise<boolean> {
    const { host, activations } = this.#shard;
    const activation = activations.get(name);
    if (activation === undefined) return false;
    const { cell } = activation;
    const stopped = new AbortController();
    activation.passivate();
    void cell.stop().then(() => stopped.abort());
    await sleep(host.services.node.clock, STOP_MS, stopped.signal);
    if (cell.hasEnded) return true;
    if (force) {
      activation.giveUpByRequest();
      return true;
    }
    // Give the actor up after `hookTimeoutMs`, as a move does, so that its calls do not wait for ever.
    if (cell.isStopping) host.later(host.hookTimeoutMs, () => cell.isStopping && activation.abandon());
    const why = cell.isStopping
      ? `${activation.work} has not ended, and it stops after that, without the repair`
      : "its onPassivate fails";
    const message = `${titleOf(name)} was not repaired: ${why}. Try again, or use force to give it up.`;
    throw new Refusal("TIMED_OUT", message, { actor: name });
  }
}
