import type { Clock, Random } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { describeWithCauses, detached } from "@rollcall/core/internal";
import type { Lease } from "@rollcall/core/lease";
import type { Logger } from "@rollcall/membership/internal";

/** A failure is reported until the next check, so that one follows sooner. */
const PAUSE_MS = { passed: 60_000, failed: 5_000 };

/** `none`: the lease has no check. `pending`: the first check has not ended. */
export type LeaseCheckState = "none" | "pending" | "passed" | "failed";

/** Checks regularly whether a registry gives leases to this node, so that missing rights show before it needs one. */
export class LeaseCheck {
  state: LeaseCheckState;
  /** Why the last check failed. */
  problem: string | undefined;
  readonly lease: Lease;
  readonly #logger: Logger;

  constructor(lease: Lease, logger: Logger) {
    this.lease = lease;
    this.#logger = logger;
    this.state = lease.check === undefined ? "none" : "pending";
  }

  async start(clock: Clock, random: Random, signal: AbortSignal): Promise<void> {
    if (this.lease.check === undefined) return;
    const pauseMs = () => PAUSE_MS[this.state === "failed" ? "failed" : "passed"] * (0.9 + 0.2 * random());
    for (; !signal.aborted; await sleep(clock, pauseMs(), signal)) {
      try {
        await detached(async () => this.lease.check?.({ signal }));
        this.#passed();
      } catch (err) {
        if (!signal.aborted) this.#failed(err);
      }
    }
  }

  #passed(): void {
    if (this.state === "failed") this.#logger.info({ lease: this.lease.name }, "the registry gives leases again");
    this.state = "passed";
    this.problem = undefined;
  }

  #failed(err: unknown): void {
    const problem = describeWithCauses(err);
    if (problem !== this.problem) {
      const what = "the registry would not give this node a lease; nothing changes while no lease is needed";
      this.#logger.warn({ lease: this.lease.name, err }, what);
    }
    this.state = "failed";
    this.problem = problem;
  }
}
