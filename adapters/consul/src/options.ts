import {
  ADAPTER_RULES,
  type AdapterOptions,
  checkTlsNames,
  DAY_MS,
  DISCOVERY_DEFAULTS,
  isVisibleText,
  millisecondsRule,
  type OptionRule,
  type OptionRules,
  optionRule,
  readOptions,
  refuseWithClient,
  requireOption,
  secretText,
  type TlsOptions,
  tlsRule,
} from "@rollcall/core/adapter";
import { refuseIgnoredScope } from "./client-scope.js";
import { type Environment, readEnvironment, type SettingNames, settingNames } from "./environment.js";
import { Servers, urlsIn, type WithServers } from "./servers.js";
import { refuseQueries, URL_RULE, warnOfVariablesBesideUrl } from "./url-parts.js";

/** What is used of a client of the package `consul`. */
export interface ConsulClient {
  readonly health: { service(options: object): Promise<unknown> };
  readonly agent: {
    readonly service: {
      list(options: object): Promise<unknown>;
      register(options: object): Promise<unknown>;
      deregister(options: object): Promise<unknown>;
    };
    readonly check: { pass(options: object): Promise<unknown> };
  };
  /** How the client makes any request; it has no method for each of them. */
  _get?(request: object): Promise<unknown>;
  _put?(request: object): Promise<unknown>;
  /** The option `defaults` with which the client was created. */
  readonly _defaults?: { readonly token?: string };
}

/**
 * TLS to the agent. Certificates and keys are PEM, as strings or bytes. An agent with `verify_incoming` requires `cert`.
 * Consul's own certificates need a `servername` such as `server.dc1.consul`.
 */
export interface ConsulTlsOptions extends Omit<TlsOptions, "ca"> {
  /** CAs that may have signed the agent's certificate. Default: the CAs that Node.js trusts. */
  readonly ca?: string | Buffer | readonly (string | Buffer)[];
}

