import type { Clock } from "@rollcall/core";
import { describeThrown } from "@rollcall/core/internal";
import {
  ActorError,
  badInput,
  fromStored,
  isActorError,
  Refusal,
  type Stored,
  titleOf,
  toStored,
  type WireContext,
} from "../../kernel/index.js";

/**
 * The settings and services that the lists, the sends and the receipts of idempotency keys of all actors of one type
 * use.
 */
export interface SharedRules {
  readonly clock: Clock;
  readonly wire: WireContext;
  readonly maxDepth: number;
  readonly maxBytes: number;
  newId(): string;
  /** Creates the `TOO_LARGE` error for an actor that exceeds a limit, and counts the refusal in the metrics. */
  tooLarge(actor: string, message: string): Refusal;
}

export interface Sized {
  readonly stored: Stored;
  readonly json: string;
  readonly bytes: number;
}

export function sized(stored: Stored): Sized {
  const json = JSON.stringify(stored);
  return { stored, json, bytes: Buffer.byteLength(json) + 1 };
}

/**
 * Converts a list entry, a result or the arguments of a send to the stored form, and checks the size.
 *
 * @param what names the value in an error message, such as `the result of pay`
 * @throws ActorError `NOT_SENDABLE` or `TOO_LARGE`
 */
export function encode(rules: SharedRules, actor: string, what: string, value: unknown): Sized {
  let encoded: Sized;
  try {
    encoded = sized(toStored(rules.wire, value, rules.maxDepth, rules.maxBytes));
  } catch (cause) {
    if (isActorError(cause) && cause.code === "TOO_LARGE")
      throw badInput(
        rules.tooLarge(actor, `cannot store ${what} within maxStorageBytes. ${cause.message.slice(0, -1)}`),
      );
    throw new Refusal("NOT_SENDABLE", `${titleOf(actor)} cannot store ${what}: ${describeThrown(cause)}.`, {
      actor,
      cause,
    });
  }
  if (encoded.bytes <= rules.maxBytes) return encoded;
  const why = `that takes ${encoded.bytes} bytes, and maxStorageBytes allows ${rules.maxBytes}`;
  throw badInput(rules.tooLarge(actor, `cannot store ${what}: ${why}`));
}

/** Converts a stored value back to what the program gave to `encode`. @throws ActorError `UNDECODABLE` */
export function decode({ wire }: SharedRules, actor: string, what: string, stored: Stored): unknown {
  try {
    return fromStored(wire, stored);
  } catch (cause) {
    throw new ActorError("UNDECODABLE", `${titleOf(actor)} cannot read ${what}: ${describeThrown(cause)}.`, {
      actor,
      cause,
    });
  }
}
