import type { NamedAlarm } from "./alarms/alarm-attempts.js";
import type { AlarmedInstance } from "./alarms/alarmed-type.js";
import { RunningTask } from "./alarms/running-task.js";
import { taskOfAlarm } from "./gate/stored-state.js";
import type { HostedGroup } from "./hosted-type.js";

/** How long a task may go on after an abort, in milliseconds. A repair, a move or the next run waits meanwhile. */
const STOP_MS = 2_000;

/** Runs the tasks of one type, and reports their failures. */
export class TypeTasks {
  readonly #group: HostedGroup;
  #longestMs = 0;

  constructor(group: HostedGroup) {
    this.#group = group;
  }

  /**
   * Whether a new task waits for the next owner, because this node shuts down. If another task keeps the shard here, that
   * wait would be long. The task then begins, unless tasks of this type have taken longer than the node will stay.
   */
  holds(actor: string): boolean {
    const { holdsTasks, slots: shards, staysForMs, type } = this.#group;
    if (!holdsTasks) return false;
    const neighbours = [...(shards[type.slotOf(actor)]?.residents.values() ?? [])];
    return staysForMs <= this.#longestMs || !neighbours.some(({ stored }) => stored?.hasTasks);
  }

  run(instance: AlarmedInstance, actor: object, begun: NamedAlarm, onEnd: (isDone: boolean) => void): void {
    const { services, troubles, type } = this.#group;
    const { clock, logger } = services.node;
    const { name } = instance;
    const details = { ...type.about(name), task: taskOfAlarm(begun[0]), attempt: begun[1].failures };
    const giveUpIfHung = () => {
      if (instance.hasEnded || instance.contents.runningTasks?.get(begun[0]) !== task) return;
      logger.error(details, "a task goes on although its signal has aborted. Pass the signal to all that it awaits");
      task.giveUp();
    };
    const onFailure = (err: unknown) => {
      troubles.failed(name, "onAlarm", err);
      logger.error({ ...details, err }, "onTask failed");
    };
    const onAbort = () => this.#group.later(STOP_MS, giveUpIfHung);
    const task = new RunningTask({ clock, instance, onAbort, onEnd, onFailure }, actor, begun);
    const begunAt = clock.now();
    void task.over.then(() => {
      this.#longestMs = Math.max(this.#longestMs, clock.now() - begunAt);
    });
  }
}
