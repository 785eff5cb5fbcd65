import type { ActorRuntimeContext } from "../definition/actor-runtime-context.js";
import type { StoreExplanation } from "../definition/actor-storage.js";
import { StoreAgreement, type StoreAgreementContext } from "../identity/store-agreement.js";
import type { StoreRequests } from "../requests/store-requests.js";
import { AbsentTenures } from "./absent-tenures.js";
import { OtherTenures } from "./other-tenures.js";
import type { Tenant } from "./slot-hold.js";
import { SlotHolds } from "./slot-holds.js";
import { RENEW_MS, Tenure } from "./tenure.js";
import { Records } from "./tenure-records.js";
import type { Term } from "./term.js";

/** A cluster that was seen in the store counts as running for this long, in milliseconds. */
export const RIVAL_MS = 600_000;
/** The least time between two warnings of another cluster, in milliseconds. */
const WARN_EVERY_MS = 60_000;
/** How long a node that leaves waits for the store to take its slots back, in milliseconds. */
const RETURN_MS = 1_000;
/** The time between two polls for alarms, in milliseconds. The first one is a little less than a type's own interval. */
const POLL_MS = { inUse: 4_900, idle: 3_600_000 };

/** The part of {@link Witnesses} that a tenancy uses. */
export interface TenancyWitnesses {
  promisedAt(nodeId: string, tenant: string): number;
  /** Must be called when a store has become unavailable. */
  begin(): void;
}

type TenancyPeers = Pick<StoreAgreementContext, "services" | "sightings">;

/** All that one node holds in one store: its tenure, and the slots of the types that use the store. */
export class Tenancy {
  readonly requests: StoreRequests;
  readonly tenure: Tenure;
  readonly holds: SlotHolds;
  readonly tenants = new Set<Tenant>();
  /** The tenants that this node has left to other hosts. */
  readonly aside = new Set<Tenant>();
  /** When a node of another cluster was last seen to use the store. */
  rivalAt = -Infinity;
  readonly #node: ActorRuntimeContext;
  readonly #others: OtherTenures;
  readonly #absent: AbsentTenures;
  readonly #agreements = new Map<Tenant, StoreAgreement>();
  readonly #peers: TenancyPeers;
  readonly #suffix: string;
  #warnedAt = -Infinity;
  #polledAt = -Infinity;
  /** When another cluster may last have stored an alarm. */
  #sharedAt = -Infinity;

