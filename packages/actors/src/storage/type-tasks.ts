import { type CallContext, entityOf, Interception, type TasksExplanation } from "../kernel/index.js";
import type { NamedAlarm } from "./alarms/alarm-attempts.js";
import type { AlarmedInstance } from "./alarms/alarmed-type.js";
import { RunningTask } from "./alarms/running-task.js";
import { taskOfAlarm } from "./gate/stored-state.js";
import type { HostedGroup } from "./hosted-type.js";

/**
 * How long a task may go on after its signal has aborted, before the node gives it up. In milliseconds. A repair, a
 * move or the next run of the task waits meanwhile.
 */
const STOP_MS = 2_000;
/** How often a task that is held back for the move of its shard checks whether it may begin, in milliseconds. */
const HOLD_MS = 250;

/** Runs the tasks (`onTask`) of one type's actors outside their mailboxes, and reports them to `explain()`. */
export class TypeTasks {
  readonly #group: HostedGroup;
  readonly #isUsed: boolean;
  /** The tasks in progress, oldest first, each with the name of its actor. */
  readonly #running = new Map<RunningTask, string>();
  readonly #runs = { finished: 0, failed: 0, aborted: 0, givenUp: 0 };
  /**
   * The interceptors that run around a task, to restore the context of the call that started it. Only interceptors that
   * store a context take part. The others expect calls, and could refuse a task.
   */
  readonly #interception: Interception;

  constructor(group: HostedGroup) {
    const { clock, logger, self, settings } = group.services.node;
    const interceptors = settings.interceptors?.filter(({ prepareSend }) => prepareSend !== undefined);
    this.#group = group;
    this.#isUsed = "onTask" in group.type.actor.prototype;
    this.#interception = new Interception(
      "handle",
      { clock, logger, self, settings: { ...settings, interceptors } },
      false,
    );
  }

  /**
   * Keeps the tasks of an instance from beginning for a moment if its shard is about to move, so that the next owner
   * runs them instead.
   */
  holdForMove(instance: AlarmedInstance, onRelease: () => void): void {
    const { contents, name } = instance;
    if (!this.#isUsed || contents.holdsTasks || !this.#group.tasks.holdsTask(name)) return;
    contents.holdsTasks = true;
    this.#group.later(HOLD_MS, () => {
      contents.holdsTasks = false;
      onRelease();
    });
  }

  run(instance: AlarmedInstance, actor: object, begun: NamedAlarm, onEnd: () => void): void {
    const { services, actorFailures, type } = this.#group;
    const { clock, logger } = services.node;
    const { name } = instance;
    const [alarm, { context, failures: attempt }] = begun;
    const details = { ...type.about(name), task: taskOfAlarm(alarm), attempt };
    const giveUpIfHung = () => {
      if (!this.#running.has(task)) return;
      if (!instance.hasEnded)
        logger.error(details, "a task goes on although its signal has aborted. Pass the signal to all that it awaits");
      task.giveUp();
    };
    const onFailure = (err: unknown) => {
      actorFailures.failed(name, "onAlarm", err);
      logger.error({ ...details, err }, "onTask failed");
    };
    const onAbort = () => this.#group.later(STOP_MS, giveUpIfHung);
    const enter = (run: () => unknown) => (context === undefined ? run() : this.#inContext(name, context, run));
    const task = new RunningTask({ clock, enter, instance, onAbort, onEnd, onFailure }, actor, begun);
    this.#running.set(task, name);
    void task.over.then((outcome) => {
      this.#running.delete(task);
      if (task.hasBegun) this.#runs[outcome]++;
    });
  }

  gaveUp(): void {
    this.#runs.givenUp++;
  }

  explain(): TasksExplanation | undefined {
    if (!this.#isUsed) return undefined;
    const [oldest, actor = ""] = this.#running.entries().next().value ?? [];
    const oldestKey = entityOf(actor)?.key;
    return { running: this.#running.size, oldestMs: oldest?.runningMs ?? 0, oldestKey, ...this.#runs };
  }

  /**
   * Runs a task through the interceptors, in the context of the call that started it. If an interceptor refuses, the
   * task runs without that context, because the call that started it has already succeeded.
   */
  async #inContext(actor: string, context: CallContext, run: () => unknown): Promise<void> {
    const { services, type } = this.#group;
    const { logger, self } = services.node;
    const call = { actor, actorClass: type.actor.name, method: "onTask", context: { ...context }, peer: self };
    let hasBegun = false;
    try {
      await this.#interception.run(call, {}, () => {
        hasBegun = true;
        return run();
      });
    } catch (err) {
      if (hasBegun) throw err;
      logger.warn({ ...type.about(actor), err }, "a task runs without the context of its call");
      await run();
    }
  }
}
