import type { NamedAlarm } from "./alarms/alarm-attempts.js";
import type { AlarmedInstance } from "./alarms/alarmed-type.js";
import { RunningTask } from "./alarms/running-task.js";
import { taskOfAlarm } from "./gate/stored-state.js";
import type { HostedGroup } from "./hosted-type.js";

/** Runs the tasks of one type, and reports their failures. */
export class TypeTasks {
  readonly #group: HostedGroup;

  constructor(group: HostedGroup) {
    this.#group = group;
  }

  /** A task that began on a leaving node might not end there. */
  get areHeld(): boolean {
    return this.#group.holdsTasks;
  }

  run(instance: AlarmedInstance, actor: object, begun: NamedAlarm, onEnd: (isDone: boolean) => void): void {
    const { hookTimeoutMs, services, slots: shards, troubles, type } = this.#group;
    const { clock, logger } = services.node;
    const { name } = instance;
    const details = { ...type.about(name), task: taskOfAlarm(begun[0]), attempt: begun[1].failures };
    const giveUpIfHung = () => {
      if (instance.hasEnded || instance.contents.runningTasks?.get(begun[0]) !== task) return;
      logger.error(details, "a task goes on although its signal has aborted. Pass the signal to all that it awaits");
      shards[type.slotOf(name)]?.residents.get(name)?.abandon();
    };
    const onFailure = (err: unknown) => {
      troubles.failed(name, "onAlarm", err);
      logger.error({ ...details, err }, "onTask failed");
    };
    const onAbort = () => this.#group.later(hookTimeoutMs, giveUpIfHung);
    const task = new RunningTask({ clock, instance, onAbort, onEnd, onFailure }, actor, begun);
  }
}