  /** @param place 0 for the first store object of a node. Two of them may be the same database */
  constructor(peers: TenancyPeers, requests: StoreRequests, place: number, witnesses: TenancyWitnesses) {
    const { node } = peers.services;
    this.#peers = peers;
    requests.store.isAwaited = (id) => [...this.#agreements.values()].every((agreement) => agreement.awaits(id));
    const { logger, self } = node;
    const records = Records.tenures(requests, self.system);
    this.requests = requests;
    this.#node = node;
    this.#suffix = place === 0 ? "" : `/${place}`;
    this.#others = new OtherTenures({
      node,
      records,
      promisedAt: (nodeId, tenant) => witnesses.promisedAt(nodeId, tenant),
      onRival: (other) => this.#noteRival(other),
    });
    this.#absent = new AbsentTenures({ node, others: this.#others });
    this.tenure = new Tenure({
      node,
      records,
      key: self.id + this.#suffix,
      isNeeded: () =>
        this.holds.users > 0 || this.aside.size > 0 || (this.tenure.isUnavailable && this.tenants.size > 0),
      onEnd: (isLost) => {
        const why = "this node did not renew its tenure in time, so its stored actors restart. Look for a pause";
        if (isLost && this.holds.users > 0) logger.warn({ store: requests.name }, why);
        this.holds.ended();
      },
      onAsked: (slots) => {
        this.#noteRival(undefined);
        this.holds.vacate(slots);
      },
      onUnavailable: () => {
        this.#others.forget();
        witnesses.begin();
      },
    });
    const slots = Records.slots(requests, self.system);
    this.holds = new SlotHolds({ node, records: slots, tenure: this.tenure, others: this.#others });
    node.guard?.().onChange(() => this.#watchAbsent());
  }

  /** The tenure of a member can then expire before its slots are needed, such as while the cluster downs it. */
  watch(nodeId: string, atMostEveryMs = 0): void {
    // The requests have logged and counted the error.
    if (this.tenants.size > 0) this.#others.watch([nodeId + this.#suffix], atMostEveryMs).catch(() => {});
  }

  /** For a node that is absent, or down without having left. */
  follow(nodeId: string): void {
    if (this.tenants.size > 0) this.#absent.follow(nodeId + this.#suffix);
  }

  /** An absent node can go down without ever being unreachable. */
  #watchAbsent(): void {
    for (const nodeId of this.#node.guard?.().absent?.() ?? []) this.follow(nodeId);
  }

  /**
   * Whether a type should look for alarms that another cluster or a person has stored. The types take turns, and a node
   * without stored actors hardly looks at all, so that a database can fall asleep.
   */
  isPollDue(askedAt: number): boolean {
    const { clock, guard } = this.#node;
    const now = clock.now();
    if (guard?.().mayHaveRival === true || now < this.rivalAt + RIVAL_MS) this.#sharedAt = now;
    // Each type looks once more after the other cluster has ended.
    const isInUse = this.holds.users > 0 || askedAt < this.#sharedAt + POLL_MS.inUse;
    const everyMs = isInUse ? POLL_MS.inUse * this.tenants.size : POLL_MS.idle;
    if (now < askedAt + everyMs || now < this.#polledAt + POLL_MS.inUse) return false;
    this.#polledAt = now;
    return true;
  }

  /** After a request has failed. The node may have no tenure, whose renewals would show whether it has lost the store. */
  suspect(): void {
    this.tenure.probe(RENEW_MS);
  }

  add(tenant: Tenant): void {
    const onAside = () => tenant.standAside(agreement.isAside || this.aside.has(tenant));
    const agreement = new StoreAgreement({ ...this.#peers, requests: this.requests, tenant: tenant.name, onAside });
    this.tenants.add(tenant);
    this.#agreements.set(tenant, agreement);
    this.#watchAbsent();
  }

  /** Like {@link SlotHolds.enter}, once the store is known to be that of the other hosts. */
  async enter(tenant: Tenant, slot: number): Promise<Term> {
    const agreement = this.#agreements.get(tenant);
    if (agreement?.isAgreed === false) await agreement.agree();
    return await this.holds.enter(tenant, slot);
  }

  /** Why the store is not that of the other hosts of a tenant. */
  mismatchOf(tenant: Tenant): string | undefined {
    return this.#agreements.get(tenant)?.problem;
  }

  isRefused(tenant: Tenant): boolean {
    return this.mismatchOf(tenant) !== undefined;
  }

  remove(tenant: Tenant): void {
    this.#agreements.get(tenant)?.stop();
    this.#agreements.delete(tenant);
    this.tenants.delete(tenant);
    this.aside.delete(tenant);
  }

  /** Resolves when the slots that were released are free for their next owners, or after a time. */
  returned(): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#node.clock.schedule(RETURN_MS, resolve);
      const end = () => resolve(timer.cancel());
      if (this.tenure.term === undefined || this.tenure.isUnavailable) end();
      else void this.holds.settled().then(() => this.tenure.endIfUnused().then(end));
    });
  }

  explain(): Pick<StoreExplanation, "hasOtherCluster" | "leftToOthers" | "mismatch" | "tenure"> {
    const { isUnavailable, term } = this.tenure;
    const trusted = isUnavailable ? "vouched" : "held";
    const mismatches = Array.from(this.#agreements.values(), ({ problem }) => problem);
    return {
      mismatch: this.requests.store.refusal?.message ?? mismatches.find((problem) => problem !== undefined),
      tenure: term === undefined ? "none" : term.isTrusted() ? trusted : "late",
      hasOtherCluster: this.#node.clock.now() < this.rivalAt + WARN_EVERY_MS,
      leftToOthers: Array.from(this.aside, ({ name }) => name),
    };
  }

  stop(): void {
    for (const agreement of this.#agreements.values()) agreement.stop();
    this.#absent.stop();
    this.holds.stop();
    this.tenure.stop();
  }

  #noteRival(other: string | undefined): void {
    const { clock, logger } = this.#node;
    this.rivalAt = clock.now();
    if (this.rivalAt < this.#warnedAt + WARN_EVERY_MS) return;
    this.#warnedAt = this.rivalAt;
    const advice = "Expect this in a partition; otherwise, look for a second cluster of the same name";
    const details = { store: this.requests.name, ...(other !== undefined && { other }) };
    logger.warn(details, `a node that is no member uses the same keys, and only one side can have each. ${advice}`);
  }
}
