/**
 * Cron jobs that run once in a cluster.
 *
 * @packageDocumentation
 */

export type { ScheduleExplanation } from "@rollcall/cluster/internal";
export type { ScheduledRun } from "./job-runner.js";
export { type RunningSchedule, type Schedule, schedule } from "./schedule.js";
export type { ScheduleOptions } from "./schedule-options.js";
