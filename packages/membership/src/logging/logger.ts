import type { Clock } from "@rollcall/core";
import { callSafely } from "@rollcall/core/internal";

/**
 * The log of a system. A pino logger or `console` satisfies it. Single connections and rounds are logged with
 * `debug`, changes of members with `info`, and conditions that need attention with `warn`.
 */
export interface Logger {
  debug(details: object, message: string): void;
  info(details: object, message: string): void;
  warn(details: object, message: string): void;
  error(details: object, message: string): void;
}

/** Discards all lines. As `settings.logger`, it turns logging off. */
export const quietLogger: Logger = Object.freeze(makeLogger(() => () => {}));

export function guardedLogger(logger: Logger): Logger {
  if (logger === quietLogger) return logger;
  const ignore = () => {};
  return makeLogger((level) => (details, message) => callSafely(() => logger[level](details, message), ignore));
}

function makeLogger(write: (level: keyof Logger) => Logger["debug"]): Logger {
  return { debug: write("debug"), info: write("info"), warn: write("warn"), error: write("error") };
}

/** The maximum number of messages whose rate is tracked. The oldest is dropped first. */
const MAX_MESSAGES = 1_000;

/** A logger, and the number of lines that it has suppressed since the start. */
export type BoundedLogger = Logger & { readonly heldBack: number };

/**
 * Limits the rate of log lines that other nodes and failing actors can cause, separately for each message. The next
 * line after a pause has the number of suppressed ones (`heldBack`).
 */
export function boundedLogger(
  logger: Logger,
  clock: Clock,
  rate: { readonly lines: number; readonly perMs: number },
): BoundedLogger {
  const lines = new Map<string, { since: number; written: number; heldBack: number }>();
  const total = { heldBack: 0 };
  const write = (level: keyof Logger) => (details: object, message: string) => {
    const now = clock.now();
    const line = lines.getOrInsertComputed(message, () => ({ since: now, written: 0, heldBack: 0 }));
    if (lines.size > MAX_MESSAGES) lines.delete(lines.keys().next().value as string);
    if (now - line.since >= rate.perMs) Object.assign(line, { since: now, written: 0 });
    if (line.written >= rate.lines) {
      line.heldBack++;
      total.heldBack++;
      return;
    }
    line.written++;
    const { heldBack } = line;
    line.heldBack = 0;
    logger[level](heldBack === 0 ? details : { ...details, heldBack }, message);
  };
  return Object.assign(total, makeLogger(write));
}

/** How long the same warning is not repeated, in milliseconds. */
const AGAIN_MS = 3_600_000;
/** Occurrences within this time count as one, in milliseconds. */
const SAME_MS = 10_000;
/** The maximum number of entries. The oldest is dropped first. */
const CAPACITY = 256;

/** Prevents repeated warnings about a lasting condition: nodes that cannot connect try again every few seconds. */
export class Reminders {
  readonly #clock: Clock;
  /** The time of the last warning or occurrence, oldest first. */
  readonly #lastAt = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the last warning is more than an hour ago. If so, this call counts as a warning. */
  isDue(what: string): boolean {
    const at = this.#lastAt.get(what);
    if (at !== undefined && this.#clock.now() - at < AGAIN_MS) return false;
    this.#remember(what);
    return true;
  }

  /** Records an occurrence. @returns whether there was an earlier, separate one within the last hour */
  isRepeated(what: string): boolean {
    const agoMs = this.#clock.now() - (this.#lastAt.get(what) ?? -Infinity);
    this.#remember(what);
    return agoMs >= SAME_MS && agoMs < AGAIN_MS;
  }

  #remember(what: string): void {
    const now = this.#clock.now();
    this.#lastAt.delete(what);
    this.#lastAt.set(what, now);
    const [oldest] = this.#lastAt.keys();
    if (this.#lastAt.size > CAPACITY) this.#lastAt.delete(oldest as string);
  }
}
