import { sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import { schedule } from "@rollcall/schedule";
import type { MisbehavingNode, MisbehavingWorld } from "../../misbehaving/misbehaving-world.ts";
import { GUARANTEES } from "../rules.ts";

const SLOW_RUN_MS = 29_000;

/** Two stored jobs that run at most once. One ends at once. The other is nearly always running, and throws if aborted. */
export class Jobs {
  readonly #world: MisbehavingWorld;
  /** The host of each run that must not be repeated. */
  readonly #runs = new Map<string, string>();

  constructor(world: MisbehavingWorld) {
    this.#world = world;
  }

  start(node: MisbehavingNode, store: Store | true): void {
    const { host, system } = node;
    const runSlowly = async ({ scheduledAt, signal }: { scheduledAt: Date; signal: AbortSignal }) => {
      const run = this.#begin("slow", scheduledAt, host);
      try {
        await sleep(this.#world.cluster.clockOf(system), SLOW_RUN_MS, signal);
        signal.throwIfAborted();
      } catch (error) {
        this.#world.tell(`${host} aborts ${run}`);
        // The only exception of the guarantee that applies to this job.
        if (node.leavesAt !== undefined) this.#runs.delete(run);
        throw error;
      }
    };
    schedule(system, "quick", "*/5 * * * * *", ({ scheduledAt }) => void this.#begin("quick", scheduledAt, host), {
      store,
    });
    schedule(system, "slow", "*/5 * * * * *", runSlowly, { store });
  }

  #begin(job: string, scheduledAt: Date, host: string): string {
    const run = `the ${job} job of ${scheduledAt.toISOString()}`;
    const first = this.#runs.get(run);
    this.#world.tell(`${host} runs ${run}`);
    if (first !== undefined) this.#world.violate(GUARANTEES.jobOnce, `${run} ran on ${first}, and again on ${host}`);
    this.#runs.set(run, host);
    return run;
  }
}
