import {
  type Backoff,
  type Clock,
  type Endpoint,
  formatEndpoint,
  type Listing,
  type Random,
  type ServiceDiscovery,
  type SupervisedDiscovery,
  supervise,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import { callSafely, checkValues, DeadlineTimer, sameListing } from "@rollcall/core/internal";
import { readFailure, readOutcome } from "./attempt-result.js";
import { randomOrder } from "./candidate-policy.js";
import type { CandidatePolicy, Joiner, JoinLogger, JoinOutcome, MembershipView } from "./collaborators.js";
import { DiscoveryReport } from "./discovery-report.js";
import { guardedBackoff, guardedLogger } from "./guards.js";
import {
  invalidOption,
  type JoinLimitOptions,
  type JoinLimits,
  quietJoinLogger,
  resolveLimits,
} from "./join-defaults.js";
import { JoinError } from "./join-error.js";
import type { AttemptResult, JoinDecision, JoinEvent } from "./join-event.js";
import { explainEndpoint, type JoinExplanation } from "./join-explanation.js";
import { JoinMachine } from "./join-machine.js";
import { type JoinRequestOptions, JoinRequests } from "./join-requests.js";
import { explainSituation } from "./join-situation.js";

/** Only `joiner` and `membership` are required. {@link JOIN_DEFAULTS} has the defaults of the limits. */
export interface JoinSchedulerOptions extends JoinLimitOptions {
  readonly joiner: Joiner;
  readonly membership: MembershipView;
  /** The scheduler supervises it, but does not dispose it. Without a discovery, only explicit requests are handled. */
  readonly discovery?: ServiceDiscovery | undefined;
  readonly clock?: Clock | undefined;
  readonly random?: Random | undefined;
  /** Backoff between attempts on one endpoint. */
  readonly backoff?: Backoff | undefined;
  /** Backoff after a rejection with one of the `permanentCodes`. */
  readonly permanentBackoff?: Backoff | undefined;
  readonly policy?: CandidatePolicy | undefined;
  readonly logger?: JoinLogger | undefined;
  /** This node's id. A listed instance with this id is not dialled. */
  readonly selfId?: string | undefined;
}

const has = (method: string) => (value: unknown) =>
  typeof (value as Record<string, unknown> | null | undefined)?.[method] === "function";

const COLLABORATORS = {
  joiner: { what: "an object with join()", holds: has("join"), isRequired: true },
  membership: {
    what: "an object with memberAt(), isMember() and onChange()",
    holds: has("memberAt"),
    isRequired: true,
  },
  discovery: { what: "a ServiceDiscovery, such as one made with defineDiscovery()", holds: has("subscribe") },
};

/**
 * From `start` to `stop`, joins all listed endpoints that are not members, and those that `join` requests.
 *
 * It is the shell around {@link JoinMachine}: it makes the attempts, holds the timer and reads the discovery.
 */
export class JoinScheduler implements AsyncDisposable {
  readonly #joiner: Joiner;
  readonly #membership: MembershipView;
  readonly #clock: Clock;
  readonly #logger: JoinLogger;
  readonly #limits: JoinLimits;
  readonly #machine: JoinMachine;
  readonly #discovery: SupervisedDiscovery | undefined;
  readonly #discoveryReport: DiscoveryReport | undefined;
  readonly #requests: JoinRequests;
  readonly #stopping = new AbortController();
  readonly #attempts = new Map<string, { readonly controller: AbortController; readonly settled: Promise<void> }>();
  readonly #events: JoinEvent[] = [];
  #hasListing = false;
  #onListing: (listing: Listing) => void = () => {};
  #handling = false;
  #phase: "new" | "running" | "stopped" = "new";
  #reading: Promise<void> = Promise.resolve();
  #stopped: Promise<void> | undefined;
  #unwatch: () => void = () => {};
  readonly #timer: DeadlineTimer;
  #comparedAt = Number.NEGATIVE_INFINITY;

  /** @throws JoinError `INVALID_OPTION`, which names the option */
  constructor(options: JoinSchedulerOptions) {
    const { joiner, membership, discovery, selfId, clock = systemClock, random = systemRandom } = options;
    checkValues(options, COLLABORATORS, invalidOption);
    this.#joiner = joiner;
    this.#membership = membership;
    this.#clock = clock;
    this.#timer = new DeadlineTimer(clock, () => this.#tell({ kind: "tick" }));
    this.#logger = options.logger ? guardedLogger(options.logger) : quietJoinLogger;
    this.#limits = resolveLimits(options);
    this.#machine = new JoinMachine({
      membership,
      random,
      limits: this.#limits,
      backoff: guardedBackoff("backoff", options.backoff, this.#logger),
      permanentBackoff: guardedBackoff("permanentBackoff", options.permanentBackoff, this.#logger),
      policy: options.policy ?? randomOrder(random),
      selfId,
    });
    this.#discovery = discovery && supervise(discovery, { clock, random });
    this.#discoveryReport = this.#discovery && new DiscoveryReport(this.#discovery, this.#logger);
    this.#requests = new JoinRequests((event) => this.#tell(event));
  }

  /**
   * Idempotent. Has no effect after `stop`. Requests made earlier start now.
   *
   * @param onListing called with each changed listing, before its endpoints are tried
   */
  start(onListing: (listing: Listing) => void = () => {}): void {
    if (this.#phase !== "new") return;
    this.#phase = "running";
    this.#onListing = onListing;
    this.#unwatch = this.#membership.onChange(() => this.#membershipChanged());
    this.#requests.open();
    if (this.#discovery && this.#discoveryReport) this.#reading = this.#read(this.#discovery, this.#discoveryReport);
  }

  /**
   * Stops for good: aborts all attempts and resolves when they have ended. Open requests reject with `STOPPED`.
   * Members stay members. Idempotent, also before `start`.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Joins an endpoint, listed or not, before the endpoints that are only listed. An endpoint is never dialled twice
   * at the same time. Failures and rejections are retried with backoff.
   *
   * @returns `joined` as soon as the endpoint leads to a member, even if the peer joined first; `self` if it is this
   *   node
   * @throws JoinError `GAVE_UP` after `maxAttempts`, `STOPPED`, `TOO_MANY_ENDPOINTS`, `INVALID_ENDPOINT`,
   *   `INVALID_OPTION`; the signal's reason if it aborts
   */
  join(endpoint: Endpoint, options: JoinRequestOptions = {}): Promise<Exclude<JoinOutcome, { kind: "rejected" }>> {
    return this.#requests.add(endpoint, options);
  }

  /** Whether the first attempt for any listed endpoint has not ended. Also true until the first listing arrives. */
  get hasUntried(): boolean {
    if (this.#phase !== "running") return false;
    const awaitsListing =
      !this.#hasListing && this.#discovery !== undefined && this.#discovery.status.state !== "retrying";
    return awaitsListing || this.#machine.hasUntried;
  }

  /** Starts these attempts now, without the delay of `spreadMs`. */
  tryAll(): void {
    this.#tell({ kind: "try-all" });
  }

  /** The current state as plain data. It shows why this node has no other members. */
  explain(): JoinExplanation {
    const now = this.#clock.now();
    const machine = this.#machine;
    const members = machine.countMembers();
    const endpoints = [...machine.records].map((record) => explainEndpoint(record, machine.memberBehind(record), now));
    const discovery = this.#discoveryReport?.explain();
    return {
      situation: explainSituation({ phase: this.#phase, members, discovery, endpoints }),
      members,
      attemptsUnderWay: machine.attemptsUnderWay,
      totals: machine.totals,
      maxConcurrentJoins: this.#limits.maxConcurrentJoins,
      ...(discovery === undefined ? {} : { discovery }),
      endpoints,
      leftOut: machine.leftOut,
    };
  }

  async #stop(): Promise<void> {
    this.#phase = "stopped";
    this.#unwatch();
    this.#timer.stop();
    this.#stopping.abort(new JoinError("STOPPED", "The join scheduler was stopped."));
    this.#requests.close();
    const attempts = [...this.#attempts.values()];
    for (const { controller } of attempts) controller.abort(this.#stopping.signal.reason);
    await Promise.all([this.#reading, ...attempts.map(({ settled }) => settled)]);
  }

  async #read(discovery: SupervisedDiscovery, discoveryReport: DiscoveryReport): Promise<void> {
    const { signal } = this.#stopping;
    const report = (problem: unknown) => discoveryReport.add(problem);
    const unwatch = discovery.watchStatus((status) => discoveryReport.statusChanged(status));
    discoveryReport.statusChanged(discovery.status);
    // A discovery that was in use before has a listing even if its registry is down now.
    let known = discovery.status.listing;
    if (known !== undefined) this.#listed(known, report);
    try {
      for await (const listing of discovery.subscribe({ signal, report })) {
        if (signal.aborted) return;
        if (known === undefined || !sameListing(known, listing)) this.#listed(listing, report);
        known = undefined;
      }
    } catch (error) {
      if (!signal.aborted) report(error);
    } finally {
      unwatch();
    }
  }

  #listed(listing: Listing, report: (problem: unknown) => void): void {
    this.#hasListing = true;
    callSafely(() => this.#onListing(listing), report);
    callSafely(() => this.#tell({ kind: "listed", listing }), report);
  }

  /** Handles events one at a time, even if a joiner causes another event during its call. */
  #tell(event: JoinEvent): void {
    this.#events.push(event);
    if (this.#handling) return;
    this.#handling = true;
    try {
      for (let next = this.#events.shift(); next !== undefined; next = this.#events.shift()) {
        if (this.#phase !== "running") continue;
        this.#comparedAt = this.#clock.now();
        this.#perform(this.#machine.handle(next, this.#comparedAt));
      }
    } finally {
      this.#handling = false;
    }
  }

  #perform(decision: JoinDecision): void {
    this.#timer.ringAt(decision.wakeAt);
    for (const directive of decision.directives) {
      switch (directive.kind) {
        case "attempt":
          this.#attempt(directive.key, directive.endpoint);
          break;
        case "abandon":
          this.#attempts.get(directive.key)?.controller.abort();
          break;
        case "answer":
          this.#requests.answer(directive.id, directive.answer);
          break;
        case "note":
          this.#logger[directive.level](directive.details, directive.message);
          break;
      }
    }
  }

  #attempt(key: string, endpoint: Endpoint): void {
    if (this.#phase !== "running") return;
    const controller = new AbortController();
    this.#logger.debug({ endpoint: formatEndpoint(endpoint) }, "trying to join");
    const settled = this.#outcomeOf(endpoint, controller.signal).then((result) => {
      this.#attempts.delete(key);
      this.#tell({ kind: "settled", key, result });
    });
    this.#attempts.set(key, { controller, settled });
  }

  async #outcomeOf(endpoint: Endpoint, signal: AbortSignal): Promise<AttemptResult> {
    try {
      return readOutcome(await this.#joiner.join(endpoint, signal));
    } catch (error) {
      return signal.aborted ? { kind: "abandoned" } : readFailure(error);
    }
  }

  /** Changes come in bursts, and each comparison goes through all endpoints. */
  #membershipChanged(): void {
    if (this.#phase !== "running") return;
    this.#timer.ringBy(this.#comparedAt + this.#limits.coalesceMs);
  }
}
