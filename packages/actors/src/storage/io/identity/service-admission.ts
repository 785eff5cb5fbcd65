import { DiscoveryError, sleep } from "@rollcall/core";
import type { SharedStore } from "@rollcall/core/backend";
import { backoffMs, untraced } from "@rollcall/core/internal";
import type { RecordId, Store, StoredRecord, StoreRequest } from "@rollcall/core/store";
import { accessKeyOf } from "@rollcall/membership/internal";
import type { ActorRuntimeContext } from "../../../kernel/index.js";
import { formatService, parseService, type ServiceRecord, serviceRecordOf } from "./service-record.js";

/**
 * How often a node tries to record its service as the one that uses the store. An attempt fails if another node loads
 * that record meanwhile.
 */
const ATTEMPTS = 10;
/** The base of the backoff between two attempts to write the service record, or to read the access record. In milliseconds. */
const RETRY_MS = 10;
/** How long a node waits for the access record of its own service, which it writes as it starts. In milliseconds. */
const OWN_RECORD_MS = 2_000;
/**
 * After a node has found that another service owns the records, it repeats that error for so long without asking the
 * database again. In milliseconds.
 */
const REFUSAL_MS = 500;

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
 * The records belong to the service that the service record names, whether or not one of its nodes runs: production
 * can be scaled to zero when staging starts. The exception is a service that has never run on this database under
 * any name, and so has no access record in it. Its records come from a dump, and go to the first service that uses them.
 *
 * Once a node is admitted, it never checks again, so no other service can make its calls fail. A refused node that hosts
 * a stored type checks again about every second, because `StoreAgreement` keeps trying to read the identity of the store.
 */
export class ServiceAdmission {
  isAdmitted = false;
  readonly #context: AdmissionContext;
  readonly #request: StoreRequest;
  readonly #record: RecordId;
  #deciding: Promise<void> | undefined;
  #refusal: { readonly error: DiscoveryError; readonly at: number } | undefined;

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
    const { separatedBy, service } = shared;
    if (this.#refusal !== undefined && node.clock.now() < this.#refusal.at + REFUSAL_MS) throw this.#refusal.error;
    const owner = await this.#acquire();
    this.isAdmitted = owner === service;
    if (this.isAdmitted) return;
    const command = `rollcall store rename STORE --system ${node.self.system} --to-service ${service}`;
    const advice = `If they are the records of "${service}", as after a rename, a restore or a copy, stop all nodes and run \`${command}\`. Otherwise give "${service}" ${separatedBy}`;
    const error = this.#error("MISCONFIGURED", `its records belong to the service "${owner}". ${advice}`);
    if (this.#refusal === undefined)
      node.logger.error({ store: store.name, err: error }, "another service has the store, so this node loads nothing");
    this.#refusal = { error, at: node.clock.now() };
    throw error;
  }

  /**
   * Records this node's service as the owner, unless another service has the records. Two services that start together
   * must not both succeed. So a node first waits for the access record of its service, and then loads the service
   * record, which raises its version. One of the two then sees that the other has run, or its write fails with a version
   * conflict.
   *
   * @returns the service that owns the records now
   */
  async #acquire(): Promise<string> {
    const { node, shared, signal, store } = this.#context;
    const { service } = shared;
    // First read the service record without changing it, so that a node that is refused writes nothing.
    const [peeked] = await Promise.all([
      store.peek?.([this.#record], this.#request),
      this.#hasRun(service, OWN_RECORD_MS),
    ]);
    const expected = await this.#ownerBy(parseService(peeked?.[0]));
    if (expected !== service) return expected;
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      if (attempt > 0) await sleep(node.clock, node.random() * backoffMs(attempt, RETRY_MS), signal);
      const [{ state, version }] = (await store.claim([this.#record], this.#request)) as [StoredRecord];
      const recorded = parseService(state);
      const owner = await this.#ownerBy(recorded);
      if (owner === recorded?.service) return owner;
      const write = { ...this.#record, version, state: formatService(service), alarms: [], shard: 0 };
      if ((await store.commit([write], this.#request))[0] !== "ok") continue;
      if (recorded !== undefined)
        node.logger.info(
          { store: store.name, from: recorded.service, to: service },
          "this service takes over records that were copied from another database",
        );
      return service;
    }
    throw this.#error("UNAVAILABLE", "the store fences each commit of this node");
  }

  async #ownerBy(recorded: ServiceRecord | undefined): Promise<string> {
    const { service } = this.#context.shared;
    if (recorded === undefined || recorded.service === service) return service;
    // After a rename, the owner may not have started yet.
    for (const name of [recorded.service, ...recorded.former]) if (await this.#hasRun(name)) return recorded.service;
    return service;
  }

  /** Whether a node of a service has ever started on this database, or does so within `waitMs`. */
  #hasRun(service: string, waitMs = 0): Promise<boolean> {
    const { node, shared, signal } = this.#context;
    const until = node.clock.now() + waitMs;
    return untraced(async () => {
      await using lease = shared.leaseOf(service);
      for (let attempt = 0; ; attempt++) {
        if (await lease.values?.read(accessKeyOf(node.self.system), { signal })) return true;
        if (node.clock.now() >= until) return false;
        await sleep(node.clock, backoffMs(attempt, RETRY_MS, waitMs / 10), signal);
      }
    });
  }

  #error(code: "MISCONFIGURED" | "UNAVAILABLE", why: string): DiscoveryError {
    const { name } = this.#context.store;
    return new DiscoveryError(code, `${name}: ${why}.`, { adapter: name });
  }
}
