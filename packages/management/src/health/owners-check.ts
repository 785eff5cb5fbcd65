import type { ClusterSystem } from "@rollcall/cluster";
import { actorsOf, ownersReachable } from "@rollcall/cluster/internal";
import { sleep, systemClock } from "@rollcall/core";
import { detached } from "@rollcall/core/internal";
import type { CheckReport } from "../reports.js";

/** After this time, the node is ready although calls may still wait for their owners. In milliseconds. */
const DEADLINE_MS = 30_000;

/** Holds a new node back until its calls can reach the owners of entities. Once that check has passed, it never fails. */
export class OwnersCheck {
  readonly #system: ClusterSystem;
  readonly #over = new AbortController();
  #hasBegun = false;

  constructor(system: ClusterSystem) {
    this.#system = system;
  }

  /** A failed check if the wait does not end within the given time, and otherwise no check. */
  async run(withinMs: number): Promise<Record<string, CheckReport>> {
    const { signal } = this.#over;
    if (!this.#hasBegun) detached(() => this.#begin());
    if (!signal.aborted) await sleep(systemClock, withinMs, signal);
    const message = "the hosts of entities are still dividing their keys";
    return signal.aborted ? {} : { "rollcall:owners": { ready: false, message } };
  }

  #begin(): void {
    const services = actorsOf(this.#system);
    const { signal } = this.#over;
    const end = () => this.#over.abort();
    this.#hasBegun = true;
    signal.addEventListener("abort", services.onStop(end));
    void Promise.race([ownersReachable(services, signal), sleep(services.node.clock, DEADLINE_MS, signal)]).then(end);
  }
}
