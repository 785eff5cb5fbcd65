import { describeThrown } from "@rollcall/core/internal";
import type { Logger } from "@rollcall/membership/internal";

const FAILURES = ["UNAVAILABLE", "TIMED_OUT", "MISCONFIGURED", "UNAUTHENTICATED", "FORBIDDEN"];
/** The maximum number of remedies that are kept. Warnings with further ones pass as they are. */
const MAX_REMEDIES = 16;

type Details = Partial<Record<"code" | "err" | "join" | "problem" | "situation", unknown>>;

/**
 * What a starting node logs about its backend. Many parts of the node use the backend, and each reports its own failure.
 * Until the node is up, failures with the same remedy are one warning, and the lines of the parts have the level `debug`.
 */
export class StartLog {
  readonly #backend: string;
  readonly #remedies = new Set<string>();
  #logger: Logger;
  #hasCreated = false;
  #isUp = false;

  /** @param logger serves until `around` gets that of the node */
  constructor(backend: string, logger: Logger) {
    this.#backend = backend;
    this.#logger = logger;
  }

  /** The logger for the parts of the node. */
  around(logger: Logger): Logger {
    this.#logger = logger;
    const warn: Logger["warn"] = (details, message) =>
      logger[!this.#isUp && this.#report(Object(details), message) ? "debug" : "warn"](details, message);
    return { ...logger, warn };
  }

  created(what: string): void {
    if (this.#hasCreated) return;
    this.#hasCreated = true;
    const advice =
      "If this is not the first start with this database, data is missing: check the URL, and whether a tool has dropped them";
    this.warn(`created ${what}. ${advice}`);
  }

  warn(message: string): void {
    this.#logger.warn({ backend: this.#backend }, message);
  }

  up(): void {
    this.#isUp = true;
  }

  /** @returns whether a warning of this class covers the line */
  #report({ code, err, join, problem, situation }: Details, message: string): boolean {
    if (situation !== undefined) return this.#remedies.size > 0 && this.#causeIn(`${situation} ${join}`) !== undefined;
    const kind = String(code ?? Object(err).code);
    if (!FAILURES.includes(kind)) return false;
    const cause = this.#causeIn(describeThrown(err ?? problem ?? message));
    if (cause === undefined) return false;
    const advice = /\. (.*?)(?:, caused by |$)/s.exec(cause)?.[1];
    // One silent server causes timeouts with many messages. Those without advice do not name the server either.
    if (kind === "TIMED_OUT" && advice === undefined && this.#remedies.size > 0) return true;
    const remedy = advice === undefined ? cause : kind === "TIMED_OUT" ? kind : advice;
    if (this.#remedies.has(remedy)) return true;
    if (this.#remedies.size >= MAX_REMEDIES) return false;
    this.#remedies.add(remedy);
    const details = { backend: this.#backend, code: kind };
    this.#logger.warn(details, `this node cannot use its backend, and keeps trying: ${cause}`);
    return true;
  }

  /** The errors of adapters have the form `postgres(orders): what happened. What to do.` */
  #causeIn(text: string): string | undefined {
    const at = text.indexOf(this.#backend);
    return at < 0 ? undefined : /^(?:\(.*?\))?: (.*?)\.?$/s.exec(text.slice(at + this.#backend.length))?.[1];
  }
}
