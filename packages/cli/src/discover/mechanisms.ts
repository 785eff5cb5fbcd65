import type { Announcer, ServiceDiscovery } from "@rollcall/core";
import { UsageError } from "../command-line/command.js";
import { applicationUrl, type Options, partsOf, serviceMissing, splitPath } from "./application-url.js";
import { pathOf, type Source, serversOf, sourceOf } from "./listing-output.js";
import { endpointsOf, type Locator, urlsOf } from "./locator.js";

export type OpenedDiscovery = ServiceDiscovery & Partial<Announcer>;

/** A discovery, and where it looks, unless its name says that. */
export interface Located {
  readonly discovery: OpenedDiscovery;
  readonly source?: Source;
}

/** A discovery mechanism of `rollcall discover`. */
export interface Mechanism {
  /** For the help and for error messages. */
  readonly example: string;
  /** What an empty listing means. */
  readonly whenEmpty: string;
  /** The options for a user in the URL. Default: there can be none. */
  credentials?(user: NonNullable<Locator["user"]>): object;
  /**
   * Loads the adapter on demand, and creates the discovery.
   *
   * @param options from the query and the user; they win over the rest of the locator
   */
  open(locator: Locator, options: Options): Promise<Located>;
}

/** The user stays in the URL. */
const inUrl = () => ({});

/** For adapters whose `url` is a list. The option, under any of its names, wins over the servers before the path. */
function withServers(servers: readonly string[], options: Options): Options {
  if (typeof options.url === "string") return { ...options, url: options.url.split(",") };
  return servers.length === 0 || (options.urls ?? options.servers) !== undefined
    ? options
    : { url: servers, ...options };
}

const postgres: Mechanism = {
  example: "postgres://10.0.0.7:5432/shop/orders",
  whenEmpty: "PostgreSQL responded, and has no row for this service that has not expired.",
  credentials: inUrl,
  async open(locator, given) {
    const { postgresDiscovery, POSTGRES_DEFAULTS: defaults } = await import("@rollcall/postgres");
    const { PGHOST, PGDATABASE } = process.env;
    const isNamed = locator.servers.length > 0 || given.host !== undefined || PGHOST;
    const named = isNamed ? locator : { ...locator, servers: ["127.0.0.1:5432"] };
    const own = ["password", "schema", "table", "createTable"];
    const { url, service, database, hasParameters, options } = applicationUrl(named, given, own);
    if (hasParameters && database === "" && (given.service ?? given.dbname) === undefined)
      throw serviceMissing(locator);
    // Looking changes nothing. If there is no table, the error has the SQL.
    const discovery = postgresDiscovery({ url, createTable: false, ...options, service });
    const parts = partsOf(options.url ?? url);
    const source = sourceOf({
      server: parts.server ?? PGHOST,
      database: parts.database ?? PGDATABASE ?? "(named like the user; write /DATABASE/SERVICE for another)",
      schema: options.schema,
      table: options.table ?? defaults.table,
      service,
    });
    return { discovery, source };
  },
};

const redis: Mechanism = {
  example: "redis://127.0.0.1:6379/orders",
  whenEmpty: "Redis responded, and has no key for this service that has not expired.",
  credentials: inUrl,
  async open(locator, given) {
    const { redisDiscovery, REDIS_DEFAULTS: defaults } = await import("@rollcall/redis");
    const [server = "127.0.0.1:6379"] = endpointsOf(locator, 6379);
    const scheme = given.tls === undefined ? locator.scheme : "rediss";
    const isDatabase = /^\d+\/?$/.test(locator.path);
    if (isDatabase && given.service === undefined) throw serviceMissing(locator);
    // The option replaces a service in the path.
    const path = given.service === undefined || isDatabase ? locator.path : locator.path.replace(/[^/]*$/, "");
    const named = { ...locator, scheme, path, servers: [server] };
    const { url, service, options } = applicationUrl(named, given, ["auth", "prefix"]);
    const discovery = redisDiscovery({ url, ...options, service });
    // The adapter reads no parameters.
    const { database = 0, ...parts } = partsOf(String(options.url ?? url).replace(/\?.*/s, ""));
    const key = `{${options.prefix ?? defaults.prefix}:${service}}`;
    return { discovery, source: sourceOf({ ...parts, database, key, service }) };
  },
};

