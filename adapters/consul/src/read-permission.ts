import { type Clock, DiscoveryError, isDiscoveryError } from "@rollcall/core";
import { scheduleTimeout } from "@rollcall/core/adapter";
import type { Answer, ConsulCalls } from "./calls.js";

/** How long a confirmed permission holds while the listing stays empty, in milliseconds. */
const CONFIRMED_MS = 60_000;
/** The errors that fail the check of the permission. Other errors are ignored, as their causes are unrelated. */
const TELLING: ReadonlySet<string> = new Set(["FORBIDDEN", "TIMED_OUT", "UNAUTHENTICATED"]);

export interface ReadPermissionOptions {
  /** The discovery's name. */
  readonly name: string;
  readonly service: string;
  readonly datacenter?: string | undefined;
  readonly peer?: string | undefined;
  readonly clock: Clock;
  /** Timeout for a request, and for a whole lookup, in milliseconds. */
  readonly timeoutMs: number;
  /** A node that was visible at the last check. All sessions of a discovery share this object. */
  readonly visible: { node?: unknown };
}

/**
 * Distinguishes an empty listing from a filtered one. Consul omits entries that a token may not read, and does not
 * say so to requests without a token (`maskResultsFilteredByACLs` in `agent/consul/rpc.go`).
 */
export class ReadPermission {
  readonly #calls: ConsulCalls;
  readonly #options: ReadPermissionOptions;
  #confirmedAt = Number.NEGATIVE_INFINITY;

  constructor(calls: ConsulCalls, options: ReadPermissionOptions) {
    this.#calls = calls;
    this.#options = options;
  }

  /**
   * @param isNew whether the previous answer had entries, or there was none
   * @param policy the default policy of the ACL system, `allow` or `deny`
   * @throws DiscoveryError `FORBIDDEN`
   */
  async confirm(isNew: boolean, policy: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    if (!isNew && clock.now() - this.#confirmedAt < CONFIRMED_MS) return;
    await this.#mayReadService(signal);
    await this.#mayReadNodes(policy, signal);
    await this.#hasPeer(signal);
    this.#confirmedAt = clock.now();
  }

  async #mayReadService(signal: AbortSignal): Promise<void> {
    const { service } = this.#options;
    const asked = {
      what: "the permission check",
      needs: `service:read on ${JSON.stringify(service)}`,
      params: { service },
    };
    // Errors with the status of the service say nothing about permission: 404 for none on this agent, 503 for critical.
    await this.#ask("/agent/health/service/name/{service}", asked, signal);
  }

  /**
   * Looks for one visible node. The catalog always has a node, that of the agent, so an empty list means a missing
   * permission. That list grows with the datacenter, and is read only if the node of the last check is not visible.
   */
  async #mayReadNodes(policy: string, signal: AbortSignal): Promise<void> {
    const { name, datacenter, visible } = this.#options;
    const query = datacenter === undefined ? {} : { dc: datacenter };
    const asked = { what: "the node query", needs: "node:read", query };
    if (visible.node !== undefined) {
      const answer = await this.#ask("/catalog/node/{node}", { ...asked, params: visible }, signal);
      if (Object(answer?.body).Node) return;
    }
    const nodes = (await this.#ask("/catalog/nodes", asked, signal))?.body;
    visible.node = Object(Object(nodes)[0]).Node;
    if (!Array.isArray(nodes) || nodes.length > 0) return;
    const message =
      `${name}: no instance and no node is visible: the token, or a request without one, lacks the ACL permission ` +
      'node:read. Allow node_prefix "" { policy = "read" }.';
    // With the default policy `allow`, the agent may just have started.
    throw new DiscoveryError("FORBIDDEN", message, { adapter: name, retryable: policy !== "deny" });
  }

  /**
   * Throws for an unknown peer, whose listing is only empty. Ignores a refusal, because few tokens may read peerings.
   *
   * Consul reports an unknown peer at once, but takes seconds to refuse a token. So this query gets only a quarter of the
   * timeout. The lookup then still ends in time, and the server does not count as slow, which it does after half.
   */
  async #hasPeer(signal: AbortSignal): Promise<void> {
    const { peer, clock, timeoutMs } = this.#options;
    if (peer === undefined) return;
    const asked = { what: "the query of the peer", needs: "peering:read", params: { peer } };
    const limit = new AbortController();
    const timer = scheduleTimeout(clock, timeoutMs / 4, () => limit.abort());
    try {
      await this.#calls.ask("/peering/{peer}", asked, AbortSignal.any([signal, limit.signal]));
    } catch (error) {
      if (signal.aborted || (isDiscoveryError(error) && error.code === "MISCONFIGURED")) throw error;
    } finally {
      timer.cancel();
    }
  }

  /** Resolves with undefined if the answer says nothing about permission, such as that of a restrictive proxy. */
  #ask(...asked: Parameters<ConsulCalls["ask"]>): Promise<Answer | undefined> {
    const [, , signal] = asked;
    return this.#calls.ask(...asked).catch((error) => {
      if (signal.aborted || (isDiscoveryError(error) && TELLING.has(error.code))) throw error;
      return undefined;
    });
  }
}
