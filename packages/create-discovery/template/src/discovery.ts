import { randomUUID } from "node:crypto";
import {
  type Announcer,
  type DefinedDiscovery,
  DiscoveryError,
  defineDiscovery,
  formatEndpoint,
  type InstanceLike,
  type ServiceInstance,
} from "@rollcall/core";
import { type OptionRules, optionRule, readOptions } from "@rollcall/core/adapter";

export interface MyRegistryDiscoveryOptions {
  /** Where my-registry answers, such as `http://127.0.0.1:8080`. */
  readonly url: string;
  /** The service whose instances are listed, such as `orders-cluster`. */
  readonly service: string;
  /** Default: none. */
  readonly token?: string;
  /** Milliseconds between two lookups, and between two renewals. Default: 5000. */
  readonly pollMs?: number;
  /** Time-out of each request in milliseconds. Default: 3000. */
  readonly timeoutMs?: number;
}

const RULES: OptionRules<MyRegistryDiscoveryOptions> = {
  url: { ...optionRule.text, isRequired: true },
  service: { ...optionRule.text, isRequired: true },
  token: { ...optionRule.text, isSecret: true },
  pollMs: optionRule.atLeast(1, "milliseconds"),
  timeoutMs: optionRule.atLeast(1, "milliseconds"),
};
const DEFAULTS = { pollMs: 5_000, timeoutMs: 3_000 };

/** Lists the instances of a service in my-registry, and registers this process there. */
export function myRegistryDiscovery(options: MyRegistryDiscoveryOptions): DefinedDiscovery & Announcer {
  const { url, service, token, pollMs, timeoutMs } = readOptions("myRegistryDiscovery", options, RULES, DEFAULTS);
  const name = `my-registry(${service})`;

  async function send(method: "DELETE" | "GET" | "PUT", path: string, signal: AbortSignal, body?: object) {
    const response = await fetch(new URL(`/services/${encodeURIComponent(service)}${path}`, url), {
      method,
      signal,
      headers: { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) },
      ...(body && { body: JSON.stringify(body) }),
    });
    if (response.status === 401) {
      throw new DiscoveryError("UNAUTHENTICATED", `${name}: ${url} rejects the option token.`, { adapter: name });
    }
    if (!response.ok) throw new Error(`${url} answered ${response.status} to ${method} for the service ${service}`);
    return response;
  }

  // If the requests share a client, open it on demand, and close it in a method `onIdle`.
  return defineDiscovery({
    name,
    pollMs,
    timeoutMs,
    // All instances that are registered now. If the registry does not answer, this has to throw.
    async lookup({ signal }) {
      const response = await send("GET", "", signal);
      return (await response.json()) as InstanceLike[];
    },
    // A new process can take over the address while the old one shuts down. So each announcement marks its record, and
    // only `register` touches the record of another writer.
    registration(first) {
      const record = `/${formatEndpoint(first)}?ttlMs=${3 * pollMs}&writer=${randomUUID()}`;
      const writeOwn = (self: ServiceInstance, signal: AbortSignal) => send("PUT", `${record}&ifOwn`, signal, self);
      return {
        renewMs: pollMs,
        register: (self, { signal }) => send("PUT", record, signal, self),
        // Called every `renewMs`, so that the registry can drop the records of crashed instances.
        renew: (self, { signal }) => writeOwn(self, signal).then(() => true),
        update: (self, { signal }) => writeOwn(self, signal),
        unregister: (_, { signal }) => send("DELETE", `${record}&ifOwn`, signal),
      };
    },
  });
}
