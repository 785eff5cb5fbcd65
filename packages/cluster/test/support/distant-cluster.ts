import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import type { inMemoryLease } from "@rollcall/core/lease";
import { SimulatedCluster, SimulatedLeases } from "@rollcall/testkit";

/** A cluster whose backend has its leases and its cluster record a round trip away. */
export class DistantCluster extends SimulatedCluster {
  readonly warnings: { readonly message: string; readonly distance?: string }[] = [];
  /** In milliseconds. Each request takes up to a tenth longer. A test can change it. */
  roundTripMs: number;
  /** Whether the check of the leases gets no response. */
  isCheckSilent = false;

  constructor(roundTripMs: number, seed = 1) {
    const warn = (details: object, message: string) => void this.warnings.push({ ...details, message });
    const logger = { debug() {}, info() {}, warn, error: warn };
    super({ seed, backend: true, configure: (settings) => void Object.assign(settings, { logger }) });
    this.roundTripMs = roundTripMs;
    const { clock, random } = this;
    const leases = new SimulatedLeases({ clock, random, lagMs: () => this.roundTripMs * (1 + random() / 10) });
    const connect = leases.lease.bind(leases);
    leases.lease = (ofNode, host) =>
      this.#withFaults(connect(ofNode, host) as ReturnType<typeof inMemoryLease>, ofNode);
    Object.assign(this, { leases });
  }

  #withFaults(lease: ReturnType<typeof inMemoryLease>, clock: Clock) {
    const { before } = lease.faults;
    lease.faults.before = async (operation, key) => {
      if (this.isCheckSilent && key === "") await new Promise(() => {});
      await before?.(operation, key);
      // A database needs two round trips to give a lease.
      if (operation === "take" && key.endsWith("$first")) await sleep(clock, this.roundTripMs);
    };
    return lease;
  }
}
