import { DiscoveryError, sleep } from "@rollcall/core";
import type { SharedStore } from "@rollcall/core/backend";
import { backoffMs, untraced } from "@rollcall/core/internal";
import type { RecordId, Store, StoredRecord, StoreRequest } from "@rollcall/core/store";
import type { ActorRuntimeContext } from "../../../kernel/index.js";
import { allCopies, parseIdentity } from "./identity-record.js";
import { formatService, parseService, serviceRecordOf } from "./service-record.js";
import { hasActed, type TimedListing } from "./signs-of-life.js";

/**
 * How often a node tries to record its service as the one that uses the store. An attempt fails if another node loads
 * that record meanwhile.
 */
const ATTEMPTS = 10;
/** The base of the backoff between two attempts to write the service record, or to list the nodes. In milliseconds. */
const RETRY_MS = 10;
/**
 * How long a node waits for its own service to appear in the backend's listing of nodes, in milliseconds. Once it is
 * listed, another service that starts at the same time can see it.
 */
const LISTED_MS = 1_000;
/**
 * After a node has found that another service owns the records, it repeats that error for so long without asking the
 * database again. In milliseconds.
 */
const REFUSAL_MS = 500;
/**
 * After a failed request, the service that owns the records keeps them for this long even if none of its nodes is
 * listed. They need that time to register again after an outage of the database. In milliseconds.
 */
const RECOVERY_MS = 30_000;

export interface AdmissionContext {
  readonly store: Store;
  readonly shared: SharedStore;
  readonly node: Pick<ActorRuntimeContext, "clock" | "logger" | "random" | "self">;
  /** Aborts when the system stops. */
  readonly signal: AbortSignal;
}

/**
 * Keeps two services that share a database from using the same records, by deciding whether the service of this node
 * may use them.
 *
 * The records belong to the service that has used them last, for as long as the backend lists one of its nodes. Once a
 * node is admitted, it never checks again, so no other service can make its calls fail. A refused node that hosts a
 * stored type checks again about every second, because `StoreAgreement` keeps trying to read the identity of the store.
 */
export class ServiceAdmission {
  isAdmitted = false;
  readonly #context: AdmissionContext;
  readonly #request: StoreRequest;
  readonly #record: RecordId;
  #deciding: Promise<void> | undefined;
  #refusal: { readonly error: DiscoveryError; readonly at: number } | undefined;
  /**
   * The other service that owns the records, and the last listing that had it. A later listing shows whether it runs.
   */
  #seen: { readonly service: string; readonly listing: TimedListing } | undefined;
  /**
   * Another service that has owned the records, and was seen to run at the same time as this node. This node does not
   * take over the records even if that service is no longer listed, because it may only be restarting.
   */
  #rival: string | undefined;
  #failedAt = -Infinity;

  constructor(context: AdmissionContext) {
    this.#context = context;
    this.#request = { signal: context.signal, logger: context.node.logger };
    this.#record = serviceRecordOf(context.node.self.system);
  }

