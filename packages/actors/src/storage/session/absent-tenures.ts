import { DeadlineTimer, detached } from "@rollcall/core/internal";
import type { ActorRuntimeContext } from "../../kernel/index.js";
import { RENEW_MS } from "./one-writer.js";
import type { OtherTenures } from "./other-tenures.js";
import { nodeIdOf } from "./tenure-records.js";

/**
 * How often this node checks whether the tenures of missing nodes can be revoked, in milliseconds. Most checks make no
 * request.
 */
const REVIEW_MS = 200;
/**
 * How many times this node checks whether the tenure of a node that is gone has expired. If the tenure is still being
 * renewed after that, this node leaves it alone.
 */
const MAX_ATTEMPTS = 5;

interface Followed {
  /** When this node next tries to revoke the tenure of a missing node, provided that the node is gone by then. */
  dueAt: number;
  attempts: number;
}

export interface AbsentTenuresContext {
  readonly node: Pick<ActorRuntimeContext, "clock" | "guard" | "self" | "standing">;
  readonly others: OtherTenures;
}

/**
 * Shortens the takeover after a crash. While the cluster is still downing a missing (absent) node, this class already
 * waits for the expiry of that node's tenure, and revokes it when the node is down. So the next owner of a shard does
 * not wait for the tenure again, even if it has never seen the node.
 *
 * A tenure is followed until its node is back, or its record is gone. It is left alone if it is still being renewed, or
 * the node may go on as another cluster.
 */
export class AbsentTenures {
  readonly #context: AbsentTenuresContext;
  readonly #followed = new Map<string, Followed>();
  readonly #timer: DeadlineTimer;
  #isBusy = false;

  constructor(context: AbsentTenuresContext) {
    this.#context = context;
    this.#timer = new DeadlineTimer(context.node.clock, (now) => void detached(() => this.#review(now)));
  }

  follow(tenure: string): void {
    if (!this.#followed.has(tenure)) this.#context.others.unwatch(tenure);
    this.#followed.set(tenure, this.#followed.get(tenure) ?? { dueAt: -Infinity, attempts: 0 });
    if (!this.#isBusy) this.#timer.ringBy(this.#context.node.clock.now());
  }

  stop(): void {
    this.#timer.stop();
  }

  async #review(now: number): Promise<void> {
    const { others } = this.#context;
    const { absent, gone } = this.#sort(now);
    let nextAt = now + REVIEW_MS;
    this.#isBusy = true;
    try {
      await others.watch(absent, Infinity);
      const expiries = await others.retire(gone);
      for (const tenure of gone) {
        const followed = this.#followed.get(tenure) as Followed;
        followed.dueAt = expiries.get(tenure) ?? Infinity;
        if (!expiries.has(tenure) || ++followed.attempts >= MAX_ATTEMPTS) this.#followed.delete(tenure);
      }
      for (const { dueAt } of this.#followed.values()) if (dueAt > now) nextAt = Math.min(nextAt, dueAt);
    } catch {
      // `StoreQueue` has logged and counted a failed request. Try again later.
      nextAt = now + RENEW_MS;
    }
    this.#isBusy = false;
    if (this.#followed.size > 0) this.#timer.ringAt(nextAt);
  }

  /**
   * Sorts the tenures of missing nodes into those to watch (`absent`) and those to revoke now (`gone`). Stops following
   * the nodes that are back, and the nodes that may go on as another cluster.
   */
  #sort(now: number): { absent: string[]; gone: string[] } {
    const { guard, self, standing } = this.#context.node;
    const absentIds = new Set(guard().absent());
    const mayRevoke = !guard().mayHaveRival && standing(self.id) === "member";
    const sorted = { absent: [] as string[], gone: [] as string[] };
    for (const [tenure, { dueAt }] of this.#followed) {
      const nodeId = nodeIdOf(tenure);
      if (absentIds.has(nodeId)) sorted.absent.push(tenure);
      else if (!mayRevoke || standing(nodeId) === "member") this.#followed.delete(tenure);
      else if (dueAt <= now) sorted.gone.push(tenure);
    }
    return sorted;
  }
}
