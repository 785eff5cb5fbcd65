import type { Clock } from "@rollcall/core";
import type { DemoEvent } from "../output/demo-event.js";
import type { DemoProcesses } from "./demo-processes.js";
import type { NodeView } from "./node-view.js";

export interface Step {
  /** Evaluated when the step begins, after `act`. */
  readonly title: () => string;
  /** Triggers the step, if anything has to. */
  readonly act?: () => void;
  /** The step is done when all goals hold at the same time. */
  readonly goals: readonly Goal[];
}

export interface Goal {
  /** What is true when the goal is reached. */
  readonly text: () => string;
  /** What is still missing, in sentences. The goal is reached when this is empty. */
  readonly missing: () => readonly string[];
}

/** @param text a function if it names nodes that are chosen during the step */
export function goal(text: string | (() => string), missing: () => readonly string[]): Goal {
  return { text: typeof text === "string" ? () => text : text, missing };
}

export interface StepRunnerContext {
  readonly processes: Pick<DemoProcesses, "unexpectedlyEnded" | "stderr" | "until">;
  readonly clock: Clock;
  /** The total number of steps. */
  readonly steps: number;
  /** The time limit of each step. */
  readonly stepTimeoutMs: number;
  /** @param at in milliseconds since the demo began; default now */
  readonly emit: (event: DemoEvent, at?: number) => void;
}

/** Runs the steps of the demo and reports the result of each. */
export class StepRunner {
  readonly #context: StepRunnerContext;
  #begun = 0;
  #done = 0;

  constructor(context: StepRunnerContext) {
    this.#context = context;
  }

  get done(): number {
    return this.#done;
  }

  /**
   * A step fails when its time limit passes, or as soon as a process ends unexpectedly.
   *
   * @returns whether all goals were reached; false if the step failed or the signal aborted
   */
  async run({ title, act, goals }: Step, signal?: AbortSignal): Promise<boolean> {
    const { processes, clock, steps, stepTimeoutMs, emit } = this.#context;
    const step = ++this.#begun;
    const startedAt = clock.now();
    const lostBefore = new Set(processes.unexpectedlyEnded);
    const lost = () => processes.unexpectedlyEnded.filter((view) => !lostBefore.has(view));
    act?.();
    // With the time before `act`, because on a busy machine a node may already have reported. The title comes first.
    emit({ event: "step", step, of: steps, title: title() }, startedAt);

    const reached = new Set<Goal>();
    const isDone = () => {
      for (const goal of goals) {
        if (reached.has(goal) || goal.missing().length > 0) continue;
        reached.add(goal);
        emit({ event: "goal", step, goal: goal.text() });
      }
      // A goal that was reached may no longer hold.
      return lost().length > 0 || goals.every(({ missing }) => missing().length === 0);
    };
    await processes.until(isDone, stepTimeoutMs, signal);

    const tookMs = clock.now() - startedAt;
    const failures = lost().map((view) => describeFailure(view, processes.stderr(view)));
    const missing = [...failures, ...goals.flatMap((goal) => goal.missing())];
    if (missing.length === 0) {
      this.#done++;
      emit({ event: "step-done", step, tookMs });
    } else if (!signal?.aborted) {
      emit({ event: "step-failed", step, title: title(), afterMs: tookMs, missing });
    }
    return missing.length === 0;
  }
}

function describeFailure(view: NodeView, stderr: string): string {
  return `${view.name} ${howItEnded(view)}${stderr === "" ? "" : `; its stderr: ${stderr}`}`;
}

function howItEnded({ pid, failure, exit, ended }: NodeView): string {
  if (failure !== undefined) return `could not start: ${failure}`;
  if (exit?.signal) return `has ended: ${exit.signal} ended process ${pid}`;
  if (exit && exit.code !== 0) return `has ended: process ${pid} exited with code ${exit.code}`;
  return `has ended, although it was not told to leave (${ended ?? "no reason given"})`;
}
