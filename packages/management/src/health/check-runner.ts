import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorServices, actorsOf, type ReadinessChecks, ReadinessGate } from "@rollcall/cluster/internal";
import { sleep } from "@rollcall/core";
import { backoffMs, detached } from "@rollcall/core/internal";
import type { CheckReport } from "../reports.js";

/** The pause between two runs of the checks doubles within these limits, in milliseconds. */
const PAUSE_MS = { first: 50, longest: 1_000 };
/** Checks that wait for a warm-up fail at first. A warning follows after this time, in milliseconds. */
const WARN_AFTER_MS = 30_000;

/**
 * Passes the results of the checks on to the hosts of this node. It also runs the checks, because a probe may be rare or
 * missing: until they pass, and again after each failure.
 */
export class CheckRunner {
  readonly #services: ActorServices;
  readonly #readinessGate: ReadinessChecks;
  readonly #check: () => Promise<unknown>;
  readonly #over = new AbortController();
  #warnAt: number | undefined;
  #hasPassed = false;
  #isPassing = false;
  #isRepeating = false;

  /** @param check runs the checks, and passes the results to {@link checked}. Never rejects */
  constructor(system: ClusterSystem, check: () => Promise<unknown>) {
    this.#services = actorsOf(system);
    this.#readinessGate = ReadinessGate.of(this.#services).begin();
    this.#check = check;
    void detached(() => this.#repeat());
  }

  checked(checks: Readonly<Record<string, CheckReport>>): void {
    if (this.#over.signal.aborted) return;
    const { clock, logger } = this.#services.node;
    const failed = Object.entries(checks).filter(([, { ready }]) => !ready);
    this.#isPassing = failed.length === 0;
    if (this.#isPassing) {
      this.#hasPassed = true;
      this.#readinessGate.passed();
      if (this.#warnAt !== undefined) logger.info({}, "the readiness checks have passed");
      this.#warnAt = undefined;
      return;
    }
    this.#readinessGate.failed(failed.map(([name]) => name));
    void detached(() => this.#repeat());
    this.#warnAt ??= clock.now() + (this.#hasPassed ? 0 : WARN_AFTER_MS);
    if (clock.now() < this.#warnAt) return;
    this.#warnAt = Infinity;
    logger.warn(
      { failed: Object.fromEntries(failed.map(([name, { message }]) => [name, message])) },
      this.#hasPassed
        ? "the readiness checks of this node fail. It keeps its keys, so correct the cause, or restart it"
        : "the readiness checks of this node have never passed, so it leaves the work to other hosts. Correct the cause, or roll back",
    );
  }

  async #repeat(): Promise<void> {
    const { signal } = this.#over;
    if (this.#isRepeating) return;
    this.#isRepeating = true;
    const unwatch = this.#services.onStop(() => this.#over.abort());
    await (this.#hasPassed || this.#services.caughtUp());
    const isDue = () => !signal.aborted && !this.#isPassing;
    for (let step = 0; isDue(); step++) {
      const pauseMs = backoffMs(step, PAUSE_MS.first, PAUSE_MS.longest);
      await this.#check();
      if (isDue()) await sleep(this.#services.node.clock, this.#hasPassed ? PAUSE_MS.longest : pauseMs, signal);
    }
    unwatch();
    this.#isRepeating = false;
  }
}
