import { schedule } from "@rollcall/schedule";
import type { MisbehavingNode, MisbehavingProgram, MisbehavingWorld } from "./misbehaving-world.ts";
import { RULES, type Rule } from "./rules.ts";
import { FencedStorage } from "./storage-program.ts";

/** At rest, the last write of the job is at most this old, in milliseconds. */
const WROTE_WITHIN_MS = 10_000;
const EXPORT_MS = 1_500;

interface Run {
  readonly node: MisbehavingNode;
  readonly atMs: number;
  blocks?: boolean;
  /** Whether it threw after its signal had aborted, which asks for a repetition. */
  gaveUp?: boolean;
}

/** Every node schedules two jobs: a quick one that writes with its fence, and one that takes a while. */
export class JobsProgram implements MisbehavingProgram {
  readonly #world: MisbehavingWorld;
  readonly #storage: FencedStorage;
  /** The last run of each time of each job. */
  readonly #runs = new Map<string, Run>();
  #blockMs: number | undefined;
  #wroteAt = 0;
  /** The node that ran the quick job last. */
  owner: MisbehavingNode | undefined;

  constructor(world: MisbehavingWorld) {
    this.#world = world;
    this.#storage = new FencedStorage(world);
  }

  start(node: MisbehavingNode): void {
    const world = this.#world;
    schedule(node.system, "billing", "* * * * * *", async (context) => {
      const run = this.#record("billing", context.scheduledAt, node);
      const blockMs = this.#blockMs;
      this.#blockMs = undefined;
      this.owner = node;
      if (blockMs !== undefined) {
        run.blocks = true;
        await world.pause(node, blockMs);
        return;
      }
      try {
        this.#storage.load("billing", context);
        this.#wroteAt = world.now;
      } catch (error) {
        run.gaveUp = context.signal.aborted;
        // Its error would pass for the report of a lost state in the log.
        if (!world.plan.isPlanned) throw error;
      }
    });
    schedule(node.system, "export", "*/3 * * * * *", async ({ scheduledAt, signal }) => {
      const run = this.#record("export", scheduledAt, node);
      await world.sleep(node, EXPORT_MS);
      run.gaveUp = signal.aborted;
      signal.throwIfAborted();
    });
  }

  /** Makes the next run of the quick job block the event loop. */
  blockNextRun(ms: number): void {
    this.#blockMs = ms;
  }

  checkAtRest(): void {
    const agoMs = Math.round(this.#world.now - this.#wroteAt);
    if (agoMs <= WROTE_WITHIN_MS) return;
    this.#world.violate(RULES.jobWritable, `billing on ${this.owner?.host} has not written for ${agoMs} ms`);
  }

  #record(job: string, scheduledAt: Date, node: MisbehavingNode): Run {
    const { now, plan } = this.#world;
    const time = `${job} of ${scheduledAt.toISOString()}`;
    const [before, run] = [this.#runs.get(time), { node, atMs: now }];
    this.#runs.set(time, run);
    const keepsOneSide = plan.isPlanned || plan.strategy !== "timeoutDowning";
    if (before !== undefined && !before.gaveUp && keepsOneSide) {
      const first = `${before.node.host} at ${Math.round(before.atMs)} ms`;
      this.#world.violate(ruleOfRepetition(before, run), `${time} ran on ${first}, and again on ${node.host}`);
    }
    return run;
  }
}

/** The most likely cause. Each repetition violates one of these rules. */
function ruleOfRepetition(first: Run, second: Run): Rule {
  if (first.blocks) return RULES.onceIfBlocking;
  const hasWoken = ({ atMs, node }: Run) => atMs - (node.pausedUntil ?? Number.NEGATIVE_INFINITY) < 5_000;
  return hasWoken(first) || hasWoken(second) ? RULES.onceAfterPause : RULES.once;
}