/** Options of {@link consulDiscovery}. Durations are milliseconds. */
export interface ConsulDiscoveryOptions extends AdapterOptions {
  /** Name of the service in Consul, the same on all nodes of a system. */
  readonly service: string;
  /**
   * Address of the agent: an HTTP URL, with a path if a proxy needs one, or `unix://` with the path of a socket. A node
   * has to use the agent of its own machine, because that agent checks it. With `register: "catalog"`, or only for
   * listings, any agent or server will do. Give several servers in an array, or with commas between their URLs.
   * Default `http://127.0.0.1:8500`, unless `CONSUL_HTTP_ADDR` is set.
   */
  readonly url?: string;
  /**
   * ACL token, or a function that returns it. The adapter calls the function before each request, so that the token can
   * be rotated. The token is in no error, report or log. Default: `CONSUL_HTTP_TOKEN` if the variables apply, or else
   * no token.
   */
  readonly token?: string | (() => string | PromiseLike<string>);
  /**
   * Certificates for `https:` URLs. A function is called before each connection, so that certificates can be replaced.
   * Default: the CAs that Node.js trusts, and no client certificate.
   */
  readonly tls?: ConsulTlsOptions | (() => ConsulTlsOptions | PromiseLike<ConsulTlsOptions>);
  /**
   * Your own client of the package `consul`, to use instead of new connections. Its configuration replaces `url`, `tls`
   * and `namespace`, and you close its sockets. The adapter adds a hook to it that detects truncated responses.
   * Default: none.
   */
  readonly client?: ConsulClient;
  /**
   * Lists only instances with this tag, or with all of these tags. The node registers with the same tags. Default:
   * none.
   */
  readonly tag?: string | readonly string[];
  /**
   * Lists only instances that match this filter expression of Consul, such as `Service.Meta.zone == "b"`. Default:
   * none.
   */
  readonly filter?: string;
  /**
   * Lists the instances of this peered cluster, which has to export the service. The node still registers in the
   * cluster of its agent. Default: none.
   */
  readonly peer?: string;
  /**
   * Lists the instances of this datacenter. The node still registers in the datacenter of its agent. Default: the
   * datacenter of the agent.
   */
  readonly datacenter?: string;
  /** Namespace in which the node lists and registers. Consul Enterprise only. Default: the namespace of the token. */
  readonly namespace?: string;
  /**
   * Admin partition in which the node lists and registers. Consul Enterprise only. Default: the partition of the agent.
   */
  readonly partition?: string;
  /**
   * Makes Consul sort its response by the distance from this Consul node, or from the agent with `_agent`. A listing
   * has no order, so this matters only to a proxy in between. It also keeps agents from responding from their cache.
   * Default: none.
   */
  readonly near?: string;
  /**
   * How current a listing has to be. With `default`, the leader responds. With `consistent`, the leader first confirms
   * that it still leads, which costs a round trip among the servers. With `stale`, any server responds, even without a
   * leader, and may be behind. Default `default`.
   */
  readonly consistency?: "consistent" | "default" | "stale";
  /**
   * Whether to list only instances whose checks all pass, including the checks of their machine. While no ready instance
   * passes, instances in the state warning are listed too. With `false`, those are always listed, and critical instances
   * have the metadata `ready: "false"`. Use `false` if a check is critical until the node has joined, because the first
   * nodes would otherwise never find each other. Default `true`.
   */
  readonly passingOnly?: boolean;
  /**
   * Time for which a blocking query waits for a change, before the next query follows. A longer time means fewer
   * requests, but many proxies cut connections that are silent for a minute. 1,000 to 600,000. Default 50,000.
   */
  readonly waitMs?: number;
  /** Timeout for a request. A blocking query has this time in addition to its wait. Default 3,000. */
  readonly timeoutMs?: number;
  /**
   * Where the node registers. With `agent`, it registers with the agent of its machine. With `catalog`, it registers
   * with the servers, which is for machines without an agent. Default `agent`.
   */
  readonly register?: "agent" | "catalog";
  /**
   * How Consul checks that the node is alive. With `ttl`, the node sends heartbeats to the agent, so a crashed or
   * blocked process fails the check within `ttlMs`. With `tcp`, the agent connects to the node, which also detects an
   * unreachable port. Default `ttl`.
   */
  readonly check?: "tcp" | "ttl";
  /**
   * Time for which a node stays listed after its last heartbeat. Only for `check: "ttl"`. With `register: "catalog"`,
   * it has to be at least 20,000, unless the servers have a shorter `session_ttl_min`. Default: 15,000, or 20,000 with
   * `register: "catalog"`.
   */
  readonly ttlMs?: number;
  /**
   * Interval between two heartbeats, which has to be less than half of `ttlMs`. With `check: "tcp"`, it is the interval
   * at which the agent connects. If the agent has lost the registration, the node notices that within this time.
   * Default 5,000.
   */
  readonly checkIntervalMs?: number;
  /**
   * Time after which Consul deregisters an instance whose check fails, such as a crashed node. At least 60,000, which
   * is the minimum of Consul. Consul looks for such instances every 30 s. Only for `register: "agent"`. Default 60,000.
   */
  readonly deregisterCriticalServiceAfterMs?: number;
}

/** Options of {@link consulLease}. Durations are milliseconds. */
export interface ConsulLeaseOptions
  extends Pick<ConsulDiscoveryOptions, "token" | "tls" | "client" | "clock" | "random"> {
  /** Name of the service, the same on all nodes of a system. */
  readonly service: string;
  /**
   * Address of any agent or server, in the same forms as for `consulDiscovery`.
   * Default `http://127.0.0.1:8500`, unless `CONSUL_HTTP_ADDR` is set.
   */
  readonly url?: string;
  /** Namespace of the keys. Consul Enterprise only. Default: the namespace of the token. */
  readonly namespace?: string;
  /** Admin partition of the keys. Consul Enterprise only. Default: the partition of the agent. */
  readonly partition?: string;
  /** First part of every key. Leases are at `<prefix>/<service>.leases/<key>`. Default `rollcall`. */
  readonly prefix?: string;
  /**
   * Time for which a holder may act without a renewal. After a crash, the key stays taken for this time plus the rest
   * of the session, which lasts for the longer of 20,000 and `ttlMs`. 10,000 to 60,000. Default 15,000.
   */
  readonly ttlMs?: number;
  /** Timeout for a request. An acquisition or renewal gets at most a quarter of `ttlMs`. Default 3,000. */
  readonly timeoutMs?: number;
}

