import { type ServiceDiscovery, systemClock } from "@rollcall/core";
import { isHost, type OptionRules, readOptions, requireOption } from "@rollcall/core/internal";
import type { BalancerOptions } from "@rollcall/core/traffic";
import { CLIENT_DEFAULTS, CLIENT_RULES, reporter, ServiceWatch } from "@rollcall/core/traffic/internal";
import { registerPolicy } from "./balancing-policy.js";
import { resolverClass, SCHEME, type Service } from "./channel-resolver.js";
import { type GrpcModule, isGrpcModule, isRecentEnough, PACKAGE } from "./grpc-module.js";

/** The options of a `balancer`, and the place of a call's key. */
export interface ResolverOptions extends BalancerOptions {
  /**
   * The name of an entry of a call's metadata, such as `x-user`. Calls with one value in it go to one instance, as with the
   * `key` of a balancer. Calls without it take turns. Default: none.
   */
  readonly key?: string | undefined;
}

const RULES: OptionRules<ResolverOptions> = {
  ...CLIENT_RULES,
  key: {
    what: "the name of an entry of the metadata, such as x-user",
    holds: (value) => typeof value === "string" && /^[\w.-]+$/.test(value),
  },
};

const RESOLVER_DEFAULTS = CLIENT_DEFAULTS;

const OWNER = "registerResolver";

/** The services of each copy of grpc-js. A copy has several module objects, but only one class `Metadata`. */
const registered = new WeakMap<object, Map<string, Service>>();

/**
 * Lets gRPC clients reach each of these services as `rollcall:///<name>`. Call it before you create a client. Calls are
 * balanced as by `balancer` of core. A discovery is subscribed while one of its channels is neither idle nor closed,
 * and is never disposed.
 *
 * Further calls add services. A name that is registered again has the new discovery for channels that connect later.
 *
 * - The statuses `UNAVAILABLE`, `DEADLINE_EXCEEDED`, `INTERNAL`, `UNKNOWN`, `UNIMPLEMENTED`, `DATA_LOSS` and
 *   `RESOURCE_EXHAUSTED` count as failures of an instance. A retry prefers an instance whose last call has not failed.
 * - If the channel's `grpc.service_config` has a `loadBalancingConfig` (not the older `loadBalancingPolicy`), that
 *   policy gets all ready instances, whatever their zone, priority and weight. Retries and timeouts of the config
 *   always apply.
 * - Host names in a listing are looked up for each connection. A name is one instance, even if it has several
 *   addresses.
 * - A call with `waitForReady` in its metadata waits for an instance until its deadline.
 * - If a server crashes, its calls in flight fail, unless the channel has a retry policy. Later calls go to other
 *   servers, even while it is listed. If it returns, grpc-js reconnects within `grpc.max_reconnect_backoff_ms`.
 * - Let a pending `client.waitForReady()` finish before `close()`. grpc-js revives a closed channel for it, and on a
 *   channel older than 27 minutes the resolver cannot tell that from the end of an idle period.
 *
 * All channels of a name share one subscription. By default, a channel is idle after 30 minutes without a call.
 *
 * Each copy of grpc-js has its own resolvers. With a copy that does not know the scheme, calls fail with `Failed to
 * parse DNS address dns:rollcall:///orders`. So do those of a client that was created before `registerResolver` ran.
 * `npm ls @grpc/grpc-js` shows the copies. Call `registerResolver` with each one that your clients use.
 *
 * @param grpc the copy of `@grpc/grpc-js` that the clients use
 * @param services a discovery for each name. With TLS, the certificates of the servers must have this name
 * @returns disposing it removes the names. Connected channels keep their discovery until they are idle or closed
 * @throws DiscoveryError `INVALID_OPTION`, naming the service or option
 */
export function registerResolver(
  grpc: GrpcModule,
  services: Readonly<Record<string, ServiceDiscovery>>,
  options: ResolverOptions = {},
): Disposable {
  requireOption(
    OWNER,
    "the first argument",
    isGrpcModule(grpc),
    'the module of `import * as grpc from "@grpc/grpc-js"`',
  );
  requireOption(OWNER, "@grpc/grpc-js", isRecentEnough(grpc), "version 1.12 or newer");
  const { clock = systemClock, ...checked } = readOptions(OWNER, options, RULES, RESOLVER_DEFAULTS);
  const rules = { ...(checked as typeof RESOLVER_DEFAULTS), clock, report: reporter(PACKAGE, checked.report) };
  const added = readServices(services).map(
    ([name, source]) =>
      [name, { watch: new ServiceWatch(source, rules), rules: { ...rules, name: source.name } }] as const,
  );

  const known = registered.getOrInsertComputed(grpc.Metadata, () => new Map<string, Service>());
  for (const [name, service] of added) known.set(name, service);
  registerPolicy(grpc);
  // The type of a resolver differs between the versions of grpc-js.
  grpc.experimental.registerResolver(SCHEME, resolverClass(grpc, known) as never);
  return {
    [Symbol.dispose]() {
      for (const [name, service] of added) if (known.get(name) === service) known.delete(name);
    },
  };
}

function readServices(services: Readonly<Record<string, ServiceDiscovery>>): [string, ServiceDiscovery][] {
  const entries = Object(services) === services && !Array.isArray(services) ? Object.entries(services) : [];
  const isRecord = entries.length > 0 && !isDiscovery(services);
  requireOption(OWNER, "services", isRecord, "an object with a discovery for each name, such as { orders: discovery }");
  for (const [name, discovery] of entries) {
    const isName = isHost(name) && !name.includes(":");
    requireOption(OWNER, JSON.stringify(name), isName, "a valid host name, because it is the authority of calls");
    requireOption(OWNER, `services.${name}`, isDiscovery(discovery), "a discovery");
  }
  return entries;
}

function isDiscovery(value: unknown): boolean {
  return typeof (value as Partial<ServiceDiscovery> | null | undefined)?.subscribe === "function";
}
