import { detached } from "@rollcall/core";
import { queueMicrotask } from "@rollcall/core/internal";
import type { ActorServices } from "../../kernel/index.js";
import { DRAINING_KEY, restingKey, UNPROVEN_KEY } from "./host-tags.js";

/** The handle through which one set of the program's readiness checks reports each result to the `ReadinessGate`. */
export interface ReadinessChecks {
  failed(names: readonly string[]): void;
  passed(): void;
}

/** @internal */
declare module "../../kernel/index.js" {
  interface SharedServices {
    readonly readinessGate: ReadinessGate;
  }
}

/**
 * Tells the hosted types of a node whether the readiness checks of the program have passed once. Until then the node is
 * *unproven*, and gets keys only if no better host exists.
 */
export class ReadinessGate {
  /** Whether this node has caught up with the tags of the members, and so can tell which other hosts exist. */
  knowsHosts = false;
  readonly #services: ActorServices;
  /** The sets of readiness checks that have never passed, each with the names of its checks that failed last. */
  readonly #open = new Map<ReadinessChecks, readonly string[]>();
  /**
   * The sets of readiness checks that have passed once and fail now, each with the names of its failed checks.
   * `explain()` reports them, but they do not make the node unproven again.
   */
  readonly #relapsed = new Map<ReadinessChecks, readonly string[]>();
  readonly #listeners = new Set<() => void>();
  #endings: readonly (() => void)[] = [];
  #isReviewDue = false;

  /** Returns the readiness gate of a node. For other packages, which do not see `services.shared`. */
  static of(services: ActorServices): ReadinessGate {
    return services.shared.readinessGate;
  }

  constructor(services: ActorServices) {
    this.#services = services;
  }

  get isUnproven(): boolean {
    return this.#open.size > 0;
  }

  get result(): "pending" | "failed" | "passed" {
    if (!this.isUnproven) return "passed";
    return this.failedChecks.length > 0 ? "failed" : "pending";
  }

  /** The names of the failed readiness checks that keep this node unproven. Empty until the checks have a result. */
  get failedChecks(): readonly string[] {
    return [...new Set([...this.#open.values()].flat())];
  }

  /**
   * Registers a set of readiness checks, and returns the handle for their results. The node is unproven until they
   * pass.
   */
  begin(): ReadinessChecks {
    const checks: ReadinessChecks = {
      failed: (names) => {
        (this.#open.has(checks) ? this.#open : this.#relapsed).set(checks, names);
        this.#review();
      },
      passed: () => {
        this.#relapsed.delete(checks);
        if (!this.#open.delete(checks) || this.isUnproven) return;
        for (const end of this.#endings) end();
        this.#review();
      },
    };
    if (!this.isUnproven) detached(() => this.#announce());
    this.#open.set(checks, []);
    this.#review();
    return checks;
  }

  /**
   * Calls `listener` when this node has a new result of its checks. While the node is unproven, also calls it when
   * the hosts of the type may have changed.
   *
   * @returns a function that removes the listener
   */
  onChange(hostsKey: string, listener: () => void): () => void {
    const keys = [UNPROVEN_KEY, hostsKey, restingKey(hostsKey)];
    const endings = keys.map((key) => this.#services.onAdvertised(key, this.#reviewSoon));
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      for (const end of endings) end();
    };
  }

  #announce(): void {
    const services = this.#services;
    this.#endings = [
      services.advertise(UNPROVEN_KEY, "yes"),
      // Also advertise the key that the pools of older releases know.
      services.advertise(DRAINING_KEY, "yes"),
      services.onChange(this.#reviewSoon),
    ];
    services.explainWith("probation", () => (this.isUnproven ? { failedChecks: this.failedChecks } : undefined));
    services.explainWith("unready", () =>
      this.#relapsed.size > 0 ? { failedChecks: [...this.#relapsed.values()].flat() } : undefined,
    );
    void services.caughtUp().then(() => {
      this.knowsHosts = true;
      this.#review();
    });
  }

  /** Calls the listeners in a microtask. They change gossiped tags, which is not allowed while a change is reported. */
  readonly #reviewSoon = (): void => {
    if (!this.isUnproven || this.#isReviewDue) return;
    this.#isReviewDue = true;
    queueMicrotask(() => this.#review());
  };

  #review(): void {
    this.#isReviewDue = false;
    for (const listener of this.#listeners) detached(listener);
  }
}
