import {
  DiscoveryError,
  isDiscoveryError,
  type RegistrationDefinition,
  type ServiceInstance,
  systemClock,
} from "@rollcall/core";
import { ConsulCalls } from "../calls.js";
import type { OpenClient } from "../client.js";
import { watchHealth } from "../health-watch.js";
import type { CheckedOptions } from "../options.js";
import { ReadPermission } from "../read-permission.js";
import { isWildcard, serviceRecord } from "./service-record.js";

/** The registration of one instance with the agent, which renews it until its check fails. */
export function agentRegistration(
  self: ServiceInstance,
  name: string,
  options: CheckedOptions,
  connect: () => OpenClient,
): RegistrationDefinition {
  const { service, check, checkIntervalMs, timeoutMs, waitMs, clock = systemClock } = options;
  const { id, checkId, body } = serviceRecord(self, name, options);
  const open = connect();
  const calls = new ConsulCalls(name, open, options);
  /** The agent syncs the service to the servers with the token of its registration, which may have been revoked. */
  let token: string | undefined;
  let listed: ServiceInstance | undefined;

  const write = async (signal: AbortSignal) => {
    await calls.register(body, signal);
    token = calls.token;
  };

  /** Waits until the servers list the instance or no longer do. Resolves with the address of its node. */
  const synced = async (signal: AbortSignal, isWanted: boolean): Promise<string | undefined> => {
    const query = { filter: `Service.ID == ${JSON.stringify(id)}` };
    const permission = isWanted ? new ReadPermission(calls, { name, service, clock }) : undefined;
    const limit = new AbortController();
    const timer = clock.schedule(timeoutMs, () => {
      const what = isWanted ? "the agent's sync to the servers" : "the removal from the servers";
      const message = `${name}: ${what} exceeded ${timeoutMs} ms. Consul drops the instance if its check fails.`;
      limit.abort(new DiscoveryError("TIMED_OUT", message, { adapter: name }));
    });
    try {
      const request = { signal: AbortSignal.any([signal, limit.signal]), report: () => {} };
      for await (const entries of watchHealth({ name, calls, permission, query, waitMs, clock }, request)) {
        if (entries.length > 0 === isWanted)
          return (entries[0] as { Node?: { Address?: string } } | undefined)?.Node?.Address;
      }
      throw request.signal.reason;
    } catch (error) {
      // A token may register without being allowed to read. The registration itself is fine.
      if (isDiscoveryError(error) && error.code === "FORBIDDEN") return undefined;
      throw error;
    } finally {
      timer.cancel();
    }
  };

  return {
    renewMs: checkIntervalMs,
    // Each request has its own time-out, whose error names the agent.
    timeoutMs: 3 * timeoutMs,
    async register(_, { signal }) {
      await write(signal);
      if (!listed) {
        const host = await synced(signal, true);
        listed = host !== undefined && isWildcard(self.host) ? { ...self, host } : self;
      }
      return listed;
    },
    async renew(_, { signal }) {
      const isKnown = await (check === "ttl" ? calls.pass(checkId, signal) : calls.knows(id, signal));
      if (isKnown && calls.token !== token) await write(signal);
      return isKnown;
    },
    async unregister(_, { signal }) {
      await calls.deregister(id, signal);
      await synced(signal, false);
    },
    close: async () => open.close(),
  };
}
