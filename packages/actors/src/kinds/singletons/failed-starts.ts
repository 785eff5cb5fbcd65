import { backoffMs } from "@rollcall/core/internal";
import type { ActorServices } from "../../kernel/index.js";
import { failedKey } from "./singleton-message.js";

/** The backoff between the times that one host passes a singleton on, in milliseconds. */
const FIRST_BACKOFF_MS = 2_000;
const MAX_BACKOFF_MS = 30_000;
/** An advertised string has up to 256 characters, and the error is in base64. */
const ERROR_BYTES = 180;

interface FailedStart {
  /** The host's position in the queue, from 1. */
  readonly position: number;
  readonly error: string;
}

/**
 * Orders the hosts of a singleton in a queue. Hosts without a failed start come first, and a host that fails goes to the
 * end. So a healthy instance never stops for a host that has failed, and each host is tried if all of them fail.
 *
 * The current host tries again after each `restartDelayMs`, and keeps doing so if the allocation accepts no other host.
 * A start also fails if it takes longer than `hookTimeoutMs`, stops the actor, or cannot decode the state. A start that
 * fails because the store is unavailable does not count.
 */
export class FailedStarts {
  readonly #runtime: ActorServices;
  readonly #name: string;
  #withdraw: (() => void) | undefined;
  #rounds = 0;
  #nextRoundAt = -Infinity;

  constructor(runtime: ActorServices, name: string) {
    this.#runtime = runtime;
    this.#name = name;
  }

  /** A start has failed on this node. */
  failed(error: string): void {
    const now = this.#runtime.node.clock.now();
    if (now < this.#nextRoundAt) return;
    this.#nextRoundAt = now + backoffMs(this.#rounds++, FIRST_BACKOFF_MS, MAX_BACKOFF_MS);
    const positions = Array.from(failedStartsOf(this.#runtime, this.#name).values(), ({ position }) => position);
    const text = `${Math.max(0, ...positions) + 1}:${Buffer.from(error).toString("base64url", 0, ERROR_BYTES)}`;
    const withdraw = this.#withdraw;
    this.#withdraw = this.#runtime.advertise(failedKey(this.#name), text);
    withdraw?.();
  }

  /** Forgets the failures of this node. */
  clear(): void {
    const withdraw = this.#withdraw;
    this.#withdraw = undefined;
    this.#rounds = 0;
    this.#nextRoundAt = -Infinity;
    withdraw?.();
  }
}

/** By the id of each host whose last start has failed. */
export function failedStartsOf(runtime: ActorServices, name: string): ReadonlyMap<string, FailedStart> {
  const starts = new Map<string, FailedStart>();
  for (const [nodeId, text] of runtime.advertised(failedKey(name))) {
    const [position, error = ""] = text.split(":");
    starts.set(nodeId, { position: Number(position) || 0, error: Buffer.from(error, "base64url").toString() });
  }
  return starts;
}

/** Names the host that has failed last, and its error. Undefined if no host has failed. */
export function describeFailedStart(runtime: ActorServices, name: string): string | undefined {
  const [last] = [...failedStartsOf(runtime, name)].sort(([, one], [, other]) => other.position - one.position);
  if (last === undefined) return undefined;
  const [nodeId, { error }] = last;
  return `it could not start on ${runtime.node.member(nodeId)?.node.address ?? nodeId}: ${error.replace(/\.$/, "")}`;
}
