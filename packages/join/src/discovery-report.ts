import type { DiscoveryError, SupervisedDiscovery, SupervisionStatus } from "@rollcall/core";
import { describeWithCauses, toDiscoveryError, withoutSecrets } from "@rollcall/core/internal";
import type { JoinLogger } from "./collaborators.js";
import type { DiscoveryExplanation } from "./join-explanation.js";

/** Number of different messages that are remembered, to log each once. */
const MAX_REMEMBERED = 100;

/** The state of the discovery, for the log and for `explain`. */
export class DiscoveryReport {
  readonly #discovery: SupervisedDiscovery;
  readonly #logger: JoinLogger;
  #problems = 0;
  #failing = false;
  #lastProblem: DiscoveryError | undefined;
  readonly #logged = new Set<string>();

  constructor(discovery: SupervisedDiscovery, logger: JoinLogger) {
    this.#discovery = discovery;
    this.#logger = logger;
  }

  statusChanged({ state, lastError }: SupervisionStatus): void {
    if (state === "retrying" && lastError !== undefined) this.#log(lastError);
    if (state === "live") this.#recovered();
    else this.#failing ||= state === "retrying";
  }

  /** Adds a problem that did not end a session. */
  add(problem: unknown): void {
    this.#problems++;
    this.#lastProblem = toDiscoveryError(problem, this.#discovery.name);
    this.#log(this.#lastProblem);
  }

  explain(): DiscoveryExplanation {
    const { name, status } = this.#discovery;
    const { listing, listingAgeMs, lastError, retryInMs } = status;
    return {
      name,
      state: status.state,
      ...(listing === undefined ? {} : { listed: listing.length }),
      ...(listingAgeMs === undefined ? {} : { listingAgeMs: Math.round(listingAgeMs) }),
      ...(lastError === undefined ? {} : { lastError: toPlainData(lastError) }),
      ...(this.#lastProblem === undefined ? {} : { lastProblem: toPlainData(this.#lastProblem) }),
      problems: this.#problems,
      failures: status.failures,
      ...(retryInMs === undefined ? {} : { retryInMs: Math.ceil(retryInMs) }),
    };
  }

  /** Each poll and each new session repeats the same error. It is logged as a warning once per outage. */
  #log(problem: DiscoveryError): void {
    const level = this.#logged.has(problem.message) ? "debug" : "warn";
    if (this.#logged.size >= MAX_REMEMBERED) this.#logged.clear();
    this.#logged.add(problem.message);
    this.#logger[level]({ discovery: this.#discovery.name, code: problem.code }, describe(problem));
  }

  #recovered(): void {
    if (!this.#failing) return;
    this.#failing = false;
    this.#logged.clear();
    this.#logger.info({ discovery: this.#discovery.name }, "the discovery has recovered");
  }
}

function toPlainData(error: DiscoveryError): { readonly code: string; readonly message: string } {
  return { code: error.code, message: describe(error) };
}

/** Describes an error with its causes, except for a malformed record, whose cause can quote the record. */
function describe(error: DiscoveryError): string {
  return error.code === "MALFORMED_RECORD" ? withoutSecrets(error.message) : describeWithCauses(error);
}
