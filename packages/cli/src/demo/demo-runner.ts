import type { Clock } from "@rollcall/core";
import type { DemoHost } from "./demo-host.js";
import type { DemoOptions } from "./demo-options.js";
import type { StartOrder } from "./node/messages.js";
import type { DemoEvent } from "./output/demo-event.js";
import type { DemoProcesses } from "./scenario/demo-processes.js";
import { scenario } from "./scenario/scenario.js";
import { StepRunner } from "./scenario/step-runner.js";

/** How long nodes may take to explain their state after a step failed. */
const EXPLAIN_LIMIT_MS = 1_000;
/** How long nodes may take to leave after a failure or an interruption. Then they are killed. */
const LEAVE_LIMIT_MS = 5_000;
const KILL_LIMIT_MS = 2_000;
/** How long a signal that has reached a node may take to reach this process. */
const SIGNAL_LIMIT_MS = 1_000;

export interface DemoRunnerContext {
  readonly options: DemoOptions;
  readonly processes: DemoProcesses;
  readonly clock: Clock;
  readonly interruption: DemoHost["interruption"];
  /** @param at in milliseconds since the demo began; default now */
  readonly emit: (event: DemoEvent, at?: number) => void;
}

/** Runs all steps of the demo. */
export class DemoRunner {
  readonly #context: DemoRunnerContext;

  constructor(context: DemoRunnerContext) {
    this.#context = context;
  }

  /**
   * Ends all node processes before it resolves.
   *
   * @returns the exit code
   */
  async run(start: StartOrder): Promise<number> {
    const { options, processes, clock, interruption, emit } = this.#context;
    const { signal } = interruption;
    const { steps, shutdown } = scenario(processes, options.nodes, start);
    const total = steps.length + 1;
    const runner = new StepRunner({ processes, clock, steps: total, stepTimeoutMs: options.stepTimeoutMs, emit });
    const runSteps = async () => {
      for (const step of steps) if (!(await runner.run(step, signal))) return false;
      if (options.keep) await this.#stayUp();
      return runner.run(shutdown);
    };

    const ok = await runSteps();
    // Ctrl-C ends a node that has no handler yet, and this process can learn of that before its own signal.
    const isCtrlC = !ok && processes.views.some(({ exit }) => exit?.signal === "SIGINT");
    if (isCtrlC) await processes.until(() => false, SIGNAL_LIMIT_MS, signal);
    const interrupted = !ok && signal.aborted;
    if (interrupted) emit({ event: "note", text: "Interrupted. All nodes shut down." });
    else if (!ok) await this.#collectExplanations();
    await this.#endAll();
    emit({ event: "summary", ok, stepsDone: runner.done, steps: total, tookMs: clock.now() });
    if (interrupted) return interruption.exitCode;
    return ok ? 0 : 1;
  }

  async #stayUp(): Promise<void> {
    const { processes, interruption, emit } = this.#context;
    const pids = processes.alive.map(({ name, pid }) => `${name} is process ${pid}`).join(", ");
    const hint = "The nodes run until you press Ctrl-C. To make one leave, use kill PID; to crash it, kill -9 PID";
    emit({ event: "note", text: `${hint}. ${pids}.` });
    await processes.until(() => processes.alive.length === 0, Number.POSITIVE_INFINITY, interruption.signal);
  }

  async #collectExplanations(): Promise<void> {
    const { processes, emit } = this.#context;
    const asked = processes.alive;
    for (const view of asked) {
      view.explanation = undefined;
      processes.order(view, { kind: "explain" });
    }
    const silent = () => asked.filter((view) => view.isAlive && view.explanation === undefined);
    await processes.until(() => silent().length === 0, EXPLAIN_LIMIT_MS);
    for (const { name, pid } of silent()) emit({ event: "note", text: `${name} (process ${pid}) does not respond.` });
  }

  /** Lets the remaining nodes leave, then kills those that have not ended. */
  async #endAll(): Promise<void> {
    const { processes } = this.#context;
    const gone = () => processes.views.every(({ exit }) => exit !== undefined);
    for (const view of processes.alive) processes.order(view, { kind: "leave" });
    await processes.until(gone, LEAVE_LIMIT_MS);
    processes.killAll();
    await processes.until(gone, KILL_LIMIT_MS);
  }
}
