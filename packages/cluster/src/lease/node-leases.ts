import { type Clock, exponentialBackoff, type Random } from "@rollcall/core";
import type { HeldLease, Lease } from "@rollcall/core/lease";
import { type DecidingLease, type LeaseState, type Logger, loadKeptLease, type UniqueNode } from "@rollcall/membership";
import type { ClusterSettings } from "../settings.js";
import { Fences } from "./fences.js";
import { guardedLease } from "./guarded-lease.js";
import { noLease } from "./lease.js";
import { LeaseCheck, type LeaseCheckState } from "./lease-check.js";
import { UserLeases } from "./user-leases.js";

/** A registry that gives leases, for `explain()`. */
export interface LeaseExplanation {
  /** Mechanism and place, such as `etcd(orders)`. */
  readonly name: string;
  /** The result of the last check: at the start, and every minute. */
  readonly check: LeaseCheckState;
  /** Why it failed. */
  readonly problem: string | undefined;
  /** The keys that this node holds or asks for. */
  readonly keys: readonly { readonly key: string; readonly state: LeaseState }[];
}

export interface NodeLeasesContext {
  readonly self: UniqueNode;
  readonly settings: Pick<ClusterSettings, "downing" | "formation" | "lease" | "leave">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

type Kept = DecidingLease & { readonly stop: () => Promise<void> };

/** The leases of one node: those of the program, and those that the decisions about the cluster depend on. */
export class NodeLeases {
  /** For the downing strategy, and for the first members. */
  readonly downing: Kept | undefined;
  readonly formation: Kept | undefined;
  /** Tells the first members whether the key of `downing` is free. */
  readonly survivors: Kept | undefined;
  /** For singletons and entities. */
  readonly fences: Fences | undefined;
  readonly #context: NodeLeasesContext;
  readonly #checks: readonly LeaseCheck[];
  readonly #user: UserLeases | undefined;
  readonly #stopping = new AbortController();

  static async create(context: NodeLeasesContext): Promise<NodeLeases> {
    const { KeptLease } = await loadKeptLease();
    const { clock, logger, self, settings } = context;
    // One guard for each registry, even if several settings name it.
    const guards = new Map<Lease, Lease>();
    const guard = (lease: Lease | undefined) => {
      if (lease !== undefined && !guards.has(lease)) guards.set(lease, guardedLease(lease, clock, logger));
      return lease && guards.get(lease);
    };
    const keep = (place: Lease | true | undefined, key: string, use = (lease: Lease) => lease): Kept | undefined => {
      const guarded = guard(place === true ? settings.lease : place);
      if (guarded === undefined) return undefined;
      const lease = use(guarded);
      const retry = exponentialBackoff({ initialMs: 200, maxMs: lease.ttlMs / 10 });
      return new KeptLease({ ...context, lease, key: `${self.system}/${key}`, owner: String(self), retry });
    };
    const deciding = settings.downing.keepsOneSide ? settings.downing.lease : undefined;
    return new NodeLeases(
      { ...context, settings: { ...settings, lease: guard(settings.lease) } },
      keep(settings.downing.lease, "$majority"),
      keep(settings.formation.lease ?? deciding, "$first"),
      keep(deciding, "$majority", releasingAtOnce),
    );
  }

  private constructor(
    context: NodeLeasesContext,
    downing: Kept | undefined,
    formation: Kept | undefined,
    survivors: Kept | undefined,
  ) {
    const { logger, self } = context;
    const { lease } = context.settings;
    this.#context = context;
    this.downing = downing;
    this.formation = formation;
    this.survivors = survivors;
    const all = new Set([lease, downing?.lease, formation?.lease].filter((each) => each !== undefined));
    this.#checks = [...all].map((each) => new LeaseCheck(each, logger));
    const keyOf = (name: string) => `${self.system}/${name}`;
    this.fences = lease && new Fences({ ...context, lease, key: keyOf("$fence") });
    const { stepTimeoutMs } = context.settings.leave;
    this.#user = lease && new UserLeases({ ...context, lease, keyOf, owner: String(self), stepTimeoutMs });
  }

  start(): void {
    const { clock, random } = this.#context;
    for (const check of this.#checks) void check.start(clock, random, this.#stopping.signal);
  }

  /** @throws ClusterError `NO_LEASE`, `INVALID_SETTING` or `SHUT_DOWN`, or the reason of the signal */
  async hold(name: string, signal: AbortSignal | undefined): Promise<HeldLease> {
    if (this.#user === undefined) throw noLease();
    return await this.#user.hold(name, signal);
  }

  /** The node begins to leave: the program has to end what it does under a lease. */
  leave(): void {
    this.#stopping.abort();
    this.#user?.leave();
  }

  /** After {@link leave}: resolves when the program has released its leases, or its time for that is up. */
  async workEnded(): Promise<void> {
    await this.#user?.workEnded();
  }

  /** Releases everything. */
  async stop(): Promise<void> {
    this.leave();
    this.fences?.stop();
    await Promise.all([this.#user?.releaseAll(), this.downing?.stop(), this.formation?.stop(), this.survivors?.stop()]);
  }

  explain(): LeaseExplanation[] {
    const { lease } = this.#context.settings;
    return this.#checks.map(({ lease: checked, problem, state }) => {
      const decisions = [this.downing, this.formation].flatMap((kept) => {
        return kept?.lease === checked && kept.standing.state !== "unused" ? [kept] : [];
      });
      const user = checked === lease ? this.#user : undefined;
      const keys = [
        ...decisions.map(({ key, standing }) => ({ key, state: standing.state })),
        ...(user?.held ?? []).map((key) => ({ key, state: "held" as const })),
        ...(user?.waiting ?? []).map((key) => ({ key, state: "asking" as const })),
      ];
      return { name: checked.name, check: state, problem, keys };
    });
  }
}

/** Only finds out whether a key is free. Keeping the key of the downing strategy would make a side go down. */
function releasingAtOnce(lease: Lease): Lease {
  const acquire: Lease["acquire"] = async (key, request) => {
    const held = await lease.acquire(key, request);
    await held?.release();
    return held;
  };
  return { ...lease, acquire };
}