/** What discoveries and leases need to connect. */
type ConnectionOptions = Pick<
  WithServers<ConsulDiscoveryOptions>,
  "url" | "client" | "tls" | "token" | "namespace" | "partition" | "timeoutMs"
>;

/** What is used for options that are not given; durations in milliseconds. */
export const CONSUL_DEFAULTS = Object.freeze({
  url: "http://127.0.0.1:8500",
  consistency: "default",
  passingOnly: true,
  waitMs: 50_000,
  timeoutMs: DISCOVERY_DEFAULTS.timeoutMs,
  register: "agent",
  check: "ttl",
  ttlMs: 15_000,
  checkIntervalMs: 5_000,
  deregisterCriticalServiceAfterMs: 60_000,
} as const);

/** The same for leases. */
export const CONSUL_LEASE_DEFAULTS = Object.freeze({
  url: CONSUL_DEFAULTS.url,
  prefix: "rollcall",
  ttlMs: 15_000,
  timeoutMs: CONSUL_DEFAULTS.timeoutMs,
});

type Defaulted = keyof typeof CONSUL_DEFAULTS;
/** Options with the defaults filled in. */
export type CheckedOptions = Omit<ConsulDiscoveryOptions, Defaulted> &
  Required<Pick<WithServers<ConsulDiscoveryOptions>, Defaulted>> & {
    /** User name and password of the environment. */
    readonly auth?: string | undefined;
    readonly names: SettingNames;
    readonly servers: Servers;
  };

/** How options are checked. */
interface Check {
  /** The name of the factory, for error messages. */
  readonly owner: string;
  /** Set by the factory of a backend, because a program can change the variables until the system starts. */
  readonly ignoresVariables?: boolean;
}

const OWNER = "consulDiscovery";
/** The lowest `ttlMs` that is accepted, in milliseconds. */
const SHORTEST_CHECK_MS = 100;
/** Twice the shortest TTL of a session: Consul ends a session after two. */
const CATALOG_TTL_MS = 20_000;

const text: OptionRule = { what: "a string that is not empty", holds: isVisibleText };

export const RULES: OptionRules<ConsulDiscoveryOptions> = {
  service: { what: "the name of a service in Consul", holds: isVisibleText, isRequired: true },
  url: URL_RULE,
  token: {
    what: "a token, or a function that gives one",
    holds: (value) => typeof value === "function" || isToken(tokenText(value)),
    isSecret: true,
  },
  tls: tlsRule("an object, or a function that gives one"),
  client: optionRule.anything,
  tag: {
    what: "a tag, or a list of tags",
    holds: (value) => isVisibleText(value) || (Array.isArray(value) && value.every(isVisibleText)),
  },
  filter: text,
  peer: text,
  datacenter: text,
  namespace: text,
  partition: text,
  near: text,
  consistency: optionRule.oneOf("default", "consistent", "stale"),
  passingOnly: optionRule.flag,
  waitMs: millisecondsRule(1000, 600_000),
  timeoutMs: millisecondsRule(1),
  register: optionRule.oneOf("agent", "catalog"),
  check: optionRule.oneOf("ttl", "tcp"),
  ttlMs: millisecondsRule(SHORTEST_CHECK_MS),
  checkIntervalMs: millisecondsRule(1),
  deregisterCriticalServiceAfterMs: {
    what: "at least 60000 milliseconds, as Consul takes less for a minute",
    holds: (value) => typeof value === "number" && value >= 60_000 && value <= 365 * DAY_MS,
  },
  ...ADAPTER_RULES,
};

/**
 * Checks the options. Without `url` and `client`, the environment has the defaults for the connection.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option or variable, and never what a secret one was
 */
