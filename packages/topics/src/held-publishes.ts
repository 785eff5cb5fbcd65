import { ActorError } from "@rollcall/cluster/extension";
import type { Clock } from "@rollcall/core";

/** Maximum time for which a message waits until the node is up, and again for the subscriptions, in milliseconds. */
const HOLD_MS = 5_000;
/** The same when the node leaves. Less than the default of `settings.leave.stepTimeoutMs`. */
const LEAVING_HOLD_MS = 1_000;
/** Maximum number of messages that wait before the node is up. */
const MAX_WHILE_JOINING = 10_000;
/** The same afterwards. The wait is then one round trip, but it cannot end while a loop publishes. */
const MAX_WHILE_UP = 1_000_000;

export interface HoldContext {
  readonly clock: Clock;
  readonly isUp: () => boolean;
  /** Whether the node is up and knows the subscriptions. */
  readonly isInformed: () => boolean;
}

/**
 * Messages of a node that joins, or has just begun to use topics. They wait until the node knows the subscriptions of the
 * others.
 */
export class HeldPublishes {
  readonly #context: HoldContext;
  readonly #held: (() => void)[] = [];
  #wasUp = false;
  /** Joining takes long. Messages do not wait until the node is up. */
  #isJoinOverdue = false;
  #isOver = false;
  /** Time at which {@link review} must be called. */
  nextAt = Number.POSITIVE_INFINITY;

  constructor(context: HoldContext) {
    this.#context = context;
  }

  /** Whether messages have to wait. */
  get isHolding(): boolean {
    if (this.#isOver) return false;
    if (this.#held.length > 0) return true;
    return this.#context.isUp() ? !this.#context.isInformed() : !this.#isJoinOverdue;
  }

  /** Resolves with the result of `publish`, which is called later. @throws ActorError `CONGESTED` */
  add<Result>(publish: () => Result): Promise<Awaited<Result>> {
    const { length } = this.#held;
    const isUp = this.#context.isUp();
    if (length >= (isUp ? MAX_WHILE_UP : MAX_WHILE_JOINING)) {
      const why = `${length} messages already wait until this node knows the subscriptions of the others`;
      const advice = isUp ? "Await publish() before you publish more" : "Wait for cluster.joined() before you publish";
      throw new ActorError("CONGESTED", `${why}. ${advice}.`);
    }
    return this.force(publish);
  }

  /** Like {@link add}, but only the time is limited. */
  force<Result>(publish: () => Result): Promise<Awaited<Result>> {
    if (this.#held.length === 0) this.nextAt = this.#context.clock.now() + HOLD_MS;
    return new Promise((resolve, reject) => {
      this.#held.push(() => {
        try {
          resolve(publish() as Awaited<Result>);
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  /** Resolves when the messages that wait have been published. A node that is not up has no peers to wait for. */
  async drained(): Promise<void> {
    if (this.#held.length === 0 || !this.#context.isUp()) return;
    this.#wasUp = true;
    this.nextAt = Math.min(this.nextAt, this.#context.clock.now() + LEAVING_HOLD_MS);
    await this.force(() => {});
  }

  /** Publishes the messages if they do not have to wait any more. */
  review(now: number): void {
    if (this.#isOver) return;
    if (!this.#wasUp && this.#context.isUp()) {
      this.#wasUp = true;
      if (this.#held.length > 0) this.nextAt = now + HOLD_MS;
    }
    if (now < this.nextAt && !this.#context.isInformed()) return;
    if (this.#wasUp) this.#isOver = true;
    else this.#isJoinOverdue = true;
    this.#publish();
  }

  /** Messages do not wait any more. */
  end(): void {
    this.#isOver = true;
    this.#publish();
  }

  #publish(): void {
    this.nextAt = Number.POSITIVE_INFINITY;
    for (const publish of this.#held.splice(0)) publish();
  }
}
