import type { Clock } from "@rollcall/core";
import type { Logger, Reminders } from "../logging/logger.js";
import { addressIn } from "./connection-limiter.js";
import type { Accuser, Reject, RejectionCode } from "./handshake/handshake-message.js";

/** A handshake that one side refused. */
export interface Refusal {
  readonly rejection: Reject;
  /** `system@host:port#id`, if the peer had identified itself. */
  readonly peer: string | undefined;
  /** The remote end of the connection. */
  readonly remote: string;
  readonly dialledBy: "us" | "them";
  readonly refusedBy: "us" | "them";
}

/** The latest refusal with one code, for `explain()`. */
export interface RefusalExplanation extends Omit<Refusal, "rejection"> {
  readonly code: RejectionCode;
  readonly reason: string;
  /** The age of the refusal, in milliseconds. */
  readonly agoMs: number;
}

/** Refusals that last until settings or versions are changed. */
const PERSISTENT: ReadonlySet<RejectionCode> = new Set([
  "CERTIFICATE_REFUSED",
  "INCOMPATIBLE_PROTOCOL",
  "NOT_UNDERSTOOD",
  "UNAUTHENTICATED",
  "WRONG_CLUSTER",
]);

const DENIALS: readonly RejectionCode[] = ["CERTIFICATE_REFUSED", "NOT_ADMITTED", "UNAUTHENTICATED"];

export interface RefusalsContext {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly reminders: Reminders;
  /** Called when a peer says that it has removed this node. */
  readonly onAccused: (by: Accuser, reason: string) => void;
}

/** Logs refused handshakes, and counts them by code. */
export class Refusals {
  readonly #context: RefusalsContext;
  /** The latest of each code, so the size is limited. */
  readonly #latest = new Map<RejectionCode, { count: number; refusal: Refusal; at: number }>();

  constructor(context: RefusalsContext) {
    this.#context = context;
  }

  note(refusal: Refusal): void {
    const { clock, logger, onAccused, reminders } = this.#context;
    const { rejection, ...circumstances } = refusal;
    const { by, code, reason } = rejection;
    if (code === "SELF") return;
    const count = (this.#latest.get(code)?.count ?? 0) + 1;
    this.#latest.set(code, { count, refusal, at: clock.now() });
    // The join scheduler reports refusals of connections that this node dialled.
    const needsWarning = refusal.dialledBy === "them" && PERSISTENT.has(code);
    const isDue = needsWarning && reminders.isDue(`${code} ${addressIn(refusal.remote)}`);
    logger[isDue ? "warn" : "debug"]({ code, reason, ...circumstances }, "handshake refused");
    if (code === "TOMBSTONED" && by !== undefined && refusal.refusedBy === "them") onAccused(by, reason);
  }

  /** Whether a handshake has failed for a secret, a certificate or an admission hook. */
  get hasDenial(): boolean {
    return DENIALS.some((code) => this.#latest.has(code));
  }

  /** The number of refusals by code, of both sides. */
  get counts(): Record<string, number> {
    return Object.fromEntries([...this.#latest].map(([code, { count }]) => [code, count]));
  }

  explain(): RefusalExplanation[] {
    const now = this.#context.clock.now();
    return [...this.#latest.values()].map(({ refusal: { rejection, ...rest }, at }) => {
      const { code, reason } = rejection;
      return { code, reason, ...rest, agoMs: now - at };
    });
  }
}