const nats: Mechanism = {
  example: "nats://127.0.0.1:4222/orders",
  whenEmpty: "The server accepted the connection, and no node responded within a second.",
  credentials: ({ name, password }) => ({
    auth: password === undefined ? { token: name } : { user: name, pass: password },
  }),
  async open(locator, options) {
    const { natsDiscovery, NATS_DEFAULTS: defaults } = await import("@rollcall/nats");
    const isWebSocket = locator.scheme !== "nats";
    const { service, rest } = isWebSocket ? splitPath(locator, options) : { service: locator.path, rest: [] };
    const servers = isWebSocket
      ? locator.servers.map((server) => [`${locator.scheme}://${server}`, ...rest].join("/"))
      : endpointsOf(locator, 4222);
    const given = withServers(servers, options);
    const all = { service, ...given };
    const discovery = natsDiscovery(all);
    const server = serversOf(given.url ?? given.servers ?? defaults.url);
    return { discovery, source: sourceOf({ server, prefix: options.prefix ?? defaults.prefix, service: all.service }) };
  },
};

const kubernetes: Mechanism = {
  example: "k8s:shop/orders",
  whenEmpty: "The API server responded, and the service has no pods, or does not exist in this namespace.",
  async open({ servers, path }, options) {
    const { kubernetesDiscovery } = await import("@rollcall/kubernetes");
    const [, namespace, name = ""] = /^(?:(.*)\/)?(.*)$/s.exec([...servers, path].join("/")) ?? [];
    // With a selector there is no service, and what is left is the namespace.
    const all: Options = Reflect.has(options, "labelSelector")
      ? { ...(name && { namespace: name }), ...options }
      : { service: name, ...(namespace && { namespace }), ...options };
    const source = sourceOf({
      kubeconfig: pathOf(all.kubeconfig ?? process.env.KUBECONFIG),
      context: all.context ?? "(current)",
      namespace: all.namespace ?? "(of the context)",
      labels: typeof all.labelSelector === "object" ? JSON.stringify(all.labelSelector) : all.labelSelector,
      service: all.service,
    });
    return { discovery: kubernetesDiscovery(all), source };
  },
};

const http: Mechanism = {
  example: "https://registry.example/targets?service=orders",
  whenEmpty: "The server responded with an empty list.",
  async open({ path }, options) {
    if (!/^\w+:\/\/[^/]*\//.test(path)) {
      throw new UsageError(
        "an HTTP URL needs the path of its listing; for a registry write consul:SERVICE?url=URL or etcd:SERVICE?url=URL",
      );
    }
    const { httpDiscovery } = await import("@rollcall/http");
    return { discovery: httpDiscovery({ url: path, ...options }) };
  },
};

