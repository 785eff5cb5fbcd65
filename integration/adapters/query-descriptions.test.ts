/**
 * Operators compare the warnings of two nodes that do not find each other. So two discoveries with different listings have
 * to describe their queries differently, and without secrets.
 */
import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import { ServiceDiscoveryClient } from "@aws-sdk/client-servicediscovery";
import { createClient, createCluster } from "@redis/client";
import { cloudMapDiscovery, ec2Discovery, ecsDiscovery } from "@rollcall/aws";
import { consulDiscovery } from "@rollcall/consul";
import type { ServiceDiscovery } from "@rollcall/core";
import { dnsDiscovery } from "@rollcall/dns";
import { etcdBackend, etcdDiscovery } from "@rollcall/etcd";
import { execDiscovery } from "@rollcall/exec";
import { httpDiscovery } from "@rollcall/http";
import { kubernetesDiscovery } from "@rollcall/kubernetes";
import { mdnsDiscovery } from "@rollcall/mdns";
import { mongodbDiscovery } from "@rollcall/mongodb";
import { mysqlDiscovery } from "@rollcall/mysql";
import { type NatsClient, natsDiscovery } from "@rollcall/nats";
import { postgresDiscovery } from "@rollcall/postgres";
import { redisDiscovery } from "@rollcall/redis";
import { sqliteBackend } from "@rollcall/sqlite";
import { staticDiscovery } from "@rollcall/static";
import Consul from "consul";
import { Etcd3 } from "etcd3";
import { Cluster, Redis } from "ioredis";
import { MongoClient } from "mongodb";
import { createPool } from "mysql2";
import pg from "pg";
import { createClient as createClient4 } from "redis-client-4";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { temporaryFolder } from "../harness/cleanup.ts";

/** Stands for each user, password, token and argument. */
const SECRET = "hush";
const LOGIN = `${SECRET}:${SECRET}@`;
const service = "orders";

/** A function, because some clients must be created within a test. Each discovery has another listing than all others. */
type Variants = () => readonly ServiceDiscovery[];

/** One discovery with the base options, and one for each change of them. */
function varied<Options>(
  create: (options: Options) => ServiceDiscovery,
  base: NoInfer<Options>,
  ...changes: NoInfer<Partial<Options>>[]
): ServiceDiscovery[] {
  return [{}, ...changes].map((change) => create({ ...base, ...change }));
}

const urls = (...all: string[]) => all.map((url) => ({ url }));
const credentials = { accessKeyId: SECRET, secretAccessKey: SECRET };
const AWS_CHANGES = [{ region: "us-east-1" }, { port: 1 }, ...urls(`http://a:1/?${SECRET}`, "http://a:2")];
const lazy = { lazyConnect: true, password: SECRET };
const sentinels = [{ host: "a", port: 26379 }];

