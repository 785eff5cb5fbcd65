import type { ClusterSystem } from "@rollcall/cluster";
import type { CallId } from "./tally.ts";

/** The invariants of entities. Those of planned moves only hold in scenarios without faults. */
export const RULES = Object.freeze({
  oneInstance: "there is one instance of a key among members",
  keepsState: "in planned moves, an entity receives the state that was handed over",
  noRepeats: "in planned moves, an entity gives no number twice",
  keepsOrder: "calls of one caller to one key keep their order",
  noFailure: "in planned moves, no call to an entity fails",
  ends: "every call to an entity ends",
  ownResult: "a call to an entity ends with its own result",
  once: "a call to an entity is handled once, and never after a refusal",
  owned: "each key has an owner where nodes agree",
});

export type Rule = (typeof RULES)[keyof typeof RULES];

export interface KeyHistoryContext {
  readonly key: string;
  readonly isRunning: (system: ClusterSystem) => boolean;
  readonly isPlanned: boolean;
  readonly onViolation: (rule: Rule, message: string) => void;
}

/** What happened to the entity of one key, on all nodes. */
export class KeyHistory {
  readonly #context: KeyHistoryContext;
  readonly #hosts = new Set<ClusterSystem>();
  /** The last call that was handled, by caller. */
  readonly #latest = new Map<string, number>();
  #highest = 0;
  #handedOver: { readonly count: number; readonly by: ClusterSystem } | undefined;

  constructor(context: KeyHistoryContext) {
    this.#context = context;
  }

  created(system: ClusterSystem): void {
    const { isRunning, key, onViolation } = this.#context;
    for (const other of this.#hosts) {
      if (other !== system && (!isRunning(other) || !isMember(system, other) || !isMember(other, system))) continue;
      const nodes = `${system.cluster.self} and ${other.cluster.self}`;
      onViolation(RULES.oneInstance, `${nodes} see each other as members, and both have an instance of ${key}`);
    }
    this.#hosts.add(system);
  }

  activated(system: ClusterSystem, count: number | undefined): void {
    const { isPlanned, key, onViolation } = this.#context;
    const before = this.#handedOver;
    if (!isPlanned || count === before?.count) return;
    const left = before === undefined ? "no instance left a state" : `${before.by.cluster.self} left ${before.count}`;
    onViolation(RULES.keepsState, `${key} on ${system.cluster.self} received ${count ?? "nothing"}, but ${left}`);
  }

  passivated(system: ClusterSystem, count: number): void {
    this.#handedOver = { count, by: system };
  }

  stopped(system: ClusterSystem): void {
    this.#hosts.delete(system);
  }

  handled(system: ClusterSystem, { call, caller }: CallId, count: number): void {
    const { isPlanned, key, onViolation } = this.#context;
    const where = `${key} on ${system.cluster.self}`;
    if (isPlanned && count <= this.#highest) {
      onViolation(RULES.noRepeats, `${where} returned ${count} after ${this.#highest}`);
    }
    this.#highest = Math.max(this.#highest, count);
    const latest = this.#latest.get(caller) ?? 0;
    this.#latest.set(caller, call);
    if (isPlanned && latest > call) {
      onViolation(RULES.keepsOrder, `${where} handled call ${call} of ${caller} after its call ${latest}`);
    }
  }
}

/** Whether a node sees another one as a member that is not down. */
function isMember(system: ClusterSystem, other: ClusterSystem): boolean {
  const status = system.cluster.membership.get(other.cluster.self.id)?.status;
  return status !== undefined && status !== "down";
}
