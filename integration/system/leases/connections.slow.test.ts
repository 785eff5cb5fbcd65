import { once } from "node:events";
import { readFile } from "node:fs/promises";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { faultProxy } from "@rollcall/conformance";
import { consulDiscovery, consulLease } from "@rollcall/consul";
import { sleep, systemClock } from "@rollcall/core";
import { etcdDiscovery, etcdLease } from "@rollcall/etcd";
import { describe, expect, it } from "vitest";
import { ConsulClient } from "../../adapters/consul/consul-client.ts";
import { consul } from "../../adapters/consul/program.ts";
import { EtcdClient } from "../../adapters/etcd/etcd-client.ts";
import { etcdOld } from "../../adapters/etcd/versions.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";

const service = "orders";
const SELF = { host: "10.77.0.1", port: 7001 };
/** Far less than the time-outs that would close a connection anyway. */
const SOON = { timeout: 1_000 };

interface Access {
  readonly tls?: () => Promise<object>;
}

const { program: etcd } = await etcdOld();
const registries = [
  {
    name: "etcd",
    program: etcd,
    start: () => EtcdServer.start(etcd as Program),
    discovery: (url: string, more: Access = {}) => etcdDiscovery({ service, url, ...more }),
    lease: (url: string, more: Access = {}) => etcdLease({ service, url, ttlMs: 60_000, ...more }),
    async leftOn(port: number) {
      const client = new EtcdClient(port);
      return (await client.etcd3.leaseClient.leaseLeases().finally(() => client.close())).leases;
    },
  },
  {
    name: "Consul",
    program: consul,
    start: () => ConsulServer.start(consul as Program),
    discovery: (url: string, more: Access = {}) => consulDiscovery({ service, url, checkIntervalMs: 100, ...more }),
    lease: (url: string, more: Access = {}) => consulLease({ service, url, ttlMs: 60_000, ...more }),
    leftOn: (port: number) => new ConsulClient(`http://127.0.0.1:${port}`).ask("GET", "session/list"),
  },
];

for (const { name, program, start, discovery, lease, leftOn } of registries) {
  describe.skipIf(!program)(`the connections to ${name}`, () => {
    it("are closed after dispose, if the server hangs while a node is announced and holds a key", async () => {
      await using server = await start();
      await using door = await faultProxy({ port: server.port });
      const url = `http://127.0.0.1:${door.port}`;
      const [ours, leases] = [discovery(url), lease(url)];
      await ours.announce(SELF);
      await leases.acquire("billing", { owner: "a" });
      door.stall();
      if (name === "Consul") await expect.poll(() => door.withheld).toBeGreaterThan(0);
      await Promise.all([ours[Symbol.asyncDispose](), leases[Symbol.asyncDispose]()]);
      await expect.poll(() => door.connections, { timeout: 500 }).toBe(0);
    });

    it("leave nothing on the server of attempts that are given up at any step", async () => {
      await using server = await start();
      await using door = await faultProxy({ port: server.port });
      await using leases = lease(`http://127.0.0.1:${door.port}`);
      await leases.check?.();
      door.delay(20);
      for (let afterMs = 10; afterMs < 200; afterMs += 20) {
        const signal = AbortSignal.timeout(afterMs);
        await (await leases.acquire(`key-${afterMs}`, { owner: "a", signal }).catch(() => undefined))?.release();
      }
      // Sessions and etcd leases would expire after a minute.
      await expect.poll(() => leftOn(server.port), { timeout: 20_000 }).toEqual([]);
    });

    it("do not pile up while the server hangs", async () => {
      await using server = await start();
      await using door = await faultProxy({ port: server.port });
      await using leases = lease(`http://127.0.0.1:${door.port}`);
      door.stall();
      for (let attempt = 0; attempt < 10; attempt++) {
        await expect(leases.acquire("billing", { owner: "a", signal: AbortSignal.timeout(30) })).rejects.toThrow();
      }
      await expect.poll(() => door.connections, SOON).toBe(0);
      await door.open();
      expect(await leftOn(server.port)).toEqual([]);
    });

    it("send the server name, and fail with a code while a certificate file is missing", async () => {
      const names: string[] = [];
      const SNICallback = (servername: string, done: (error: Error) => void) => {
        names.push(servername);
        done(new Error("no certificate"));
      };
      await using front = createServer({ SNICallback }).listen(0, "localhost");
      await once(front, "listening");
      const url = `https://localhost:${(front.address() as AddressInfo).port}`;
      let file = "missing.pem";
      const tls = async () => ({ ca: file ? await readFile(file) : undefined });
      await using ours = discovery(url, { tls });
      await using leases = lease(url, { tls });
      const requests = [() => ours.lookup(), () => ours.announce(SELF), () => leases.acquire("a", { owner: "a" })];
      for (const ask of requests) await expect(ask()).rejects.toMatchObject({ code: "MISCONFIGURED", retryable: true });
      file = "";
      for (const ask of requests) {
        names.length = 0;
        await expect(ask()).rejects.toThrow();
        expect(names[0]).toBe("localhost");
      }
    });
  });
}

describe("a time-out in the options", () => {
  it.skipIf(!etcd)("lets a lookup in etcd take longer than the default of discoveries", async () => {
    await using server = await EtcdServer.start(etcd as Program);
    await using door = await faultProxy({ port: server.port });
    await using ours = etcdDiscovery({ service, url: `http://127.0.0.1:${door.port}`, timeoutMs: 30_000 });
    door.delay(1_700);
    expect(await ours.lookup()).toEqual([]);
  });

  it.skipIf(!etcd || !consul)("lets a request of a lease take longer than five seconds", async () => {
    await using etcdServer = await EtcdServer.start(etcd as Program);
    await using consulServer = await ConsulServer.start(consul as Program);
    await using toEtcd = await faultProxy({ port: etcdServer.port });
    await using toConsul = await faultProxy({ port: consulServer.port });
    const shared = { service, ttlMs: 60_000 };
    await using a = etcdLease({ ...shared, url: `http://127.0.0.1:${toEtcd.port}`, timeoutMs: 14_000 });
    await using b = consulLease({ ...shared, url: `http://127.0.0.1:${toConsul.port}`, timeoutMs: 14_000 });
    for (const door of [toEtcd, toConsul]) door.stall();
    const checking = Promise.allSettled([a.check?.(), b.check?.()]);
    await sleep(systemClock, 5_200);
    for (const door of [toEtcd, toConsul]) await door.open();
    expect(await checking).toMatchObject([{ status: "fulfilled" }, { status: "fulfilled" }]);
  });

  it.skipIf(!consul)("ends the idle connections to a silent server of Consul, too", async () => {
    await using server = await ConsulServer.start(consul as Program);
    await using door = await faultProxy({ port: server.port });
    await using leases = consulLease({ service, url: `http://127.0.0.1:${door.port}` });
    await Promise.all([leases.check?.(), leases.check?.(), leases.check?.()]);
    door.drop();
    await expect(leases.check?.()).rejects.toMatchObject({ code: "TIMED_OUT" });
    await leases.check?.();
  });
});
