import { Alarm, type Clock } from "@rollcall/core";
import type { Tenant } from "./slot-hold.js";
import type { Tenancy } from "./tenancy.js";
import type { Term } from "./term.js";

const RETURN_EVERY_MS = 1_000;

export interface LoneTenantContext {
  readonly name: string;
  /** Whether work is in progress, for which another cluster should wait a little. */
  readonly isBusy: () => boolean;
  /** Whether it can move back to this node without interrupting another one. */
  readonly mayReturn: () => boolean;
  readonly standAside: (isAside: boolean) => void;
}

/** The one slot of a job, which keeps its record by itself. */
export class LoneTenant implements Tenant {
  readonly name: string;
  readonly #tenancy: Tenancy;
  readonly #context: LoneTenantContext;
  readonly #return: Alarm;
  readonly #clock: Clock;
  #entered: Promise<Term> | undefined;

  constructor(tenancy: Tenancy, clock: Clock, context: LoneTenantContext) {
    this.name = context.name;
    this.#tenancy = tenancy;
    this.#context = context;
    this.#return = new Alarm(clock, (now) => {
      if (context.mayReturn()) context.standAside(false);
      else this.#return.ringAt(now + RETURN_EVERY_MS);
    });
    this.#clock = clock;
    tenancy.tenants.add(this);
  }

  /** Resolves when no other node has the slot, at that moment. @throws Error that says why this node cannot have it */
  async hold(): Promise<void> {
    const { holds, requests } = this.#tenancy;
    for (;;) {
      this.#entered ??= holds.enter(this, 0);
      const entered = this.#entered;
      const term = await entered.catch((error: unknown) => {
        if (this.#entered === entered) this.#entered = undefined;
        throw error;
      });
      const isTrusted = await term.settled();
      if (this.#entered !== entered) throw new Error("this node has given the job up");
      if (isTrusted) return;
      if (!term.isOver || requests.stopped.aborted) throw new Error(requests.problem ?? "the store does not respond");
      this.release();
    }
  }

  release(): void {
    const { holds } = this.#tenancy;
    const entered = this.#entered;
    this.#entered = undefined;
    const leave = () => {
      holds.leave(this, 0);
      if (this.#entered === undefined) holds.release(this, 0);
    };
    // The caller of `hold` has the error.
    entered?.then(leave, () => {});
  }

  demand(): "start" {
    return "start";
  }

  standAside(isAside: boolean): void {
    this.#return.ringAt(isAside ? Infinity : this.#clock.now());
    if (isAside) this.#context.standAside(true);
  }

  lost(): void {
    this.release();
  }

  vacate(_slot: number, isUrgent: boolean): void {
    if (isUrgent || !this.#context.isBusy()) this.release();
  }

  /** Resolves when the next owner need not wait for this node. */
  async returned(): Promise<void> {
    await this.#tenancy.returned();
  }

  close(): void {
    this.#return.stop();
    this.release();
    this.#tenancy.remove(this);
  }
}
