import { parseDiscoveryUrl } from "@rollcall/core/internal";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { type EtcdBackendOptions, etcdAdapter, etcdBackend, etcdDiscovery } from "../src/index.js";
import { clientOf, MemoryEtcd } from "./support/memory-etcd.js";

const signal = new AbortController().signal;

function open(options: EtcdBackendOptions) {
  const clock = new VirtualClock(new Date("2030-01-01"));
  const backend = etcdBackend({ clock, ...options }).open({ system: "shop" });
  onTestFinished(() => backend[Symbol.asyncDispose]());
  return { backend, clock };
}

describe("a backend", () => {
  it.each<[EtcdBackendOptions, string, string]>([
    [{}, "rollcall/shop/1", "rollcall/shop.leases/list"],
    [{ service: null as never, lease: false as never }, "rollcall/shop/1", "rollcall/shop.leases/list"],
    [{ service: "orders", prefix: "eu" }, "eu/orders/1", "eu/orders.leases/list"],
    [{ folder: "stock.rpc/", lease: { prefix: "locks" } }, "stock.rpc/1", "locks/shop.leases/list"],
  ])("with %j writes the keys %s and %s", async (options, ...keys) => {
    const etcd = new MemoryEtcd();
    const { backend } = open({ client: etcd.client(), ...options });
    await (backend.discovery as ReturnType<typeof etcdDiscovery>).announce({ host: "10.0.0.1", port: 1, id: "1" });
    await backend.lease?.values?.replace("list", "", { version: undefined });
    expect(Object.keys(etcd.values)).toEqual(keys);
  });

  it.each<[object, string]>([
    [{ service: "a/b" }, "etcdBackend: service must be"],
    [{ ttlMs: 2_500 }, "etcdBackend: ttlMs must be"],
    [{ folder: "stock.rpc" }, "etcdBackend: folder must be"],
    [{ folder: "stock/rpc" }, "etcdBackend: folder must be"],
    [{ client: {} }, "etcdBackend: client must be"],
    [{ lease: "yes" }, "etcdBackend: lease must be"],
    [{ lease: { ttlMs: 4_000 } }, "etcdBackend: lease: ttlMs must be"],
  ])("refuses %j before the system starts", (options, message) => {
    expect(() => etcdBackend(options)).toThrow(message);
  });
});

describe("the check of a backend's setup", () => {
  const cluster = (fields: Partial<MemoryEtcd> = {}) => Object.assign(new MemoryEtcd(), { revision: 5 }, fields);
  const silent = () => cluster({ before: () => new Promise(() => {}) });
  const down = () => cluster({ before: () => Promise.reject(new Error("it is down")) });
  const checked = (clusters: Record<string, MemoryEtcd>) => {
    const { backend, clock } = open({ client: clientOf(clusters) });
    return { clock, reason: backend.checkSetup?.(signal) };
  };

  it.each([
    ["another id", { cluster: 2 }],
    ["the same id and a lower revision", { revision: 4 }],
    ["the same id and a higher revision", { revision: 6 }],
  ])("refuses a server with %s, and does not wait for a silent one", async (_, fields) => {
    const { clock, reason } = checked({ c: cluster(), a: silent(), b: cluster(fields) });
    expect(await reason).toMatch(/\(b\) and .*\(c\) belong to two etcd clusters.*List only the members/);
    expect(clock.pending).toBe(0);
  });

  it.each([0, 1])(
    "accepts the members of a cluster with %i writes between the reads, beside a failed one",
    async (writes) => {
      const etcd = cluster();
      etcd.put("rollcall/shop.leases/list", "");
      etcd.before = () => (etcd.revision += writes);
      expect(await checked({ a: etcd, b: etcd, c: down() }).reason).toBeUndefined();
    },
  );

  it("rejects if no server responds, and asks nothing of a single server", async () => {
    await expect(checked({ a: down(), b: down() }).reason).rejects.toThrow();
    expect(await checked({ a: down() }).reason).toBeUndefined();
  });

  it("looks at the servers of the leases", async () => {
    const client = clientOf({ a: cluster(), b: cluster({ cluster: 2 }) });
    const { backend } = open({ client: cluster().client(), lease: { client } });
    expect(await backend.checkSetup?.(signal)).toContain("two etcd clusters");
  });
});

describe("the description of a discovery", () => {
  it.each<[object, string, string[]]>([
    [{ url: "http://a:1,http://b:2" }, "http://a:1, http://b:2", ["http://a:1", "http://b:2"]],
    [{ srv: "shop.test" }, "the servers in the SRV records of shop.test", []],
    [{ srv: "shop.test", srvName: "eu" }, "the servers in the SRV records of shop.test (srvName: eu)", []],
    [{ client: new MemoryEtcd().client("a:1", "b:2") }, "a:1, b:2", ["a:1", "b:2"]],
    [{ client: { kv: {} } }, "the servers of the option client", []],
  ])("names its servers: %#", async (options, servers, registryHosts) => {
    await using discovery = etcdDiscovery({ service: "orders", ...options });
    expect(discovery.describeQuery?.()).toBe(`etcd at ${servers} for the keys below rollcall/orders/`);
    expect(await discovery.addressHints?.({ port: 1, signal })).toEqual({ registryHosts });
  });

  it.each([
    ["etcd:orders", { server: ["http://127.0.0.1:2379"], prefix: "rollcall", service: "orders" }],
    ["etcd://a,b:2/orders?prefix=eu", { server: ["http://a:2379", "http://b:2"], prefix: "eu", service: "orders" }],
    ["etcd:orders?srv=shop.test&folder=stock.rpc/", { server: "(SRV records of shop.test)", folder: "stock.rpc/" }],
  ])("names the source of %s", (url, source) => {
    expect(etcdAdapter.source?.(parseDiscoveryUrl(url, etcdAdapter))).toEqual(source);
  });
});

it.each<[object, number]>([
  [{ url: "http://a" }, 25_000],
  [{ url: "http://a,http://b" }, 35_000],
  [{ url: "http://a,http://b", auth: { username: "a", password: "b" } }, 55_000],
  [{ srv: "shop.test" }, 105_000],
  [{ client: new MemoryEtcd().client("a", "b", "c") }, 35_000],
])("the timeout of a lookup leaves room for that of each request: %#", async (options, timeoutMs) => {
  await using discovery = etcdDiscovery({ service: "orders", timeoutMs: 10_000, ...options });
  expect(discovery.timeoutMs).toBe(timeoutMs);
});
