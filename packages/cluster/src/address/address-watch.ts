import type { Timer } from "@rollcall/core";
import type { ClusterCollaborators } from "../tokens.js";
import { type Machine, thisMachine } from "./machine.js";

/** In milliseconds. An address has to be missing twice, because a network manager may replace it with itself. */
const INTERVAL_MS = 10_000;

/** Notices that the machine has lost the advertised address. A node cannot change its address, so it needs a restart. */
export class AddressWatch {
  /** Set while the address is missing. */
  lost: string | undefined;
  readonly #host: string;
  readonly #parts: Pick<ClusterCollaborators, "clock" | "logger">;
  readonly #machine: Machine;
  #misses = 0;
  #timer: Timer | undefined;

  constructor(host: string, parts: Pick<ClusterCollaborators, "clock" | "logger">, machine = thisMachine) {
    this.#host = host;
    this.#parts = parts;
    this.#machine = machine;
  }

  /** Has no effect if the machine does not have the address now, as behind NAT. */
  start(): void {
    if (this.#addresses()?.includes(this.#host)) this.#lookLater();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #addresses(): string[] | undefined {
    try {
      return this.#machine.addresses().flatMap(({ address, isInternal }) => (isInternal ? [] : address));
    } catch {
      // A sandbox hides the interfaces, which does not mean that the address is gone.
      return undefined;
    }
  }

  #lookLater(): void {
    this.#timer = this.#parts.clock.schedule(INTERVAL_MS, () => {
      this.#lookLater();
      const addresses = this.#addresses() ?? [this.#host];
      this.#misses = addresses.includes(this.#host) ? 0 : this.#misses + 1;
      if (this.#misses === 0) this.lost = undefined;
      if (this.#misses !== 2) return;
      const advice = "restart the node, so that it advertises another one";
      this.lost = `This machine no longer has the advertised address ${this.#host}: ${advice}.`;
      this.#parts.logger.error(
        { host: this.#host, addresses, advice },
        "this machine has lost the address of this node",
      );
    });
  }
}
