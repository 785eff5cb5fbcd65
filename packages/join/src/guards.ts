import type { Backoff } from "@rollcall/core";
import { callSafely, disown, exponentialBackoff } from "@rollcall/core/internal";
import type { JoinLogger } from "./collaborators.js";
import { JOIN_DEFAULTS } from "./join-defaults.js";

/** Wraps a logger of the program, so that its errors and rejections are ignored. */
export function guardedLogger(logger: JoinLogger): JoinLogger {
  const ignore = () => {};
  const write = (level: keyof JoinLogger) => (details: object, message: string) =>
    callSafely(() => logger[level](details, message), ignore);
  return { debug: write("debug"), info: write("info"), warn: write("warn") };
}

/** Wraps a backoff of the program. Whenever it fails, the default applies. The first failure is logged. */
export function guardedBackoff(
  name: "backoff" | "permanentBackoff",
  given: Backoff | undefined,
  logger: JoinLogger,
): Backoff {
  const byDefault = exponentialBackoff(JOIN_DEFAULTS[name]);
  if (!given) return byDefault;
  let hasFailed = false;
  return {
    delayMs(failures, random) {
      try {
        const delayMs: unknown = given.delayMs(failures, random);
        if (typeof delayMs === "number" && !Number.isNaN(delayMs)) return delayMs;
        disown(delayMs);
        throw new TypeError("it did not return a number of milliseconds");
      } catch (err) {
        if (!hasFailed) logger.warn({ err }, `${name}.delayMs failed, so the default backoff applies`);
        hasFailed = true;
        return byDefault.delayMs(failures, random);
      }
    },
  };
}
