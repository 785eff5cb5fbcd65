import { type DiscoveryError, type ServiceDiscovery, supervise } from "@rollcall/core";
import { exponentialBackoff } from "@rollcall/core/adapter";
import { BUSY_MACHINE_MS } from "../timeouts.ts";
import { until } from "../until.ts";
import type { Numbers } from "./numbers.ts";
import { idOf } from "./numbers.ts";
import type { Registry } from "./registry.ts";

/** The longest interval before a lost session is opened again, including jitter, in milliseconds. */
const LONGEST_RETRY_MS = 1_200;

/** The limits on an idle machine, in milliseconds; see {@link Registry}. */
type Promised = Pick<Registry, "noticeMs" | "recoveryMs">;

/** A supervised subscription that records every listing. */
export class RecordingSubscriber implements AsyncDisposable {
  /** Sorted ids. */
  readonly listings: (readonly string[])[] = [];
  /** The errors that ended sessions. */
  readonly problems: DiscoveryError[] = [];
  readonly #registry: Promised;
  readonly #supervised: ReturnType<typeof supervise>;

  constructor(discovery: ServiceDiscovery, registry: Promised) {
    this.#registry = registry;
    this.#supervised = supervise(discovery, {
      backoff: exponentialBackoff({ initialMs: 100, factor: 2, maxMs: LONGEST_RETRY_MS / 1.2 }),
      onChange: ({ state, lastError }) => {
        if (state === "retrying" && lastError) this.problems.push(lastError);
      },
    });
    void this.#follow();
  }

  get ids(): readonly string[] {
    return this.listings.at(-1) ?? [];
  }

  get isLive(): boolean {
    return this.#supervised.status.state === "live";
  }

  /** Resolves when exactly these are listed. @param withinMs default: the registry's limit after a fault */
  async lists(
    numbers: Numbers,
    withinMs = this.#registry.recoveryMs + LONGEST_RETRY_MS + BUSY_MACHINE_MS,
  ): Promise<void> {
    const wanted = numbers.map(idOf).sort().join();
    await until(
      () => this.ids.join() === wanted,
      () => `${numbers.length} instances are listed: ${numbers.length > 9 ? "…" : wanted}. ${this}`,
      withinMs,
    );
  }

  /** Resolves with the error that ended the session. */
  async noticesTrouble(withinMs = this.#registry.noticeMs + BUSY_MACHINE_MS): Promise<DiscoveryError> {
    const before = this.problems.length;
    if (before > 0 && !this.isLive) return this.problems[before - 1] as DiscoveryError;
    await until(
      () => this.problems.length > before,
      () => `the session ends with an error. ${this}`,
      withinMs,
    );
    return this.problems[before] as DiscoveryError;
  }

  /** The instances that were missing in a listing after the first complete one. */
  dropped(numbers: Numbers): string[] {
    const wanted = numbers.map(idOf);
    const whole = this.listings.findIndex((ids) => wanted.every((id) => ids.includes(id)));
    return wanted.filter((id) => this.listings.slice(whole).some((ids) => !ids.includes(id)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#supervised[Symbol.asyncDispose]?.();
  }

  toString(): string {
    const shown = (ids: readonly string[]) => (ids.length > 9 ? `${ids.length} ids` : ids.join());
    const problems = this.problems.slice(-3).map(({ code, message }) => `${code} ${message}`);
    return `Listed: [${this.listings.slice(-5).map(shown).join("] [")}]; errors: ${problems.join(" | ") || "none"}`;
  }

  async #follow(): Promise<void> {
    for await (const listing of this.#supervised.subscribe()) {
      this.listings.push(listing.map(({ id, host }) => id ?? host).sort());
    }
  }
}
