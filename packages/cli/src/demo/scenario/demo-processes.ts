import type { Clock } from "@rollcall/core";
import { ConditionWait, ForkedProcess } from "../node/forked-process.js";
import type { Order, Report } from "../node/messages.js";
import type { NodeEntry, NodeEvent } from "../output/demo-event.js";
import { NodeView } from "./node-view.js";

const NAMES = [..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"];

export const MAX_NODES = NAMES.length;

export interface DemoProcessesContext {
  /** Counts from the start of the demo. */
  readonly clock: Clock;
  /** Converts a process's timestamps, which are times of `machineClock`, to times of `clock`. */
  readonly offsetMs: number;
  readonly onEvent: (entry: NodeEntry) => void;
}

/** All node processes of the demo, with those that have ended. */
export class DemoProcesses {
  readonly #context: DemoProcessesContext;
  readonly #nodes = new Map<NodeView, ForkedProcess<Order, Report>>();
  readonly #toldToLeave = new Set<NodeView>();
  readonly #wait = new ConditionWait();

  constructor(context: DemoProcessesContext) {
    this.#context = context;
  }

  get views(): NodeView[] {
    return [...this.#nodes.keys()];
  }

  get alive(): NodeView[] {
    return this.views.filter((view) => view.isAlive);
  }

  /** Nodes that ended unexpectedly, or failed while they were leaving. */
  get unexpectedlyEnded(): NodeView[] {
    return this.views.filter((view) => {
      const { failure, exit, ended, killedAt } = view;
      if (killedAt !== undefined) return false;
      if (this.#toldToLeave.has(view)) return failure !== undefined || (exit !== undefined && exit.code !== 0);
      return failure !== undefined || exit !== undefined || ended !== undefined;
    });
  }

  /** Starts a process and sends it its first order. */
  start(order: Order): NodeView {
    const node = new ForkedProcess<Order, Report>(new URL("../node/node-process.js", import.meta.url), {
      reported: (report) => this.#reported(view, report),
      exited: (code, signal) => this.#publish(view, this.#context.clock.now(), view.exited({ code, signal })),
    });
    const view: NodeView = new NodeView(NAMES[this.#nodes.size] ?? "", node.pid);
    this.#nodes.set(view, node);
    node.order(order);
    return view;
  }

  order(view: NodeView, order: Order): void {
    if (order.kind === "leave") this.#toldToLeave.add(view);
    this.#nodes.get(view)?.order(order);
  }

  /** Sends SIGKILL, so that the node cannot leave the cluster first. */
  kill(view: NodeView): void {
    const now = this.#context.clock.now();
    this.#nodes.get(view)?.kill();
    this.#publish(view, now, view.killed(now));
  }

  /** The end of what the process wrote to stderr. */
  stderr(view: NodeView): string {
    return this.#nodes.get(view)?.stderr ?? "";
  }

  /**
   * Checks the condition at each report of a node. Also resolves after the time limit or when the signal aborts.
   * Supports one wait at a time.
   */
  until(condition: () => boolean, withinMs: number, signal?: AbortSignal): Promise<void> {
    return this.#wait.until(this.#context.clock, condition, withinMs, signal);
  }

  /** Kills all processes that still run. */
  killAll(): void {
    for (const [view, node] of this.#nodes) if (view.exit === undefined) node.kill();
  }

  #reported(view: NodeView, { at, ...report }: Report): void {
    const since = at + this.#context.offsetMs;
    this.#publish(view, since, view.take(report, since));
  }

  #publish(view: NodeView, at: number, events: readonly NodeEvent[]): void {
    for (const event of events) this.#context.onEvent({ at, node: view.name, ...event });
    this.#wait.check();
  }
}
