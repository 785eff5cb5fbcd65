import { type Clock, formatEndpoint, type ServiceDiscovery } from "@rollcall/core";
import { DeadlineTimer } from "@rollcall/core/internal";
import type { JoinExplanation } from "@rollcall/join/scheduler";
import type { Logger } from "@rollcall/membership/internal";
import { type JoiningNode, joinAdvice, mayBeSplit, unreachedAdvice } from "./join-diagnosis.js";
import { joinFacts, nameSome } from "./join-facts.js";
import { VacantAddresses } from "./vacant-addresses.js";

/** The pause between two checks, and so the time after which a node that is alone says why. In milliseconds. */
const CHECK_MS = 5_000;
/** The time from a change of the listing or the members to the next check, in milliseconds. Changes in between share that check. */
const AFTER_CHANGE_MS = 1_000;

interface WarningParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly discovery: ServiceDiscovery | undefined;
}

/**
 * Warns once for each cause that keeps a new node alone, and once of a listed address that has had no member for a
 * minute, if the last attempt to join it has failed. While all listed addresses have members, the node sets no timer.
 */
export class JoinWarnings {
  readonly #node: JoiningNode;
  readonly #parts: WarningParts;
  readonly #vacant = new VacantAddresses();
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

  /** Must be called when the listing or the members have changed. */
  changed(): void {
    if (!this.#node.settings.client) this.#listingTimer.ringBy(this.#parts.clock.now() + AFTER_CHANGE_MS);
  }

  stop(): void {
    this.#aloneTimer.stop();
    this.#listingTimer.stop();
  }

  /** See `ClusterExplanation.unreached`. */
  explain(join: JoinExplanation): { addresses: string[]; message: string; advice: string } | undefined {
    const unreached = this.#unreached(join);
    if (unreached.length === 0) return undefined;
    const addresses = unreached.map(({ endpoint }) => endpoint);
    return {
      addresses,
      message: this.#describe(join, unreached),
      advice: unreachedAdvice(unreached, join.discovery?.name),
    };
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
      this.#vacant.update(join, clock.now());
      this.#vacant.markWarned(join.endpoints);
    } else return;
    this.#warnedCauses.add(cause);
  }

  #checkListing(): void {
    const { clock, logger } = this.#parts;
    const join = this.#node.scheduler.explain();
    this.#vacant.update(join, clock.now());
    const unreached = this.#unreached(join);
    if (!this.#vacant.areWarned(unreached)) {
      // Cover the addresses of a long listing that wait for their first attempt, too.
      this.#vacant.markWarned(this.#vacant.overdue(join, clock.now()));
      const details = {
        join: this.#describe(join, unreached),
        advice: unreachedAdvice(unreached, join.discovery?.name),
      };
      logger.warn(details, "listed addresses have not joined this cluster");
    }
    if (this.#vacant.hasUnwarned) this.#listingTimer.ringBy(clock.now() + CHECK_MS);
  }

  #unreached(join: JoinExplanation): JoinExplanation["endpoints"] {
    if (this.#node.shell.core.self?.status !== "up") return [];
    return this.#vacant.overdue(join, this.#parts.clock.now()).filter(({ lastCode }) => lastCode !== undefined);
  }

  #describe(join: JoinExplanation, unreached: JoinExplanation["endpoints"]): string {
    const reason = unreached[0]?.lastReason?.replace(/\.$/, "");
    return `The last attempt to join ${nameSome(unreached)} has failed (${reason}), and no member has been there for a minute. ${this.#facts(join)}`;
  }

  #facts(join: JoinExplanation): string {
    return joinFacts(formatEndpoint(this.#node.self), this.#parts.discovery, join);
  }
}
