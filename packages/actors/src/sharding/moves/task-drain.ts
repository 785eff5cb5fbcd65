import { DeadlineTimer } from "@rollcall/core";
import type { ActorServices } from "../../kernel/index.js";

/** The time that stays for the handover: a share of the time until the deadline, up to a limit. */
const RESERVE = { share: 0.4, mostMs: 10_000 };
/** How long a node without a deadline waits, in milliseconds. Its platform may kill the process after 10 s. */
const WITHOUT_DEADLINE_MS = 2_000;
/** The pause between two checks, in milliseconds. Each reads all actors of the node. */
const CHECK_MS = 250;

/** @internal */
declare module "../../kernel/index.js" {
  interface SharedServices {
    readonly taskDrain: TaskDrain;
  }
}

interface DrainedGroup {
  /** Whether a task, a run of a job, or a worker that will finish is in progress. */
  readonly hasFiniteWork: boolean;
  /** Called at each check. */
  drainTasks(hasLostMember: boolean): void;
}

/**
 * Lets the tasks of a node end before the node begins to leave. The node is an ordinary member meanwhile, so the tasks
 * can use the whole cluster, and no other node waits for a leave.
 *
 * The shards of a type with tasks move early, but a shard that still runs a task stays. A further task of that shard
 * begins at once, unless tasks of the type have taken longer than the remaining time. It then waits for the next owner.
 */
export class TaskDrain {
  readonly groups = new Set<DrainedGroup>();
  /** Whether the shutdown has begun, and a member is leaving. This node then claims a shard only for a call. */
  declinesShards = false;
  readonly #services: ActorServices;
  #timer: DeadlineTimer | undefined;
  #hasLostMember = false;
  #wait: { readonly since: number; readonly until: number; readonly resolve: () => void } | undefined;

  constructor(services: ActorServices) {
    this.#services = services;
  }

  /** Whether only tasks keep the node from leaving. */
  get isWaiting(): boolean {
    return this.#wait !== undefined;
  }

  get leftMs(): number {
    return (this.#wait?.until ?? Infinity) - this.#services.node.clock.now();
  }

  /**
   * Whether this node has time for the run of a job. The wait leaves `stopWithinMs` for the abort. Runs that begin during
   * the wait do not prolong it, because a frequent job would always use all of the time.
   */
  hasTimeFor(runningSince: number, stopWithinMs: number): boolean {
    return runningSince <= (this.#wait?.since ?? Infinity) && this.leftMs > stopWithinMs;
  }

  /** From now on, new tasks begin on other nodes. */
  begin(): void {
    if (this.#timer === undefined) {
      this.#timer = new DeadlineTimer(this.#services.node.clock, () => this.#check());
      this.#services.onStop(() => this.#end());
      this.#services.onChange((change) => {
        if (change.kind !== "membership") return;
        this.declinesShards = [...this.#services.node.members()].some(({ status }) => status === "leaving");
        this.#hasLostMember ||= change.from === "up";
        this.#timer?.ringBy(this.#services.node.clock.now());
      });
    }
    this.#check();
  }

  /** Resolves when the tasks have ended, or the handover has to begin. Undefined if no task runs. */
  finish(deadline: number): Promise<void> | undefined {
    if (!this.#isBusy) return void this.#end();
    const { clock, logger } = this.#services.node;
    const leftMs = deadline - clock.now();
    const reserveMs = Math.min(RESERVE.mostMs, RESERVE.share * leftMs);
    const withinMs = deadline === Infinity ? WITHOUT_DEADLINE_MS : Math.round(leftMs - reserveMs);
    logger.info({ withinMs }, "this node leaves when its tasks have ended");
    return new Promise((resolve) => {
      this.#wait = { since: clock.now(), until: clock.now() + withinMs, resolve };
      this.begin();
    });
  }

  get #isBusy(): boolean {
    return [...this.groups].some((group) => group.hasFiniteWork);
  }

  #check(): void {
    const { clock, logger } = this.#services.node;
    const until = this.#wait?.until ?? Infinity;
    for (const group of this.groups) group.drainTasks(this.#hasLostMember);
    if (this.isWaiting && !this.#isBusy) this.#end();
    else if (clock.now() < until) this.#timer?.ringAt(Math.min(until, clock.now() + CHECK_MS));
    else {
      logger.info(
        {},
        "this node aborts its tasks, which run again on their next owners. Raise graceMs to let them end",
      );
      this.#end();
    }
  }

  #end(): void {
    this.#timer?.stop();
    this.#wait?.resolve();
  }
}
