import type { Clock, Random } from "@rollcall/core";
import { exponentialBackoff } from "@rollcall/core/internal";
import type { HeldLease, Lease } from "@rollcall/core/lease";
import type { LeaseState, Logger, UniqueNode } from "@rollcall/membership/internal";
import { KeptLease } from "@rollcall/membership/internal";
import type { ClusterSettings } from "../settings.js";
import { Fences } from "./fences.js";
import { noLease } from "./lease.js";
import { LeaseCheck, type LeaseCheckState } from "./lease-check.js";
import { type ProgramLeases, UserLeases } from "./user-leases.js";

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
  /** Why requests for a lease of the program, a fence or the cluster record fail at present. */
  readonly requestProblem?: string;
  /** Absent until the program calls `lease()`. */
  readonly program?: ProgramLeases;
}

export interface NodeLeasesContext {
  readonly self: UniqueNode;
  readonly settings: Pick<ClusterSettings, "downing" | "formation" | "lease" | "leave">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Creates, stops and explains the holders of leases on one node. Each holder calls the registry itself. */
export class NodeLeases {
  /** For the downing strategy, and for the first members. */
  readonly downing: KeptLease | undefined;
  readonly formation: KeptLease | undefined;
  /** Tells the first members whether the key of `downing` is free. */
  readonly survivors: KeptLease | undefined;
  /** For singletons and entities. */
  readonly fences: Fences | undefined;
  readonly #context: NodeLeasesContext;
  readonly #checks: readonly LeaseCheck[];
  readonly #user: UserLeases | undefined;
  readonly #stopping = new AbortController();

  constructor(context: NodeLeasesContext) {
    const { logger, self, settings } = context;
    const { downing, formation, lease, leave } = settings;
    const owner = String(self);
    const keyOf = (name: string) => `${self.system}/${name}`;
    const keep = (setting: Lease | true | undefined, name: string, releasesAtOnce = false) => {
      const registry = setting === true ? lease : setting;
      if (registry === undefined) return undefined;
      const retry = exponentialBackoff({ initialMs: 200, maxMs: registry.ttlMs / 10 });
      return new KeptLease({ ...context, lease: registry, key: keyOf(name), owner, retry, releasesAtOnce });
    };
    const deciding = downing.keepsOneSide ? downing.lease : undefined;
    this.#context = context;
    this.downing = keep(downing.lease, "$majority");
    this.formation = keep(formation.lease ?? deciding, "$first");
    // Keeping the key of the downing strategy would make a side go down.
    this.survivors = keep(deciding, "$majority", true);
    this.fences = lease && new Fences({ ...context, lease, key: keyOf("$fence") });
    this.#user = lease && new UserLeases({ ...context, lease, keyOf, owner, stepTimeoutMs: leave.stepTimeoutMs });
    // One check for each registry, even if several settings name it.
    const all = new Set([lease, this.downing?.lease, this.formation?.lease].filter((each) => each !== undefined));
    this.#checks = [...all].map((each) => new LeaseCheck(each, logger));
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

  /** @param recordProblem why the cluster record cannot be used, which lies beside the leases */
  explain(recordProblem?: string): LeaseExplanation[] {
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
      const program = user?.explain();
      const requestProblem = user && (user.problem ?? this.fences?.problem ?? recordProblem);
      const optional = { ...(requestProblem && { requestProblem }), ...(program && { program }) };
      return { name: checked.name, check: state, problem, keys, ...optional };
    });
  }
}
