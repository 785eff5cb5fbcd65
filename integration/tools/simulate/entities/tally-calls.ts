import type { ClusterSystem } from "@rollcall/cluster";
import { isActorError, withOptions } from "@rollcall/cluster/actors";
import type { Clock, Random, Timer } from "@rollcall/core";
import type { EntityRefs } from "@rollcall/entities";
import type { Answer, CallId, Tally } from "./tally.ts";

/** The time-out of a call, in milliseconds. */
export const CALL_TIMEOUT_MS = 5_000;
const MAX_IN_FLIGHT = 8;
/** The maximum number of calls at the same time. Half of them go to the same key. */
const MAX_AT_ONCE = 4;
/** The share of the calls that are made while nothing changes in the cluster. */
const WHILE_QUIET = 0.03;

export interface MadeCall extends CallId {
  readonly key: string;
  readonly atMs: number;
}

/** The result of a call: an answer, or the code and message of an error. */
export type Outcome = { readonly answer: Answer } | { readonly code: string; readonly message: string };

export interface TallyCallsOptions {
  readonly system: ClusterSystem;
  readonly tallies: EntityRefs<Tally>;
  readonly keys: readonly string[];
  /** The clock of the node's process. */
  readonly clock: Clock;
  readonly random: Random;
  /** The longest pause between two calls, in milliseconds. */
  readonly pauseMs: number;
  readonly isQuiet: () => boolean;
  readonly onEnd: (call: MadeCall, outcome: Outcome) => void;
}

/** Calls entities of random keys from one node, until the node leaves. */
export class TallyCalls {
  /** Unfinished calls, oldest first. */
  readonly inFlight = new Set<MadeCall>();
  readonly #options: TallyCallsOptions;
  #last = 0;
  #timer: Timer | undefined;

  constructor(options: TallyCallsOptions) {
    this.#options = options;
    this.#callLater();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #callLater(): void {
    const { clock, keys, pauseMs, random, system } = this.#options;
    this.#timer = clock.schedule(random() * pauseMs, () => {
      if (!isStaying(system)) return;
      this.#callLater();
      if (this.#options.isQuiet() && random() > WHILE_QUIET) return;
      const choose = () => keys[Math.floor(random() * keys.length)] as string;
      const first = choose();
      for (let left = Math.ceil(random() * MAX_AT_ONCE); left > 0 && this.inFlight.size < MAX_IN_FLIGHT; left--) {
        void this.#call(random() < 0.5 ? first : choose());
      }
    });
  }

  async #call(key: string): Promise<void> {
    const { clock, onEnd, system, tallies } = this.#options;
    const call = { caller: system.cluster.self.id, call: ++this.#last, key, atMs: clock.now() };
    this.inFlight.add(call);
    const tally = withOptions(tallies.get(key), { timeoutMs: CALL_TIMEOUT_MS });
    const outcome = await tally.next(call.caller, call.call).then(
      (answer) => ({ answer }),
      (error: unknown) => ({ code: isActorError(error) ? error.code : "UNKNOWN", message: String(error) }),
    );
    this.inFlight.delete(call);
    onEnd(call, outcome);
  }
}

/** Whether a node has not begun to leave. A node that leaves cancels its calls. */
export function isStaying({ cluster }: ClusterSystem): boolean {
  const status = cluster.membership.get(cluster.self.id)?.status;
  return status === "up" || status === "joining";
}