  /** @throws DiscoveryError `MISCONFIGURED` if another service has the records, or the error of a request */
  admit(): Promise<void> {
    this.#deciding ??= this.#decide().finally(() => {
      this.#deciding = undefined;
    });
    return this.#deciding;
  }

  async #decide(): Promise<void> {
    const { node, shared, store } = this.#context;
    if (this.#refusal !== undefined && node.clock.now() < this.#refusal.at + REFUSAL_MS) throw this.#refusal.error;
    const owner = await this.#acquire().catch((error: unknown) => {
      this.#failedAt = node.clock.now();
      throw error;
    });
    this.isAdmitted = owner === shared.service;
    if (this.isAdmitted) return;
    const advice = `Give "${shared.service}" ${shared.separatedBy}. If the records are those of "${shared.service}", stop "${owner}" and restart this node instead. To rename a service, stop all nodes of both first`;
    const error = this.#error("MISCONFIGURED", `its records belong to the service "${owner}". ${advice}`);
    if (this.#refusal === undefined)
      node.logger.error({ store: store.name, err: error }, "another service has the store, so this node loads nothing");
    this.#refusal = { error, at: node.clock.now() };
    throw error;
  }

  /**
   * Records this node's service as the owner, unless another service has the records. Two services that start together
   * must not both succeed. So a node first waits until the backend lists it, then loads the service record, which
   * raises its version, and then lists the nodes again. One of the two then sees the other, or its write fails with a
   * version conflict.
   *
   * @returns the service that owns the records now
   */
  async #acquire(): Promise<string> {
    const { node, shared, signal, store } = this.#context;
    const { service } = shared;
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      if (attempt > 0) await sleep(node.clock, node.random() * backoffMs(attempt, RETRY_MS), signal);
      // First read the service record without changing it, so that a node that is refused writes nothing.
      const [peeked] = await this.#peek([this.#record]);
      const expected = await this.#ownerBy(parseService(peeked), await this.#listWithOwn());
      if (expected !== service) return expected;
      const [{ state, version }] = (await store.claim([this.#record], this.#request)) as [StoredRecord];
      const recorded = parseService(state);
      if (recorded === service) return service;
      const owner = await this.#ownerBy(recorded, await this.#list());
      if (owner !== service) return owner;
      const write = { ...this.#record, version, state: formatService(service), alarms: [], shard: 0 };
      if ((await store.commit([write], this.#request))[0] !== "ok") continue;
      if (recorded !== undefined)
        node.logger.warn(
          { store: store.name, from: recorded, to: service },
          "this service takes over the records of one that has stopped",
        );
      return service;
    }
    throw this.#error("UNAVAILABLE", "the store fences each commit of this node");
  }

  async #ownerBy(recorded: string | undefined, listing: TimedListing): Promise<string> {
    const own = this.#context.shared.service;
    const seen = this.#seen;
    if (seen !== undefined && hasActed(seen.service, seen.listing, listing)) this.#rival = seen.service;
    const signer = await this.#signerIn(listing);
    if (signer === own) return own;
    const isOtherListed = recorded !== own && listing.nodes.some(({ service }) => service === recorded);
    const running = isOtherListed ? recorded : signer;
    if (running !== undefined) this.#seen = { service: running, listing };
    const mayReturn = listing.sentAt < this.#failedAt + RECOVERY_MS;
    return running ?? this.#rival ?? (mayReturn ? recorded : undefined) ?? own;
  }

  /**
   * Finds a listed service that uses the store, even if the store has no service record. Each node writes its id into a
   * copy of the store's identity record (it signs), so this looks for listed nodes among those ids. Prefers this node's
   * own service. Undefined if there is none, or no other service is known.
   */
  async #signerIn({ nodes }: TimedListing): Promise<string | undefined> {
    const { node, shared } = this.#context;
    if (this.#rival === undefined && nodes.every(({ service }) => service === shared.service)) return undefined;
    const signers = new Set((await this.#peek(allCopies(node.self.system))).map((state) => parseIdentity(state)?.by));
    const services = nodes.filter(({ id }) => signers.has(id)).map(({ service }) => service);
    return services.includes(shared.service) ? shared.service : services[0];
  }

  /**
   * Lists the nodes until this service appears, so that another service that starts now can see it. Gives up after
   * `LISTED_MS`: a node need not announce itself.
   */
  async #listWithOwn(): Promise<TimedListing> {
    const { node, shared, signal } = this.#context;
    const until = node.clock.now() + LISTED_MS;
    for (let attempt = 0; ; attempt++) {
      const listing = await this.#list();
      if (listing.sentAt >= until || listing.nodes.some(({ service }) => service === shared.service)) return listing;
      await sleep(node.clock, backoffMs(attempt, RETRY_MS), signal);
    }
  }

  async #list(): Promise<TimedListing> {
    const { node, shared, signal } = this.#context;
    const sentAt = node.clock.now();
    return { sentAt, nodes: await untraced(() => shared.nodes(signal)), receivedAt: node.clock.now() };
  }

  async #peek(ids: readonly RecordId[]): Promise<readonly (string | null)[]> {
    return (await this.#context.store.peek?.(ids, this.#request)) ?? [];
  }

  #error(code: "MISCONFIGURED" | "UNAVAILABLE", why: string): DiscoveryError {
    const { name } = this.#context.store;
    return new DiscoveryError(code, `${name}: ${why}.`, { adapter: name });
  }
}