const ADAPTERS: Record<string, Variants> = {
  aws: () => [
    ...varied(
      cloudMapDiscovery,
      { service, namespace: "shop", region: "eu-west-1", credentials },
      ...AWS_CHANGES,
      { namespace: "staging" },
      { service: [service, "mail"] },
    ),
    ...varied(
      ec2Discovery,
      { tags: { app: service }, region: "eu-west-1", credentials },
      ...AWS_CHANGES,
      { tags: { app: [service, "mail"] } },
      { filters: { "vpc-id": "vpc-1" } },
    ),
    ...varied(
      ecsDiscovery,
      { region: "eu-west-1", credentials },
      ...AWS_CHANGES,
      { cluster: "shop" },
      { cluster: "staging" },
      { service },
      { family: service },
    ),
  ],
  consul: () => [
    ...varied(
      consulDiscovery,
      { service, url: `http://${LOGIN}a:1`, token: SECRET },
      ...urls("http://a:2", "http://a:1,http://b:1", "unix:///run/consul.sock"),
      ...["service", "datacenter", "namespace", "partition", "peer", "tag", "filter"].map((name) => ({ [name]: "x" })),
      { passingOnly: false },
      { passingOnly: true, tag: ["x", "y"] },
    ),
    ...[
      { port: 1 },
      { port: 2 },
      { port: 1, defaults: { dc: "x", token: SECRET } },
      { port: 1, defaults: { partition: "x" } },
      { port: 1, headers: { "X-Consul-Namespace": "x" } },
    ].map((options) => consulDiscovery({ service, client: new Consul({ host: "c", ...options }) })),
  ],
  dns: () =>
    varied(
      dnsDiscovery,
      { name: service },
      { name: "mail" },
      { port: 1 },
      { port: 2 },
      { type: "A" },
      { ndots: 5 },
      { searchDomains: ["shop.test"] },
      { searchDomains: ["staging.test"] },
      { resolvConf: "/etc/other.conf" },
      ...urls("127.0.0.1:53", "127.0.0.1:54"),
    ),
  etcd: () =>
    varied(
      etcdDiscovery,
      { service },
      { service: "mail", auth: { username: SECRET, password: SECRET } },
      { prefix: "staging" },
      ...urls("http://a:1", "http://a:2"),
      { srv: "shop.test" },
      { srv: "staging.test" },
      { srv: "shop.test", srvName: "x" },
      { client: new Etcd3({ hosts: "c:1", auth: { username: SECRET, password: SECRET } }) },
      { client: new Etcd3({ hosts: "c:2" }) },
      { client: new Etcd3({ hosts: "c:1" }).namespace("staging/"), useNamespace: true },
    ),
  exec: () =>
    varied(
      execDiscovery,
      { command: ["/opt/shop/nodes", SECRET], env: { REGION: SECRET } },
      { command: ["/opt/staging/nodes", SECRET] },
      { command: [`nodes --key ${SECRET}`] },
      { cwd: "/opt/staging" },
      { defaultPort: 1 },
    ),
  http: () =>
    varied(
      httpDiscovery,
      { url: `http://${LOGIN}a:1/shop?${SECRET}#${SECRET}`, headers: { "x-key": SECRET } },
      ...urls("http://a:1/staging?x", "http://a:2/shop?x", "https://a:1/shop?x"),
      { socketPath: "/run/a.sock" },
      { defaultPort: 1 },
    ),
  kubernetes: () => [
    ...varied(
      kubernetesDiscovery,
      { service },
      ...["service", "namespace", "context", "kubeconfig", "portName"].map((name) => ({ [name]: "x" })),
      { port: 1 },
      { includeNotReady: false },
      { addressFamily: "IPv6" },
    ),
    ...varied(kubernetesDiscovery, { labelSelector: "app=orders" }, { labelSelector: { app: "mail" } }),
  ],
  mdns: () => varied(mdnsDiscovery, { service }, { service: "mail" }, { port: 1 }, { interfaces: ["eth1"] }),
  mongodb: () => [
    ...varied(
      mongodbDiscovery,
      { service, url: `mongodb://${LOGIN}a/shop?tls=true&tlsCertificateKeyFilePassword=${SECRET}&appName=${SECRET}` },
      ...urls("mongodb://a", "mongodb://a/?dbName=x", "mongodb://a:1/shop", "mongodb+srv://a/shop"),
      { service: "mail" },
      { database: "staging" },
      { collectionPrefix: "staging" },
    ),
    ...["c:1/shop", "c:2/shop", "c:1/staging"].map((rest) =>
      mongodbDiscovery({ service, client: new MongoClient(`mongodb://${LOGIN}${rest}`) }),
    ),
  ],
  mysql: () => [
    ...varied(
      mysqlDiscovery,
      { service, url: `mysql://${LOGIN}a/shop` },
      ...urls("mysql://me@a/staging", "mysql://me@a:1/shop", "mysql://me@a/shop?socket=/run/a.sock"),
      { service: "mail" },
      { tablePrefix: "staging" },
    ),
    ...["c:1/shop", "c:2/shop", "c:1/staging", "c:1"].map((rest) =>
      mysqlDiscovery({ service, pool: createPool(`mysql://${LOGIN}${rest}`) }),
    ),
  ],
  nats: () =>
    varied(
      natsDiscovery,
      { service },
      { service: "mail", auth: { token: SECRET } },
      { prefix: "staging" },
      ...urls("a:1", "a:2", "ws://a:1/shop", "ws://a:1/staging"),
      ...["c:1", "c:2", ""].map((server) => ({ client: { getServer: () => server } as NatsClient })),
    ),
  postgres: () =>
    varied(
      postgresDiscovery,
      { service },
      ...urls(`postgres://${LOGIN}a`, "postgres://a/shop", "postgres://a/staging", "postgres://a:1/shop"),
      ...urls("postgres://a/shop?schema=x", `postgres://a/shop?options=-c%20search_path%3Dy%20-c%20my.id%3D${SECRET}`),
      ...urls("postgres://a,[::1]/shop", "postgres:///shop?host=/run/postgresql"),
      ...["service", "schema", "table"].map((name) => ({ [name]: "x" })),
      ...["c:1/shop", "c:2/shop", "c:1/staging", `c:1/shop?passfile=${SECRET}`].map((rest) => ({
        pool: new pg.Pool({ connectionString: `postgres://${LOGIN}${rest}` }),
      })),
      ...[{}, { port: 1 }, { database: "staging" }, { options: "-c search_path=x" }].flatMap((change) => [
        { pool: new pg.Pool({ host: "d", database: "shop", user: SECRET, password: SECRET, ...change }) },
        { pool: new pg.Client({ host: "e", database: "shop", user: SECRET, password: SECRET, ...change }) },
      ]),
    ),
  redis: () =>
    varied(
      redisDiscovery,
      { service },
      ...urls(`redis://${LOGIN}a`, "redis://a/3", "redis://a:1"),
      ...["service", "prefix", "keyPrefix"].map((name) => ({ [name]: "x" })),
      ...[
        createClient({ url: `redis://${LOGIN}c:1` }),
        createClient({ url: "redis://c:2" }),
        createClient({ url: "redis://c:1", database: 3 }),
        createClient({ url: "redis://c:1", keyPrefix: "x" }),
        createClient({ socket: { host: "c", port: 3 } }),
        createClient({ socket: { path: "/run/a.sock", tls: false } }),
        createClient4({ url: `redis://${LOGIN}c:4/3` }),
        createCluster({ rootNodes: [{ url: `redis://${LOGIN}d:1` }] }),
        createCluster({ rootNodes: [{ socket: { host: "d", port: 2 } }] }),
        ...[{}, { port: 1 }, { db: 3 }, { keyPrefix: "x" }].map(
          (change) => new Redis({ host: "e", ...lazy, ...change }),
        ),
        ...["shop", "staging"].map(
          (name) => new Redis({ ...lazy, sentinels, name, failoverDetector: true, sentinelCommandTimeout: 1000 }),
        ),
        ...[`redis://${LOGIN}f:1`, { host: "f", port: 2 }, 3].map((seed) => new Cluster([seed], { lazyConnect: true })),
      ].map((client) => ({ client })),
    ),
  sqlite: () =>
    [
      { path: "shop.db", system: service },
      { path: "staging.db", system: service },
      { path: "shop.db", system: "mail" },
    ].map(({ path, system }) => sqliteBackend({ path }).open({ system }).discovery),
  static: () => [
    ...[[], ["a:1", "b:1", "c:1"], ["a:1", "b:1", "d:1"]].map((list) => staticDiscovery(list)),
    ...[1, 2].map((defaultPort) => staticDiscovery(["a"], { defaultPort })),
    ...[{ env: "SHOP" }, { env: "STAGING" }, { env: "SHOP", defaultPort: 1 }].map((options) =>
      staticDiscovery(options),
    ),
    ...["shop.txt", "staging.txt", "shop/*.txt", "staging/*.txt"].map((file) => staticDiscovery({ file })),
  ],
};

