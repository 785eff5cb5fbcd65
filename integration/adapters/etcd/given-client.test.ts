import { systemClock } from "@rollcall/core";
import { etcdBackend, etcdDiscovery, etcdLease } from "@rollcall/etcd";
import { Etcd3 } from "etcd3";
import { describe, expect, it } from "vitest";
import { Etcd3Requests } from "../../../adapters/etcd/src/api/etcd3-requests.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { until } from "../../harness/until.ts";
import { EtcdClient } from "./etcd-client.ts";
import { etcdVersions } from "./versions.ts";

const SELF = { host: "10.77.0.1", port: 7001, id: "node-1" };
const OTHER = { host: "10.77.0.1", port: 7002, id: "node-2" };
const ORDERS = { username: "orders", password: "password-of-orders" };

for (const { name, program } of await etcdVersions()) {
  describe.skipIf(!program)(`a client of etcd3 with ${name}`, { concurrent: true }, () => {
    async function begin(onEnd: Cleanup) {
      const server = await EtcdServer.start(program as Program);
      onEnd(() => server[Symbol.asyncDispose]());
      const admin = new EtcdClient(server.port);
      onEnd(() => admin.close());
      // With several hosts, the adapter relies on `lib/connection-pool.js` of etcd3. The conformance suite has one host.
      const hosts = [`127.0.0.1:${server.port}`, `localhost:${server.port}`];
      const open = (auth?: typeof ORDERS) => {
        const client = new Etcd3({ hosts, ...(auth && { auth }) });
        onEnd(() => client.close());
        const times = { ttlMs: 3_000, progressMs: 1_000, timeoutMs: IN_TIME_MS };
        const discovery = etcdDiscovery({ service: "orders", client, ...times });
        onEnd(() => discovery[Symbol.asyncDispose]());
        return { client, discovery };
      };
      return { server, admin, open };
    }

    it("gives its hosts as hints for the address of a node", async ({ onTestFinished, signal }) => {
      const { open, server } = await begin(onTestFinished);
      const registryHosts = [`127.0.0.1:${server.port}`, `localhost:${server.port}`];
      expect(await open().discovery.addressHints?.({ port: 0, signal })).toEqual({ registryHosts });
    });

    // lib/namespace.js of etcd3 1.1 keeps the prefix in the member `prefix`, and its `kv` does not apply it.
    it("keeps all keys in its namespace with useNamespace, and demands a choice", async ({ onTestFinished }) => {
      const { client } = (await begin(onTestFinished)).open();
      const open = (name: string, more = {}) =>
        etcdBackend({ client: client.namespace("東京/").namespace(name), timeoutMs: IN_TIME_MS, ...more }).open({
          system: "orders",
        });
      expect(() => open("unused/")).toThrow("To keep the present keys, which lie outside it, set useNamespace: false");
      await using staging = open("staging/", { useNamespace: true });
      await using production = open("production/", { useNamespace: true });
      await using unused = open("unused/", { useNamespace: false });
      await (staging.discovery as ReturnType<typeof etcdDiscovery>).announce(SELF);
      await staging.lease?.acquire("billing", { owner: "a" });
      await staging.lease?.values?.replace("record", "{}", { version: undefined });
      expect(await Promise.all([staging, production, unused].map(({ discovery }) => discovery.lookup()))).toMatchObject(
        [[SELF], [], []],
      );
      expect((await client.getAll().keys()).filter((key) => !key.startsWith("東京/staging/rollcall/"))).toEqual([]);
    });

    it("confirms a value whose write the client has sent twice", async ({ onTestFinished }) => {
      const { client } = (await begin(onTestFinished)).open();
      const send = client.kv.txn.bind(client.kv);
      client.kv.txn = (...request) => send(...request).then(() => send(...request));
      await using lease = etcdLease({ service: "orders", client, ttlMs: 60_000, timeoutMs: 10_000 });
      const version = await lease.values?.replace("record", "once", { version: undefined });
      expect(await lease.values?.read("record")).toEqual({ value: "once", version });
    });

    it("serves all operations, and stays open with the watches of the program", async ({ onTestFinished }) => {
      const { admin, open } = await begin(onTestFinished);
      const { client, discovery } = open();
      const seen: string[] = [];
      const problems: string[] = [];
      const watcher = await client.watch().key("theirs").create();
      watcher.on("put", ({ value }) => seen.push(value.toString()));
      watcher.on("disconnected", ({ message }) => problems.push(message));
      const session = discovery.subscribe()[Symbol.asyncIterator]();
      expect((await session.next()).value).toEqual([]);
      const announcement = await discovery.announce(SELF, { report: ({ message }) => problems.push(message) });
      expect((await session.next()).value).toEqual([SELF]);
      await admin.endLease("orders", SELF);
      expect((await session.next()).value).toEqual([]);
      expect((await session.next()).value).toEqual([SELF]);
      await announcement[Symbol.asyncDispose]();
      expect((await session.next()).value).toEqual([]);
      await discovery[Symbol.asyncDispose]();

      await client.put("theirs").value("still here");
      await until(() => seen.length > 0, "the watch of the program reports a change");
      expect(problems).toEqual([expect.stringContaining("has lost the key")]);
      expect(await client.leaseClient.leaseLeases()).toMatchObject({ leases: [] });
    });

    it("continues after a restart of the server, and after a compaction", async ({ onTestFinished }) => {
      const { server, admin, open } = await begin(onTestFinished);
      const { client, discovery } = open();
      await discovery.announce(SELF);
      const session = discovery.subscribe()[Symbol.asyncIterator]();
      await session.next();
      await server.process.kill();
      await expect(session.next()).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: true });
      await server.process.start();
      await until(
        () =>
          admin.put("orders", [OTHER]).then(
            () => true,
            () => false,
          ),
        "the server accepts requests",
      );
      const { header } = await client.getAll().prefix("rollcall/").exec();
      await client.kv.compact({ revision: header.revision, physical: true });
      const requests = new Etcd3Requests(
        "etcd",
        { client, withLeader: client },
        { timeoutMs: IN_TIME_MS, clock: systemClock },
      );
      const ended = new Promise((end) => requests.watch("rollcall/", undefined, 1, { answer() {}, end }));
      expect(await ended).toMatchObject({ message: expect.stringContaining("were compacted") });
      await until(
        () =>
          discovery.lookup().then(
            (listing) => listing.length === 2,
            () => false,
          ),
        "both nodes are listed",
      );
    });

    it("has the permissions of its user, and an error names what is missing", async ({ onTestFinished }) => {
      const { admin, open } = await begin(onTestFinished);
      await admin.addUser("root", "root-of-a-test");
      await admin.etcd3.user("root").addRole("root");
      await admin.addUser(ORDERS.username, ORDERS.password);
      await admin.etcd3.auth.authEnable();
      await expect(open(ORDERS).discovery.lookup()).rejects.toMatchObject({
        ...{ code: "FORBIDDEN", message: expect.stringContaining("Its user needs the permission read") },
      });
      for (const auth of [undefined, { ...ORDERS, password: "wrong" }]) {
        await expect(open(auth).discovery.lookup()).rejects.toMatchObject({
          ...{ code: "UNAUTHENTICATED", message: expect.stringContaining("Correct auth in its options") },
        });
      }
    });

    it("causes an error that is not retryable if it is closed", async ({ onTestFinished }) => {
      const { client, discovery } = (await begin(onTestFinished)).open();
      client.close();
      await expect(discovery.lookup()).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: false });
    });
  });
}
