import { type Logger, quietLogger, stderrLogger } from "@rollcall/cluster";

/**
 * Tests cause failures on purpose, so this logger prints only what points to a bug of the program: the stack of an error
 * such as a `TypeError`, a warning about one of its classes, and an alarm that ignores the simulated time.
 */
export const bugLogger: Logger = Object.freeze({
  ...quietLogger,
  warn(details: object, message: string) {
    if ("class" in details || "simulatedTime" in details) stderrLogger.warn(details, message);
  },
  error(details: object, message: string) {
    if ("stack" in details) stderrLogger.error(details, message);
  },
});