/** By scheme. A further mechanism is one more entry here. */
export const MECHANISMS: Readonly<Record<string, Mechanism>> = {
  consul: {
    example: "consul://127.0.0.1:8500/orders",
    whenEmpty: "Consul responded, and has no instance of this service that passes its checks.",
    async open(locator, options) {
      const { consulDiscovery, CONSUL_DEFAULTS: defaults } = await import("@rollcall/consul");
      const [url] = urlsOf(locator, 8500);
      const all = { service: locator.path, ...(url && { url }), ...options };
      const server = serversOf(all.url ?? (process.env.CONSUL_HTTP_ADDR || defaults.url));
      const { datacenter, partition, namespace, tag } = options;
      const source = sourceOf({ server, datacenter, partition, namespace, tag, service: all.service });
      return { discovery: consulDiscovery(all), source };
    },
  },
  etcd: {
    example: "etcd://10.0.0.7:2379,10.0.0.8:2379/orders",
    whenEmpty: "etcd responded, and has no key for this service below the prefix.",
    credentials: ({ name, password }) => ({ auth: { username: name, password } }),
    async open(locator, options) {
      const { etcdDiscovery, ETCD_DEFAULTS: defaults } = await import("@rollcall/etcd");
      const given = withServers(urlsOf(locator, 2379), options);
      const all = { service: locator.path, ...given };
      const { srv, prefix = defaults.prefix } = options;
      const server = srv === undefined ? serversOf(given.url ?? given.urls ?? defaults.url) : `(SRV records of ${srv})`;
      return { discovery: etcdDiscovery(all), source: sourceOf({ server, prefix, service: all.service }) };
    },
  },
  nats,
  ws: nats,
  wss: nats,
  postgres,
  postgresql: postgres,
  redis,
  rediss: redis,
  dns: {
    example: "dns:_rollcall._tcp.orders.example or dns:orders.example:7000",
    whenEmpty: "The server responded, and the name does not exist or has no records of this kind.",
    async open({ servers, path }, options) {
      const { dnsDiscovery } = await import("@rollcall/dns");
      const [name = "", port] = path.split(/:(.*)/s);
      const target = { name, ...(port !== undefined && { port: Number(port) }) };
      const given = withServers(servers, options);
      const all = { ...target, ...given };
      const source = sourceOf({ server: given.url ?? given.servers ?? "(of the system)", name: all.name });
      return { discovery: dnsDiscovery(all), source };
    },
  },
  mdns: {
    example: "mdns:orders",
    whenEmpty: "No node on the local network responded. Routers and most container networks do not forward multicast.",
    async open({ path }, options) {
      const { mdnsDiscovery } = await import("@rollcall/mdns");
      return { discovery: mdnsDiscovery({ service: path, ...options }) };
    },
  },
  k8s: kubernetes,
  kubernetes,
  ecs: {
    example: "ecs:shop/orders?region=eu-west-1",
    whenEmpty: "ECS responded, and has no such task with an address that is not stopping.",
    async open({ servers, path }, options) {
      const { ecsDiscovery } = await import("@rollcall/aws");
      // The ARN of a cluster contains a slash.
      const [, cluster, service] = /^(arn:[^/]*\/[^/]*|[^/]*)\/?(.*)$/s.exec([...servers, path].join("/")) ?? [];
      const named = { ...(cluster && { cluster }), ...(service && { service: service.split(",") }) };
      return { discovery: ecsDiscovery({ ...named, ...options }) };
    },
  },
  ec2: {
    example: "ec2:cluster=orders?region=eu-west-1",
    whenEmpty: "EC2 responded, and has no pending or running instance with these tags in this region.",
    async open({ path }, options) {
      const { ec2Discovery } = await import("@rollcall/aws");
      const written = path.split(",").map((tag) => tag.split(/=(.*)/s, 2));
      // A repeated key allows several values.
      const valuesOf = (key?: string) => written.filter(([name]) => name === key).map(([, value]) => value);
      const tags = Object.fromEntries(written.map(([key]) => [key, valuesOf(key)]));
      return { discovery: ec2Discovery({ tags, ...options }) };
    },
  },
  cloudmap: {
    example: "cloudmap:shop.local/orders?region=eu-west-1",
    whenEmpty: "Cloud Map responded, and has no instance of this service in this namespace.",
    async open({ servers, path }, options) {
      const { cloudMapDiscovery } = await import("@rollcall/aws");
      const [namespace = "", service = ""] = [...servers, path].join("/").split(/\/(.*)/s);
      return { discovery: cloudMapDiscovery({ namespace, service: service.split(","), ...options }) };
    },
  },
  http,
  https: http,
  exec: {
    example: "'exec:discover -q addrs provider=gce tag_value=orders?defaultPort=7337'",
    whenEmpty: "The program exited with code 0, and printed no address.",
    async open({ path }, options) {
      const { execDiscovery } = await import("@rollcall/exec");
      const words = path.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
      const command = words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2"));
      return { discovery: execDiscovery({ command, ...options }) };
    },
  },
  static: {
    example: "static:10.0.0.7:7000,10.0.0.8:7000 or static:?file=nodes.txt",
    whenEmpty: "The list can be read, and has no entries.",
    async open({ path }, options) {
      const { staticDiscovery } = await import("@rollcall/static");
      // The adapter says what is missing or too much.
      if (path === "") return { discovery: staticDiscovery(options as { file: string }) };
      return { discovery: staticDiscovery(path.split(","), options) };
    },
  },
};
