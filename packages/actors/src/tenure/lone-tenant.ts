import type { Tenant } from "./slot-hold.js";
import type { Tenancy } from "./tenancy.js";
import type { Term } from "./term.js";

export interface LoneTenantContext {
  readonly name: string;
  /** Whether work is in progress, for which another cluster should wait a little. */
  readonly isBusy: () => boolean;
  readonly standAside: (isAside: boolean) => void;
}

/** The one slot of a job, which keeps its record by itself. */
export class LoneTenant implements Tenant {
  readonly name: string;
  readonly standAside: (isAside: boolean) => void;
  readonly #tenancy: Tenancy;
  readonly #isBusy: () => boolean;
  #entered: Promise<Term> | undefined;

  constructor(tenancy: Tenancy, { isBusy, name, standAside }: LoneTenantContext) {
    this.name = name;
    this.standAside = standAside;
    this.#tenancy = tenancy;
    this.#isBusy = isBusy;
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

  lost(): void {
    this.release();
  }

  vacate(_slot: number, isUrgent: boolean): void {
    if (isUrgent || !this.#isBusy()) this.release();
  }

  /** Resolves when the next owner need not wait for this node. */
  async returned(): Promise<void> {
    await this.#tenancy.returned();
  }

  close(): void {
    this.release();
    this.#tenancy.remove(this);
  }
}
