import { Logger as NestLogger } from "@nestjs/common";
import { formatLogLine, type Logger } from "@rollcall/cluster";

export const LEVELS = ["debug", "info", "warn", "error"] as const;

/** Nest prints all levels by default, so the lower ones are left out here. */
export function nestLogger(lowest: (typeof LEVELS)[number] = "warn"): Logger {
  const logger = new NestLogger("Rollcall");
  const writer = (level: (typeof LEVELS)[number]) =>
    LEVELS.indexOf(level) < LEVELS.indexOf(lowest)
      ? () => {}
      : (details: object, message: string) => logger[level === "info" ? "log" : level](formatLogLine(details, message));
  return { debug: writer("debug"), info: writer("info"), warn: writer("warn"), error: writer("error") };
}
