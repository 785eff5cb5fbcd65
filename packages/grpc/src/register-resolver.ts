import {
  type Clock,
  type DiscoveryError,
  isHost,
  type OptionRules,
  optionRule,
  readOptions,
  requireOption,
  type ServiceDiscovery,
  systemClock,
} from "@rollcall/core";
import { resolverClass, SCHEME } from "./channel-resolver.js";
import { type GrpcModule, isGrpcModule, isRecentEnough, reporter } from "./grpc-module.js";
import { ServiceWatch } from "./service-watch.js";

export interface ResolverOptions {
  /**
   * Milliseconds that calls wait for the first listing. Then they use an earlier listing, or fail with `UNAVAILABLE`
   * until a listing arrives. Default: 5,000.
   */
  readonly timeoutMs?: number;
  /** Called once for each outage of a registry, and for malformed records. Default: `process.emitWarning`. */
  readonly report?: (problem: DiscoveryError) => void;
  /** For tests. It measures `timeoutMs` and the backoff of subscriptions. */
  readonly clock?: Clock;
}

export const RESOLVER_DEFAULTS = Object.freeze({ timeoutMs: 5_000 });

const OWNER = "registerResolver";

const RULES: OptionRules<ResolverOptions> = {
  timeoutMs: optionRule.between(1, 3_600_000),
  report: optionRule.callable,
  clock: optionRule.anything,
};

/** The services of each copy of grpc-js. A copy has several module objects, but only one class `Metadata`. */
const registered = new WeakMap<object, Map<string, ServiceWatch>>();

/**
 * Lets gRPC clients reach each of these services as `rollcall:///<name>`. Call it before you create a client. Calls are
 * balanced over the ready instances. A discovery is subscribed while one of its channels is neither idle nor closed,
 * and is never disposed.
 *
 * Further calls add services. A name that is registered again has the new discovery for channels that connect later.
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
  const checked = readOptions(OWNER, options, RULES, RESOLVER_DEFAULTS);
  const { clock = systemClock, timeoutMs } = checked;
  const settings = { clock, timeoutMs, report: reporter(checked.report) };
  const added = readServices(services).map(([name, source]) => [name, new ServiceWatch(source, settings)] as const);

  const known = registered.get(grpc.Metadata) ?? new Map<string, ServiceWatch>();
  registered.set(grpc.Metadata, known);
  for (const [name, watch] of added) known.set(name, watch);
  // The type of a resolver differs between the versions of grpc-js.
  grpc.experimental.registerResolver(SCHEME, resolverClass(grpc, known) as never);
  return {
    [Symbol.dispose]() {
      for (const [name, watch] of added) if (known.get(name) === watch) known.delete(name);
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
