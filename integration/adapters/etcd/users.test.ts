import { generateKeyPairSync } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { etcdDiscovery, etcdLease } from "@rollcall/etcd";
import { describe, expect, it } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { RecordingSubscriber } from "../../harness/registries/recording-subscriber.ts";
import { RegistryFixture } from "../../harness/registries/registry-fixture.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { slowClock } from "../../harness/slow-clock.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { EtcdClient } from "./etcd-client.ts";
import { etcdRegistry } from "./registry.ts";
import { etcdVersions } from "./versions.ts";

const SERVICE = "orders";
/** Long enough for a busy server. */
const LONG_TIMEOUT = { timeoutMs: IN_TIME_MS } as const;
const ROOT = { username: "root", password: "root-of-a-test" };
const ORDERS = { username: "orders", password: "password-of-orders" };
const instance = (number: number) => ({ host: "10.77.0.1", port: 7000 + number, id: `node-${number}` });

for (const { name, program } of await etcdVersions()) {
  describe.skipIf(!program)(`users of ${name}`, { concurrent: true }, () => {
    it("log in again after a restart of the server, so that all operations continue", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(etcdRegistry(name, program as Program), onTestFinished, {
        accounts: true,
      });
      const account = fixture.server.accounts().full;
      const subscriber = fixture.follow({ account });
      const announcement = await fixture.announce(1, { account });
      await subscriber.lists([1]);
      for (const number of [2, 3]) {
        // The server keeps tokens in memory, so each restart makes them invalid.
        await fixture.server.kill();
        await fixture.server.start();
        await fixture.put([number]);
        await subscriber.lists([1, 2, 3].filter((each) => each <= number));
      }
      await announcement[Symbol.asyncDispose]();
      await subscriber.lists([2, 3]);
    });

    /** Adds the user root, and one with access to the service. */
    async function begin(
      onTestFinished: Cleanup,
      flags: readonly string[],
      beforeAuth?: (url: string) => Promise<void>,
    ) {
      const server = await EtcdServer.start(program as Program, { flags: ["--bcrypt-cost", "4", ...flags] });
      onTestFinished(() => server[Symbol.asyncDispose]());
      const client = new EtcdClient(server.port);
      await client.addUser("root", ROOT.password);
      await client.etcd3.user("root").addRole("root");
      await client.addUser(ORDERS.username, ORDERS.password, `rollcall/${SERVICE}/`);
      await beforeAuth?.(`http://127.0.0.1:${server.port}`);
      await client.etcd3.auth.authEnable();
      client.close();
      const root = new EtcdClient(server.port, { auth: ROOT });
      onTestFinished(() => root.close());
      return { server, root, url: `http://127.0.0.1:${server.port}` };
    }

    // As etcd's own client does after `ErrUserEmpty`, see its `shouldRefreshToken`.
    it("log in when authentication is enabled, so that leases go on", async ({ onTestFinished }) => {
      let lease!: ReturnType<typeof etcdLease>;
      await begin(onTestFinished, [], async (url) => {
        lease = etcdLease({ service: SERVICE, url, auth: ROOT, ttlMs: 60_000, ...LONG_TIMEOUT });
        onTestFinished(() => lease[Symbol.asyncDispose]());
        await lease.acquire("before", { owner: "a" });
      });
      expect(await lease.acquire("before", { owner: "b" })).toBeUndefined();
      expect(await lease.acquire("after", { owner: "b" })).toBeDefined();
    });

    it("can withdraw after their token has expired", async ({ onTestFinished }) => {
      const { root, url } = await begin(onTestFinished, ["--auth-token-ttl", "1"]);
      await using discovery = etcdDiscovery({ service: SERVICE, url, auth: ORDERS, ttlMs: 60_000, ...LONG_TIMEOUT });
      const announcement = await discovery.announce(instance(1));
      expect(await root.ids(SERVICE)).toEqual(["node-1"]);
      // etcd removes unused tokens once a second.
      await pause(3_500);
      await announcement[Symbol.asyncDispose]();
      expect(await root.ids(SERVICE)).toEqual([]);
    });

    it("silently renew expired JWTs without an interruption", async ({ onTestFinished }) => {
      const folder = temporaryFolder("jwt", onTestFinished);
      const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
      const [priv, pub] = [join(folder, "private"), join(folder, "public")];
      await writeFile(priv, privateKey.export({ type: "pkcs1", format: "pem" }));
      await writeFile(pub, publicKey.export({ type: "spki", format: "pem" }));
      const TOKEN_TTL_S = 2;
      const token = `jwt,pub-key=${pub},priv-key=${priv},sign-method=RS256,ttl=${TOKEN_TTL_S}s`;
      const { root, url } = await begin(onTestFinished, ["--auth-token", token]);
      const options = { service: SERVICE, url, auth: ORDERS, ttlMs: 3_000, progressMs: 1_000, ...LONG_TIMEOUT };
      const discovery = etcdDiscovery(options);
      const subscriber = new RecordingSubscriber(discovery, etcdRegistry(name, program as Program));
      onTestFinished(() => subscriber[Symbol.asyncDispose]());
      const problems: string[] = [];
      await discovery.announce(instance(1), { report: ({ message }) => problems.push(message) });
      await subscriber.lists([1]);
      await pause(4_000 * TOKEN_TTL_S);
      await root.put(SERVICE, [instance(2)]);
      await subscriber.lists([1, 2]);
      expect([...problems, ...subscriber.problems]).toEqual([]);
      expect(subscriber.dropped([1])).toEqual([]);
    });

    it("are accepted by a server without authentication", async ({ onTestFinished }) => {
      const server = await EtcdServer.start(program as Program);
      onTestFinished(() => server[Symbol.asyncDispose]());
      const url = `http://127.0.0.1:${server.port}`;
      const options = { service: SERVICE, url, auth: ORDERS, ...LONG_TIMEOUT };
      await using announcing = etcdDiscovery(options);
      await announcing.announce(instance(1));
      await using looking = etcdDiscovery({ ...options, clock: slowClock });
      expect(await looking.lookup()).toEqual([instance(1)]);
    });

    it("send a client certificate if the server requires one, and get an error without it", async ({
      onTestFinished,
    }) => {
      const authority = await Authority.create(onTestFinished);
      const [own, client] = [await authority.issue("server"), await authority.issue("orders")];
      const tls = { ca: authority.certificateFile, certificate: own.certificateFile, key: own.keyFile, mutual: true };
      const server = await EtcdServer.start(program as Program, { tls });
      onTestFinished(() => server[Symbol.asyncDispose]());
      const url = `https://127.0.0.1:${server.port}`;
      const ca = authority.certificate;
      const options = { service: SERVICE, url, ...LONG_TIMEOUT };
      const known = { ...options, tls: async () => ({ ca, cert: client.certificate, key: client.key }) };
      await using announcing = etcdDiscovery(known);
      await announcing.announce(instance(1));
      await using looking = etcdDiscovery({ ...known, clock: slowClock });
      expect(await looking.lookup()).toEqual([instance(1)]);

      await using unknown = etcdDiscovery({ ...options, tls: { ca }, clock: slowClock });
      const refusal = { code: "UNAUTHENTICATED", message: expect.stringContaining("tls.cert") };
      await expect(unknown.lookup()).rejects.toMatchObject(refusal);
    });

    it("get an error that recommends https if the server requires TLS", async ({ onTestFinished }) => {
      const authority = await Authority.create(onTestFinished);
      const { certificateFile: certificate, keyFile: key } = await authority.issue("server");
      const server = await EtcdServer.start(program as Program, { tls: { ca: "", certificate, key } });
      onTestFinished(() => server[Symbol.asyncDispose]());
      await using discovery = etcdDiscovery({
        service: SERVICE,
        url: `http://127.0.0.1:${server.port}`,
        clock: slowClock,
      });
      await expect(discovery.lookup()).rejects.toThrow(/http or https/);
    });
  });
}
