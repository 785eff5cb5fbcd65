import type { Clock, Random } from "@rollcall/core";
import type { OpenBus } from "../bus/bus.js";
import type { Subjects } from "../wire/messages.js";
import type { CheckedOptions } from "./options.js";

/** Shared by the sessions and announcements of one discovery. */
export interface Setup extends CheckedOptions {
  /** Name of the discovery. */
  readonly name: string;
  readonly subjects: Subjects;
  readonly clock: Clock;
  readonly random: Random;
  readonly open: OpenBus;
  /** The ids of the leases that this discovery announces. */
  readonly ownLeases: Set<string>;
}

/** Time for a function in the option `auth`, which may ask a service for a token. */
const AUTH_MS = 30_000;

/**
 * Time for connecting and a few round trips, in milliseconds. Each server has its own timeout, whose error names it. The
 * cluster can advertise more of them.
 */
export function allStepsMs({ auth, servers, timeoutMs }: CheckedOptions): number {
  const isCalled = Object.values(auth ?? {}).some((secret) => typeof secret === "function");
  return (isCalled ? AUTH_MS : 0) + timeoutMs * (servers.length + 5);
}

/** A random id of 16 letters and digits. */
export function token(random: Random): string {
  return Array.from({ length: 16 }, () => Math.floor(random() * 36).toString(36)).join("");
}
