import { type Clock, DeadlineTimer, formatEndpoint, type ServiceDiscovery } from "@rollcall/core";
import type { JoinExplanation } from "@rollcall/join/scheduler";
import type { Logger } from "@rollcall/membership";
import { type JoiningNode, joinAdvice, mayBeSplit } from "./join-diagnosis.js";
import { joinFacts, nameSome } from "./join-facts.js";
import { UnknownAddresses } from "./unknown-addresses.js";

/** The pause between two checks, and so the time after which a node that is alone says why. In milliseconds. */
const CHECK_MS = 5_000;
/** The time from a changed listing to the next check, in milliseconds. Changes in between share that check. */
const AFTER_LISTING_MS = 1_000;
const UNREACHED_ADVICE =
  "if nodes run there, they may have formed a second cluster: open their TCP ports in the firewall, and check that this " +
  "machine can reach their settings.node.host and port. If no node runs there, you can remove the addresses from the listing";

interface WarningParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly discovery: ServiceDiscovery | undefined;
}

/**
 * Warns once for each cause that keeps a new node alone, and once of listed addresses that a member has never reached.
 * A member that has reached all listed addresses sets no timer.
 */
export class JoinWarnings {
  readonly #node: JoiningNode;
  readonly #parts: WarningParts;
  readonly #unknown = new UnknownAddresses();
  readonly #aloneTimer: DeadlineTimer;
  readonly #listingTimer: DeadlineTimer;
  readonly #warnedCauses = new Set<string>();
  /** Undefined before the first check. */
  #lastCause: string | undefined;

  constructor(node: JoiningNode, parts: WarningParts) {
    this.#node = node;
    this.#parts = parts;
    this.#aloneTimer = new DeadlineTimer(parts.clock, () => this.#checkAlone());
    this.#listingTimer = new DeadlineTimer(parts.clock, () => this.#checkListing());
  }

  start(): void {
    this.#aloneTimer.ringAt(this.#parts.clock.now() + CHECK_MS);
  }

  listingChanged(): void {
    if (!this.#node.settings.client) this.#listingTimer.ringBy(this.#parts.clock.now() + AFTER_LISTING_MS);
  }

  sawMember(address: string): void {
    this.#unknown.sawMember(address);
    if (this.#unknown.has("warned")) this.listingChanged();
  }

  stop(): void {
    this.#aloneTimer.stop();
    this.#listingTimer.stop();
  }

  /** See `ClusterExplanation.unreached`. */
  explain(join: JoinExplanation): { addresses: string[]; message: string } | undefined {
    const unreached = this.#unreached(join);
    if (unreached.length === 0) return undefined;
    return { addresses: unreached.map(({ endpoint }) => endpoint), message: this.#describe(join, unreached) };
  }

  #checkAlone(): void {
    const { clock, logger } = this.#parts;
    const { scheduler, settings, shell, situation } = this.#node;
    const join = scheduler.explain();
    const { code, message } = join.situation;
    const advice = joinAdvice(this.#node, join);
    const status = shell.core.self?.status;
    const isLooking = status === "joining" || (status === "up" && join.discovery !== undefined);
    const isNew = shell.core.table.lastUpNumber <= 1 && join.members < 2;
    if (isLooking && isNew && !settings.client) this.#aloneTimer.ringAt(clock.now() + CHECK_MS);
    // After the first check, a cause has to last until the next one. A node that is listed may still be starting.
    const cause = `${code} ${advice}`;
    const isLasting = this.#lastCause === undefined || (cause === this.#lastCause && code !== "TRYING");
    this.#lastCause = cause;
    if (!isLasting || this.#warnedCauses.has(cause)) return;
    const details = { join: settings.client ? message : `${message} ${this.#facts(join)}`, ...(advice && { advice }) };
    if (status === "joining") logger.warn({ situation: situation.message, ...details }, "this node is not up yet");
    else if (advice !== undefined || (code === "UNREACHABLE" && mayBeSplit(this.#node) && !settings.client)) {
      logger.warn(details, "this node has formed a cluster without the listed nodes");
      this.#unknown.update(join.endpoints, clock.now());
      this.#unknown.markWarned(join.endpoints);
    } else return;
    this.#warnedCauses.add(cause);
  }

  #checkListing(): void {
    const { clock, logger } = this.#parts;
    const join = this.#node.scheduler.explain();
    this.#unknown.update(join.endpoints, clock.now());
    const unreached = this.#unreached(join);
    if (!this.#unknown.areWarned(unreached)) {
      // Cover the addresses of a long listing that wait for their first attempt, too.
      this.#unknown.markWarned(this.#unknown.overdue(join.endpoints, clock.now()));
      const details = { join: this.#describe(join, unreached), advice: UNREACHED_ADVICE };
      logger.warn(details, "listed addresses have not joined this cluster");
    }
    if (this.#unknown.has("unknown")) this.#listingTimer.ringBy(clock.now() + CHECK_MS);
  }

  #unreached({ endpoints }: JoinExplanation): JoinExplanation["endpoints"] {
    if (this.#node.shell.core.self?.status !== "up") return [];
    return this.#unknown.overdue(endpoints, this.#parts.clock.now()).filter(({ lastCode }) => lastCode !== undefined);
  }

  #describe(join: JoinExplanation, unreached: JoinExplanation["endpoints"]): string {
    const reason = unreached[0]?.lastReason?.replace(/\.$/, "");
    return `For a minute, each attempt to join ${nameSome(unreached)} has failed (${reason}). ${this.#facts(join)}`;
  }

  #facts(join: JoinExplanation): string {
    return joinFacts(formatEndpoint(this.#node.self), this.#parts.discovery, join);
  }
}
