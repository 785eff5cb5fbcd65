import { type ConformanceRunner, faultProxy, leaseConformance, type PassOptions } from "@rollcall/conformance";
import { etcdLease } from "@rollcall/etcd";
import { seededRandom } from "@rollcall/testkit";
import { Etcd3 } from "etcd3";
import * as vitest from "vitest";
import { Authority } from "../../harness/certificates.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import { tlsFront } from "../../harness/tls-front.ts";
import type { Variant } from "./conformance.ts";
import { EtcdClient } from "./etcd-client.ts";
import { startProxy } from "./grpc-proxy.ts";
import type { EtcdVersion } from "./versions.ts";

/** Long enough for a busy machine, as a request may take a quarter of it. */
const TTL_MS = 12_000;
const ROOT = { username: "root", password: "root-of-a-test" };
const READER = { username: "reader", password: "password-of-reader" };
const WRITER = { username: "writer", password: "password-of-writer" };

export async function etcdLeaseConformance(
  runner: ConformanceRunner,
  { name: version, program }: EtcdVersion,
  { withClient = false, withProxy = false }: Variant = {},
): Promise<void> {
  const name = `${version}${withClient ? " with a client of etcd3" : ""}${withProxy ? " through the gRPC proxy" : ""}`;
  if (program === undefined) {
    vitest.it.skip(`${name}: lease conformance`);
    return;
  }
  // The usual cost of a password would keep a busy machine occupied for seconds when all rivals log in at once.
  const server = await EtcdServer.start(program, { flags: ["--bcrypt-cost", "4"] });
  const setup = new EtcdClient(server.port);
  await setup.addUser("root", ROOT.password);
  await setup.etcd3.user("root").addRole("root");
  await setup.addUser(WRITER.username, WRITER.password, "rollcall/");
  await setup.addUser(READER.username, READER.password);
  await setup.etcd3.auth.authEnable();
  setup.close();
  const root = new EtcdClient(server.port, { auth: ROOT });
  const port = withProxy ? await startProxy(program, server.port, vitest.afterAll) : server.port;
  let places = 0;

  leaseConformance(runner, {
    name,
    has: withClient ? [] : ["rotation", "failover"],
    without: withClient ? { connecting: "the sockets belong to the client, whose close() leaves them" } : {},
    // etcd checks twice a second for expired leases.
    expiryMs: TTL_MS + 3_000,
    // After three failures, the circuit breaker of the client refuses all requests for 5 s.
    ...(withClient && { settleMs: 10_000 }),
    open() {
      const service = `c${++places}`;
      const create = async (pass: PassOptions, auth: typeof WRITER) => {
        const door = await faultProxy({ port });
        const urls = `http://${door.host}:${door.port}`;
        if (!withClient) return { lease: etcdLease(pass({ service, url: urls, auth, ttlMs: TTL_MS })), door };
        const client = new Etcd3({ hosts: urls, auth });
        const lease = etcdLease({ ...pass({ service, ttlMs: TTL_MS }), client });
        const dispose = lease[Symbol.asyncDispose];
        return { lease: { ...lease, [Symbol.asyncDispose]: () => dispose().finally(() => client.close()) }, door };
      };
      const url = `http://127.0.0.1:${server.port}`;
      return {
        create: (pass) => create(pass, WRITER),
        createWithoutRights: (pass) => create(pass, READER),
        createWithRotation: (pass, isValid) => ({
          lease: etcdLease(pass({ service, url, auth: () => (isValid() ? WRITER : READER), ttlMs: TTL_MS })),
        }),
        async createWithBadServer(pass, position) {
          const untrusted = await Authority.create(vitest.onTestFinished);
          const port = await tlsFront(await untrusted.issue("server"), server.port, vitest.onTestFinished);
          const urls = [url, url].toSpliced(position, 0, `https://127.0.0.1:${port}`);
          return {
            lease: etcdLease(pass({ service, url: urls, auth: WRITER, ttlMs: TTL_MS, random: seededRandom("urls") })),
          };
        },
        async forget(key) {
          await root.etcd3.delete().key(`rollcall/${service}.leases/${key}`).exec();
        },
        async restart() {
          await server.process.kill();
          await server.process.start();
        },
      };
    },
    async dispose() {
      root.close();
      await server[Symbol.asyncDispose]();
    },
  });
}
