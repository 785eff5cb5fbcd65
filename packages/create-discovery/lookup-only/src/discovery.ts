import { type DefinedDiscovery, DiscoveryError, defineDiscovery, type InstanceLike } from "@rollcall/core";
import { type OptionRules, optionRule, readOptions } from "@rollcall/core/adapter";

export interface MyRegistryDiscoveryOptions {
  /** Where my-registry answers, such as `http://127.0.0.1:8080`. */
  readonly url: string;
  /** The service whose instances are listed, such as `orders-cluster`. */
  readonly service: string;
  /** Default: none. */
  readonly token?: string;
  /** Milliseconds between two lookups. Default: 5000. */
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

/** Lists the instances of a service in my-registry. */
export function myRegistryDiscovery(options: MyRegistryDiscoveryOptions): DefinedDiscovery {
  const { url, service, token, pollMs, timeoutMs } = readOptions("myRegistryDiscovery", options, RULES, DEFAULTS);
  const name = `my-registry(${service})`;
  // If the requests share a client, open it on demand, and close it in a method `onIdle`.
  return defineDiscovery({
    name,
    pollMs,
    timeoutMs,
    // All instances that are registered now. If the registry does not answer, this has to throw.
    async lookup({ signal }) {
      const headers: Record<string, string> = token === undefined ? {} : { authorization: `Bearer ${token}` };
      const response = await fetch(new URL(`/services/${encodeURIComponent(service)}`, url), { signal, headers });
      if (response.status === 401) {
        throw new DiscoveryError("UNAUTHENTICATED", `${name}: ${url} rejects the option token.`, { adapter: name });
      }
      if (!response.ok) throw new Error(`${url} answered ${response.status} for the service ${service}`);
      return (await response.json()) as InstanceLike[];
    },
  });
}
