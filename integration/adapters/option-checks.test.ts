/** Each factory checks its options when it is called. No test here connects. */
import { consulBackend } from "@rollcall/consul";
import type { Backend } from "@rollcall/core/backend";
import { etcdBackend, etcdDiscovery, etcdLease } from "@rollcall/etcd";
import { kubernetesBackend } from "@rollcall/kubernetes";
import { mongodbBackend } from "@rollcall/mongodb";
import { mysqlBackend } from "@rollcall/mysql";
import { natsDiscovery } from "@rollcall/nats";
import { postgresBackend } from "@rollcall/postgres";
import { sqliteBackend } from "@rollcall/sqlite";
import { afterEach, describe, expect, it, vi } from "vitest";

type Factory = (options: never) => unknown;

const POSTGRES = "postgres://127.0.0.1:1/shop";
/** Each backend with the options that it requires. */
const BACKENDS = {
  consulBackend: [consulBackend, {}],
  etcdBackend: [etcdBackend, {}],
  kubernetesBackend: [kubernetesBackend, {}],
  mongodbBackend: [mongodbBackend, { url: "mongodb://127.0.0.1:1/shop" }],
  mysqlBackend: [mysqlBackend, { url: "mysql://127.0.0.1:1/shop" }],
  postgresBackend: [postgresBackend, { url: POSTGRES }],
  sqliteBackend: [sqliteBackend, { path: "unused.db" }],
} as const satisfies Record<string, readonly [Factory, object]>;
type Name = keyof typeof BACKENDS;

/** No option accepts this value. */
const INVALID = -1.5;
const POOL = { connect() {}, on() {}, query() {} };

const create = (name: Name, options: object) =>
  BACKENDS[name][0]({ ...BACKENDS[name][1], ...options } as never) as Backend;
const start = (backend: Backend) => backend.open({ system: "shop" })[Symbol.asyncDispose]();

/** The code and the message of the error, or `accepted`. */
function outcomeOf(action: () => unknown): string {
  try {
    action();
    return "accepted";
  } catch (error) {
    return `${Object(error).code} ${Object(error).message}`;
  }
}

/** Takes the names from the error for an unknown option, so that a new option is tested, too. */
function expectEachOptionChecked(owner: string, createWith: (options: object) => unknown): void {
  const unknown = outcomeOf(() => createWith({ colour: "red" }));
  expect(unknown).toContain(`INVALID_OPTION ${owner} has no option colour; it has `);
  const names = /it has ([^.]+)/.exec(unknown)?.[1]?.split(", ") ?? [];
  for (const name of names.filter((each) => each !== "clock" && each !== "random")) {
    expect.soft(outcomeOf(() => createWith({ [name]: INVALID }))).toContain(`INVALID_OPTION ${owner}: ${name} must be`);
  }
}

afterEach(() => void vi.unstubAllEnvs());

describe("the factory of a backend", () => {
  it.each(Object.keys(BACKENDS) as Name[])(
    "%s refuses an unknown option, and an invalid value of each option",
    (name) => expectEachOptionChecked(name, (options) => create(name, options)),
  );

  it.each<Name>(["consulBackend", "etcdBackend", "kubernetesBackend"])("%s checks each option in lease, too", (name) =>
    expectEachOptionChecked(`${name}: lease`, (lease) => create(name, { lease })),
  );

  it.each<[Name, object, string]>([
    ["consulBackend", { leases: {} }, "Did you mean lease?"],
    ["consulBackend", { ttlMs: 6_000 }, "checkIntervalMs must be less than half of ttlMs"],
    ["consulBackend", { url: "http://127.0.0.1:1", tls: {} }, "url must be an https: URL"],
    ["consulBackend", { tls: { cA: "" } }, "tls has no option cA"],
    ["etcdBackend", { srvName: "blue" }, "srvName must be left out without srv"],
    [
      "etcdBackend",
      { url: "http://127.0.0.1:1", lease: { srv: "example.com" } },
      "lease: url must be left out with srv",
    ],
    ["kubernetesBackend", { port: 7337, portName: "cluster" }, "portName must be left out"],
    ["kubernetesBackend", { labelSelector: "app=shop", service: "Shop" }, "service must be"],
    ["kubernetesBackend", { lease: { timeoutMs: 9_000 } }, "lease: timeoutMs must be at most a sixth"],
    ["postgresBackend", { url: undefined, pool: POOL }, "pool must be a Pool of the package pg, not a Client"],
    ["postgresBackend", { url: undefined, pool: { ...POOL, totalCount: 0, options: { max: 1 } } }, "max is at least 2"],
    ["postgresBackend", { pool: { ...POOL, totalCount: 0 } }, "url must be left out with pool"],
    ["postgresBackend", { tls: { cA: "" } }, "tls has no option cA"],
    ["postgresBackend", { url: `${POSTGRES}?sslmode=always` }, "sslmode in url must be"],
    ["postgresBackend", { url: `${POSTGRES}?sslmod=require` }, "be spelt sslmode"],
  ])("%s refuses %j", (name, options, message) => {
    const outcome = outcomeOf(() => create(name, options));
    expect(outcome).toContain(`INVALID_OPTION ${name}`);
    expect(outcome).toContain(message);
  });

  it.each<[Name, object]>([
    ["consulBackend", { service: null, lease: null }],
    ["etcdBackend", { service: null, lease: false }],
    ["kubernetesBackend", { labelSelector: "app=shop", service: "shop" }],
    ["postgresBackend", { service: null, timeoutMs: 60_000 }],
  ])("%s accepts %j", (name, options) => start(create(name, options)));

  it.each<[Name, object, string, string, string]>([
    ["consulBackend", { tls: {} }, "CONSUL_HTTP_ADDR", "", "https://127.0.0.1:1"],
    ["consulBackend", {}, "CONSUL_HTTP_SSL", "perhaps", ""],
    ["etcdBackend", {}, "ETCDCTL_ENDPOINTS", "http://127.0.0.1:1", ""],
    ["postgresBackend", {}, "PGSSLMODE", "always", ""],
    ["postgresBackend", { url: "postgres:///shop?port=1,2" }, "PGHOST", "", "127.0.0.1,127.0.0.2"],
    ["postgresBackend", { url: `${POSTGRES}?sslnegotiation=direct&sslmode=prefer` }, "PGSSLROOTCERT", "", "system"],
    ["postgresBackend", { url: `${POSTGRES}?pgbouncer=true?sslmode=require` }, "PGSSLMODE", "", "verify-full"],
  ])(
    "%s with %j leaves %s to the start, because a program can set it later",
    async (name, options, variable, wrong, right) => {
      vi.stubEnv(variable, wrong);
      const backend = create(name, options);
      expect(outcomeOf(() => start(backend))).toContain("INVALID_OPTION");
      vi.stubEnv(variable, right);
      await start(backend);
    },
  );
});

it.each<[string, Factory]>([
  ["etcdDiscovery", etcdDiscovery],
  ["etcdLease", etcdLease],
  ["natsDiscovery", natsDiscovery],
])("%s refuses the promise of a client", (name, factory) => {
  const options = { service: "shop", client: Promise.resolve({}) };
  expect(outcomeOf(() => factory(options as never))).toContain(`INVALID_OPTION ${name}: client must be`);
});
