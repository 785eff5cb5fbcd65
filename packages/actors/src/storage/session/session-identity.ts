import type { ActorServices } from "../../kernel/index.js";
import type { StoreQueue } from "../io/store-queue.js";
import type { IdentityProbes } from "./identity/identity-probes.js";
import { StoreAgreement } from "./identity/store-agreement.js";
import { StoreProofs } from "./identity/store-proofs.js";
import type { Tenant } from "./shard-lock.js";
import type { Tenure } from "./tenure.js";
import { warmUpOf } from "./warm-up.js";

interface IdentityContext {
  readonly services: ActorServices;
  readonly probes: IdentityProbes;
  readonly requests: StoreQueue;
  readonly tenure: Tenure;
  /**
   * Whether the store is the database of the node's backend. A record in that database (the access record) has admitted
   * the node to the cluster, so the node knows that it has the right address.
   */
  readonly hasAccessRecord: boolean;
}

/** Makes sure, for each type that uses a store, that this node has the same database as the type's other hosts. */
export class SessionIdentity {
  readonly #context: IdentityContext;
  readonly #agreements = new Map<Tenant, StoreAgreement>();
  readonly #proofs: StoreProofs;
  readonly #warmUp: ReturnType<typeof warmUpOf>;

  constructor(context: IdentityContext) {
    const { probes, requests, services, tenure } = context;
    this.#context = context;
    this.#proofs = new StoreProofs(services.node.self.id, requests, probes);
    this.#warmUp = warmUpOf(requests, tenure);
  }

  /** Why this node's store is not the database of the cluster, for messages. Undefined if no difference is known. */
  get mismatch(): string | undefined {
    const problems = Array.from(this.#agreements.values(), ({ problem }) => problem);
    return this.#context.requests.store.refusal?.message ?? problems.find((problem) => problem !== undefined);
  }

  of(tenant: Tenant): StoreAgreement | undefined {
    return this.#agreements.get(tenant);
  }

  /**
   * Begins to compare this node's database with that of the other hosts of a type, a singleton or a job.
   *
   * @param isCordoned whether the node leaves the keys to other hosts for another reason than a wrong database
   */
  add(tenant: Tenant, isCordoned: () => boolean): void {
    const { hasAccessRecord, requests, services, tenure } = this.#context;
    const agreement = new StoreAgreement({
      services,
      requests,
      hasAccessRecord,
      proofs: this.#proofs,
      tenure: tenure.key,
      tenant: tenant.name,
      onCordoned: () => {
        tenant.host?.setMismatch(agreement.isCordoned);
        tenant.setCordoned(agreement.isCordoned || isCordoned());
      },
      onWanted: () => {
        for (const each of this.#agreements.values()) each.want();
      },
      onPreparing: (isPreparing) => tenant.host?.setPreparing?.(isPreparing),
      warmUp: () => this.#warmUp(`${services.node.self.system}/${tenant.name}`),
    });
    this.#agreements.set(tenant, agreement);
  }

  remove(tenant: Tenant): void {
    this.#agreements.get(tenant)?.stop();
    this.#agreements.delete(tenant);
  }

  /**
   * Whether this node has the wrong database for each of its types, and `id` is the identity of the right one. If the
   * store's address then leads to that database, the node accepts it. Any other change of the database is refused.
   */
  awaits(id: Parameters<StoreAgreement["awaits"]>[0]): boolean {
    return [...this.#agreements.values()].every((agreement) => agreement.awaits(id));
  }

  reviewSoon(): void {
    for (const agreement of this.#agreements.values()) agreement.reviewSoon();
  }

  /**
   * Makes an idle node check that its store is still the same database, because such a node makes no requests that
   * would show a change. Does so only for the database of a backend, which is in use anyway. The check would keep
   * another database from suspending itself while idle.
   */
  verifyIfIdle(): void {
    const { hasAccessRecord, requests, tenure } = this.#context;
    if (hasAccessRecord && tenure.term === undefined) requests.verify();
  }

  stop(): void {
    for (const agreement of this.#agreements.values()) agreement.stop();
  }
}