describe("the description of a query", () => {
  it("is tested for each adapter", () => {
    const folders = readdirSync(new URL("../../adapters", import.meta.url), { withFileTypes: true });
    const adapters = folders.filter((entry) => entry.isDirectory()).map(({ name }) => name);
    expect(Object.keys(ADAPTERS)).toEqual(adapters.sort());
  });

  it.each(Object.entries(ADAPTERS))(
    "of %s tells listings apart, has no secret, and needs no request",
    (_, variants) => {
      const connect = vi.spyOn(Socket.prototype, "connect").mockImplementation(() => {
        throw new Error("The description has opened a connection");
      });
      onTestFinished(() => connect.mockRestore());
      const descriptions = variants().map((discovery) => String(discovery.describeQuery?.()));

      expect(descriptions.filter((each, index) => descriptions.indexOf(each) < index)).toEqual([]);
      expect(descriptions.filter((each) => each.includes(SECRET))).toEqual([]);
      expect(descriptions.filter((each) => /undefined|\[object|NaN| {2}/.test(each))).toEqual([]);
      expect(connect).not.toHaveBeenCalled();
    },
  );

  it("of an etcd backend names each URL of a string with commas", async () => {
    await using parts = etcdBackend({ url: "http://a:1, http://b:2" }).open({ system: service });
    expect(parts.discovery.describeQuery?.()).toBe(
      "etcd at http://a:1, http://b:2 for the keys below rollcall/orders/",
    );
  });

  it("of Kubernetes names the server and the namespace of the kubeconfig after the first lookup", async () => {
    const server = await serve({ metadata: { resourceVersion: "1" }, items: [] });
    const kubeconfig = join(temporaryFolder("kubeconfig", onTestFinished), "config");
    const config = {
      "current-context": "x",
      contexts: [{ name: "x", context: { cluster: "x", namespace: "staging" } }],
      clusters: [{ name: "x", cluster: { server: server.replace("//", `//${LOGIN}`) } }],
    };
    writeFileSync(kubeconfig, JSON.stringify(config));
    await using discovery = kubernetesDiscovery({ service, kubeconfig });
    await discovery.lookup();
    expect(discovery.describeQuery?.()).toContain(
      `at ${server} (kubeconfig: ${kubeconfig}) for the pods of the service orders in the namespace staging,`,
    );
  });

  it("of AWS names the region and the endpoint of a given client after the first lookup", async () => {
    const endpoint = await serve({ Instances: [] });
    const client = new ServiceDiscoveryClient({ region: "eu-west-3", endpoint, credentials, disableHostPrefix: true });
    onTestFinished(() => client.destroy());
    await using discovery = cloudMapDiscovery({ service, namespace: "shop", client });
    expect(discovery.describeQuery?.()).toContain("AWS Cloud Map in the region of the option client for");
    await discovery.lookup();
    expect(discovery.describeQuery?.()).toContain(`AWS Cloud Map at ${endpoint} in the region eu-west-3 for`);
  });
});

/** Responds to each request with the same JSON. Resolves with its URL. */
async function serve(body: object): Promise<string> {
  const server = createServer((_, response) => {
    response.writeHead(200, { "content-type": "application/json", connection: "close" }).end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
