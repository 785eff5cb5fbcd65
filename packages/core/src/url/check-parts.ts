import { emitWarning } from "../runtime/stderr.js";
import type { UnusedPart, UrlTopic } from "./unused-parts.js";
import { invalidUrl } from "./url-text.js";

/** What an adapter does in a matter that an unused part was meant to choose. */
export interface Instead {
  /** Completes "this node …", such as `uses the database 0`. */
  readonly does: string;
  /** How to get what the part meant. For a place, first how to keep the present data. Without a final period. */
  readonly advice: string;
  /**
   * Whether the part causes only a warning: the node is as safe without it, or the program has chosen otherwise. A URL takes
   * precedence over a variable, which may be meant for another tool.
   */
  readonly isSafe?: boolean;
}

/** The parts of a backend read the same URL. The messages come from the configuration, so there are only a few. */
const warned = new Set<string>();

/**
 * Refuses a part that was meant to choose the place of the data or TLS. For each other part, it emits a process warning,
 * once in a process. Call it when the adapter has checked its options.
 *
 * @param adapter such as `postgres`
 * @param instead what the adapter really does. It must contain no value of an unused part, and no secret
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function checkUnusedParts(
  adapter: string,
  parts: readonly UnusedPart[],
  instead: Readonly<Partial<Record<UrlTopic, Instead>>> = {},
): void {
  for (const { part, topic, ...own } of parts) {
    const { does, advice = "Remove it, or set the adapter's option for that", isSafe } = instead[topic] ?? {};
    // A corrected place leads to other data, so the advice on keeping the present data always stays.
    const steps = own.advice === undefined ? [advice] : topic === "place" && does ? [advice, own.advice] : [own.advice];
    const isWarning = isSafe || topic === "other";
    const result = does ? `${isWarning ? ", so" : ". Without it,"} this node ${does}` : "";
    const message = `${adapter}: ${part} is not used${result}. ${steps.join(". ")}.`;
    if (!isWarning) throw invalidUrl(message);
    warnOfUrl(message);
  }
}

/** Emits a process warning about a connection string that is safe to use, once in a process. */
export function warnOfUrl(message: string): void {
  if (warned.has(message)) return;
  warned.add(message);
  emitWarning(message, { code: "ROLLCALL_URL_UNUSED_PART" });
}

/** Lets a test see a warning again. */
export function forgetUrlWarnings(): void {
  warned.clear();
}