export function checkOptions(
  options: WithServers<ConsulDiscoveryOptions>,
  how: Check = { owner: OWNER },
): CheckedOptions {
  const { owner } = how;
  const checked = checkConnection(how, options, RULES, {
    ...CONSUL_DEFAULTS,
    ...(options?.register === "catalog" && { ttlMs: CATALOG_TTL_MS }),
  });
  const { client, register, check, ttlMs, checkIntervalMs } = checked;
  // The client has no methods for some requests, such as a registration with a weight.
  const isWhole = client === undefined || (client._put && (checked.peer === undefined || client._get));
  requireOption(owner, "client", Boolean(isWhole), "a client of the package consul");
  if (register !== "agent" || checked.peer !== undefined) refuseIgnoredScope(owner, client, checked.partition);
  requireOption(owner, "check", register === "agent" || check === "ttl", '"ttl" with register: "catalog"');
  const isOften = check === "tcp" || checkIntervalMs < ttlMs / 2;
  requireOption(owner, "checkIntervalMs", isOften, `less than half of ttlMs, which is ${ttlMs}`);
  return checked;
}

/** @throws DiscoveryError `INVALID_OPTION`, naming the option or variable, and never what a secret one was */
export function checkLeaseOptions(
  options: WithServers<ConsulLeaseOptions>,
  how: Check = { owner: "consulLease" },
): CheckedOptions & Required<Pick<ConsulLeaseOptions, "prefix">> {
  const { owner } = how;
  const { service, url, token, tls, client, namespace, partition, timeoutMs, clock, random } = RULES;
  const rules: OptionRules<ConsulLeaseOptions> = {
    service,
    url,
    token,
    tls,
    client,
    namespace,
    partition,
    timeoutMs,
    clock,
    random,
    prefix: {
      what: "a string that does not end with a slash",
      holds: (value) => isVisibleText(value) && !value.endsWith("/"),
    },
    // Consul allows no longer lock delay.
    ttlMs: millisecondsRule(10_000, 60_000),
  };
  const checked = checkConnection(how, options, rules, CONSUL_LEASE_DEFAULTS);
  const isWhole = checked.client === undefined || (checked.client._put && checked.client._get);
  requireOption(owner, "client", Boolean(isWhole), "a client of the package consul");
  refuseIgnoredScope(owner, checked.client, checked.partition);
  return { ...CONSUL_DEFAULTS, ...checked };
}

/** Checks what discoveries and leases share, and adds the defaults. */
function checkConnection<Options extends ConnectionOptions, Defaults extends Partial<Options> & { url: string }>(
  { owner, ignoresVariables }: Check,
  options: Options,
  rules: OptionRules<Options>,
  defaults: Defaults,
) {
  const isGiven = options?.url !== undefined || options?.client !== undefined;
  const environment: Environment = isGiven || ignoresVariables ? {} : readEnvironment(owner, process.env);
  const checked = readOptions(owner, options, rules, { ...defaults, ...environment });
  const { url, tls, token } = checked as ConnectionOptions;
  const servers = new Servers(urlsIn(url).map((each) => each.trim()));
  refuseWithClient(owner, options, ["url", "tls", "namespace"]);
  const source = environment.url === undefined ? "url" : "CONSUL_HTTP_ADDR";
  const isSecure = servers.urls.every((each) => /^(https|unix):/i.test(each));
  // CONSUL_HTTP_ADDR may still provide an https: URL.
  const isUrlOpen = ignoresVariables === true && !isGiven;
  requireOption(owner, source, tls === undefined || isSecure || isUrlOpen, "an https: URL when tls is given");
  if (typeof tls === "object") {
    checkTlsNames(`${owner}: tls`, tls);
    const isPair = (tls.cert === undefined) === (tls.key === undefined);
    requireOption(owner, "tls", isPair, "given both cert and key, or neither");
  }
  refuseQueries(owner, source, servers.urls);
  if (options?.url !== undefined && !ignoresVariables) warnOfVariablesBesideUrl(servers.urls, options);
  const { auth } = environment;
  const names = settingNames(options, environment);
  return { ...checked, ...(token !== undefined && { token: tokenText(token) }), auth, names, servers };
}

/** Decodes a token, and trims its white space. Returns a value of another type unchanged. */
export function tokenText<Given>(given: Given): Given | string {
  return typeof given === "string" || given instanceof Uint8Array ? secretText(given).trim() : given;
}

/** Texts that can be sent as a header. */
export function isToken(value: unknown): value is string {
  return typeof value === "string" && /^[\x21-\x7e]*$/.test(value);
}
