/** Parses and formats the JSON string in which a record holds an actor's state. See docs/reference/stored-form.md. */
import type { StoredAlarm } from "@rollcall/core/store";
import type { CallContext, Stored } from "../../kernel/index.js";

const FORMAT = 1;
/**
 * The format number of a state with lists, receipts or sends. A state has the lowest format that can hold it, and a
 * reader refuses a format that it does not know, so that no reader drops a part of a state.
 */
export const SECTIONS_FORMAT = 2;
/**
 * The format number of a state with an overflow list of sends (a backlog). A reader of format 2 has to refuse it,
 * because it would let new sends overtake the backlog, and never deliver the backlog.
 */
const BACKLOG_FORMAT = 3;
/**
 * The format number of a state with a task. A reader of format 3 has to refuse it, because it would pass the task to
 * `onAlarm` and delete it.
 */
const TASK_FORMAT = 4;
const HAS_TASKS = ',"hasTasks":true';
const TASK_PREFIX = "\ufffftask:";

/** The name of the alarm under which a task is stored. */
export const alarmOfTask = (task: string): string => TASK_PREFIX + task;

/** The name of an alarm or a task as operators see and type it. */
export const shownAlarm = (alarm: string): string => (alarm.startsWith(TASK_PREFIX) ? alarm.slice(1) : alarm);

/** Returns the name of the task that is stored under this alarm. Undefined for an ordinary alarm. */
export function taskOfAlarm(alarm: string): string | undefined {
  return alarm.startsWith(TASK_PREFIX) ? alarm.slice(TASK_PREFIX.length) : undefined;
}

/**
 * An alarm that an actor has set, with the state of its retries. Setting the alarm again creates another object, so
 * comparing objects tells whether an alarm was replaced.
 */
export interface SetAlarm {
  readonly at: number;
  /** When the alarm fires next: `at`, or later once an attempt has begun. The store lists the alarm at this time. */
  nextAt: number;
  /** How many attempts to run the handler of this alarm have begun and not succeeded. */
  failures: number;
  /** How many attempts in a row have begun and never ended, as far as the store knows. Each may be a crash. */
  interruptions?: number;
  /**
   * The alarm that a start hook has set under the same name while this alarm was due. It waits here, in memory only, so
   * that the due alarm still fires. It takes the place of this alarm when the handler has returned or the alarm is
   * given up, unless the handler sets or deletes the alarm itself.
   */
  successor?: SetAlarm;
  /** For a task: the context of the call that has started it. */
  context?: CallContext | undefined;
}

export const setAlarm = (at: number): SetAlarm => ({ at, nextAt: at, failures: 0 });

export interface StoredState {
  readonly format?: number;
  readonly migrations: number;
  readonly values: Readonly<Record<string, Stored>>;
  readonly attempts?: unknown;
  readonly hasTasks?: unknown;
  readonly contexts?: unknown;
  readonly run?: unknown;
}

/** Thrown for a state that this node must not use, because a later program or release has written it. */
export class NewerFormatError extends Error {}

/**
 * Parses the state of a record, and checks its format.
 *
 * @throws Error if the state is damaged, or a later release has written it
 */
export function parseState(state: string): StoredState {
  let parsed: Record<string, unknown>;
  try {
    parsed = Object(JSON.parse(state));
  } catch {
    // Omit the error of the parser, because it quotes the state.
    throw new Error("it is not valid JSON");
  }
  const { format, migrations, values } = parsed;
  if (typeof format === "number" && format > TASK_FORMAT) {
    throw new NewerFormatError(`it has the format ${format} of a later release. Upgrade Rollcall on this node`);
  }
  const isObject = typeof values === "object" && values !== null && !Array.isArray(values);
  const isKnown =
    format === FORMAT || format === SECTIONS_FORMAT || format === BACKLOG_FORMAT || format === TASK_FORMAT;
  if (!isKnown || !isObject || !Number.isSafeInteger(migrations) || (migrations as number) < 0) {
    throw new Error('it is not of the form {"format":1,"migrations":0,"values":{…}}');
  }
  return parsed as unknown as StoredState;
}

/**
 * Assembles the state of a record from parts that are JSON already, under the lowest format number that fits.
 *
 * @param values the members of the object of values, as JSON without braces
 * @param attempts the result of {@link formatAttempts}
 */
export function formatState(
  migrations: number,
  values: string,
  attempts: string,
  sections = "",
  hasBacklogs = false,
): string {
  const ofSections = sections === "" ? FORMAT : hasBacklogs ? BACKLOG_FORMAT : SECTIONS_FORMAT;
  const format = attempts.startsWith(HAS_TASKS) ? TASK_FORMAT : ofSections;
  return `{"format":${format},"migrations":${migrations},"values":{${values}}${attempts}${sections}}`;
}

/**
 * Formats the fields of the state that describe alarms: their attempts, whether there are tasks, and the contexts of
 * those tasks. Empty if no alarm has been tried or postponed, and none is a task.
 */
export function formatAttempts(alarms: ReadonlyMap<string, SetAlarm>): string {
  const tried = [...alarms].filter(([, { at, failures, nextAt }]) => failures > 0 || nextAt > at);
  const attempts = tried.map(([name, { at, failures, interruptions = 0, nextAt }]) => {
    return { name, at, nextAt, count: failures, interruptions };
  });
  const tasks = [...alarms.keys()].some((name) => name.startsWith(TASK_PREFIX)) ? HAS_TASKS : "";
  const contexts = tasks ? [...alarms].flatMap(([name, { context }]) => (context ? [[name, context]] : [])) : [];
  return (
    tasks +
    formatFields({
      attempts: attempts.length === 0 ? undefined : attempts,
      contexts: contexts.length === 0 ? undefined : Object.fromEntries(contexts),
    })
  );
}

/** Formats fields of a state as JSON that can be appended to other fields: each defined field, after a comma. */
export function formatFields(fields: Partial<StoredState>): string {
  const json = JSON.stringify(fields).slice(1, -1);
  return json && `,${json}`;
}

/** Returns the stored context of the call that has started a task. Undefined for an ordinary alarm. */
export function contextOf({ contexts }: StoredState, alarm: string): CallContext | undefined {
  return taskOfAlarm(alarm) === undefined ? undefined : Object(contexts)[alarm];
}

/**
 * Builds an alarm in memory from the store's alarm and its entry in the state's `attempts`. The entry counts only if
 * its `nextAt` is the stored time of the alarm. Otherwise the alarm was set anew without its state, as with SQL.
 */
export function alarmOf({ at: nextAt, name }: StoredAlarm, attempts: unknown): SetAlarm {
  const entries = Array.isArray(attempts) ? (attempts as Record<string, unknown>[]) : [];
  const { at, count, interruptions } = entries.find((each) => each?.name === name && each.nextAt === nextAt) ?? {};
  if (![at, count, interruptions].every(Number.isSafeInteger)) return setAlarm(nextAt);
  return { at, nextAt, failures: count, interruptions } as SetAlarm;
}
