import { ActorError } from "@rollcall/cluster/extension";
import type { ActorServices } from "@rollcall/cluster/internal";
import type { Timer } from "@rollcall/core";
import { abortable } from "@rollcall/core/internal";

/** Waits until nodes have received one batch of messages. */
export class Confirmation {
  readonly #name: string;
  readonly #node: ActorServices["node"];
  readonly #waiting = new Set<string>();
  readonly #received = new Set<string>();
  readonly #result = Promise.withResolvers<ReadonlySet<string>>();
  #onEnd = () => {};
  #timer: Timer | undefined;

  constructor(name: string, node: ActorServices["node"]) {
    this.#name = name;
    this.#node = node;
    // A caller that has given up does not handle the rejection.
    this.#result.promise.catch(() => {});
  }

  /** @returns the ids of the nodes @throws the reason of the signal; ActorError `TIMED_OUT` or `CONGESTED` */
  wait(signal: AbortSignal | undefined): Promise<ReadonlySet<string>> {
    const { promise } = this.#result;
    return signal === undefined ? promise : abortable(promise, signal);
  }

  sent(to: string, isSent: boolean): void {
    if (isSent) this.#waiting.add(to);
    else this.#fail("CONGESTED", `${this.#describe([to])} has not received it: too much data waits to be sent`);
  }

  /** All messages have been sent. @param onEnd called once, when nothing is waited for any more */
  begin(onEnd: () => void): void {
    this.#onEnd = onEnd;
    const { clock, settings } = this.#node;
    this.#timer = clock.schedule(settings.callTimeoutMs, () => {
      const why = `${this.#describe(this.#waiting)} did not confirm it within ${settings.callTimeoutMs} ms`;
      this.#fail("TIMED_OUT", why);
    });
    this.#check();
  }

  /** @param isDelivered whether the node has subscribers */
  answered(from: string, isDelivered: boolean): void {
    if (!this.#waiting.delete(from)) return;
    if (isDelivered) this.#received.add(from);
    this.#check();
  }

  /** This node stops. */
  stop(): void {
    this.#fail("SHUT_DOWN", "the system has shut down");
  }

  #check(): void {
    if (this.#waiting.size > 0) return;
    this.#result.resolve(this.#received);
    this.#end();
  }

  #fail(code: "TIMED_OUT" | "CONGESTED" | "SHUT_DOWN", why: string): void {
    this.#result.reject(new ActorError(code, `A message on ${this.#name} is not confirmed: ${why}.`));
    this.#waiting.clear();
    this.#end();
  }

  #end(): void {
    this.#timer?.cancel();
    this.#onEnd();
  }

  #describe(ids: Iterable<string>): string {
    return [...ids].map((id) => String(this.#node.member(id)?.node ?? id)).join(", ");
  }
}
