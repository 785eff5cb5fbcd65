/**
 * Cron jobs that run once in a cluster.
 *
 * @packageDocumentation
 */

export type { ScheduledRun } from "./job-runner.js";
export type { ScheduleExplanation } from "./node-schedule.js";
export type { RunOutcome } from "./progress.js";
export { type RunningSchedule, type Schedule, schedule } from "./schedule.js";
export type { ScheduleOptions } from "./schedule-options.js";
