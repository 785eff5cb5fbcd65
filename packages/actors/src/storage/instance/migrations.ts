import type { ActorStorage } from "../../kernel/index.js";
import { InstanceAlarms } from "../alarms/instance-alarms.js";
import type { OutputGate } from "../gate/output-gate.js";
import { DurableHandle, type DurableRules } from "./durable-handle.js";

export type Migration = (storage: ActorStorage) => unknown;

/**
 * Runs the migrations that an actor's stored values have not been through. Their results are stored only with the first
 * write of the actor, so that a release that has only read can be rolled back. The results are stored at once if a
 * migration changes the next alarm or a list, makes a send, or calls `flush()`.
 */
export async function migrate(gate: OutputGate, migrations: readonly Migration[], rules: DurableRules): Promise<void> {
  const { contents, name } = gate;
  const pending = migrations.slice(contents.migrations);
  if (pending.length === 0) return;
  const wakesAt = contents.nextAlarm?.[1].nextAt;
  let isFlushed = false;
  const confirm = async () => {
    isFlushed = true;
  };
  // Let the migrations write to memory only, so that nothing of an unfinished migration can be committed.
  const drafting = { contents, failure: undefined, write: (change: () => void) => change(), confirm };
  const alarms = new InstanceAlarms(drafting, rules.clock);
  // Let a migration replace a due alarm at once. If a start hook sets a due alarm to a later time, that time is kept in
  // memory only, until the due alarm has fired. A migration must not be treated like that: it does not run again, so
  // the new time could be lost.
  alarms.started();
  try {
    for (const migration of pending) {
      await migration(new DurableHandle(drafting, alarms, rules, name, true));
      contents.migrated();
    }
  } catch (error) {
    contents.undoMigrations(migrations.length - pending.length);
    throw error;
  }
  isFlushed ||= contents.sections?.hasDraft === true;
  contents.seal();
  if (isFlushed || contents.nextAlarm?.[1].nextAt !== wakesAt) gate.write(() => contents.touch());
  else contents.defer();
}
