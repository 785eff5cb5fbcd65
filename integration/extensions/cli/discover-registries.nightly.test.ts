import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { KubernetesDiscoveryOptions } from "@rollcall/kubernetes";
import { redisDiscovery } from "@rollcall/redis";
import { afterAll, describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { consul } from "../../adapters/consul/program.ts";
import { consulRegistry } from "../../adapters/consul/registry.ts";
import { bind } from "../../adapters/dns/name-servers.ts";
import { Place } from "../../adapters/dns/place.ts";
import { etcdRegistry } from "../../adapters/etcd/registry.ts";
import { etcdNew } from "../../adapters/etcd/versions.ts";
import { kubernetesRegistry } from "../../adapters/kubernetes/registry.ts";
import { findKubernetes } from "../../adapters/kubernetes/support/real-server.ts";
import { natsRegistry } from "../../adapters/nats/registry.ts";
import { natsVersions } from "../../adapters/nats/versions.ts";
import { postgres } from "../../adapters/postgres/programs.ts";
import { postgresRegistry } from "../../adapters/postgres/registry.ts";
import { startServer } from "../../adapters/redis/deployments.ts";
import { redisRegistry } from "../../adapters/redis/registry.ts";
import { redis } from "../../adapters/redis/versions.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { idOf } from "../../harness/registries/numbers.ts";
import type { Account, Registry } from "../../harness/registries/registry.ts";
import { RegistryFixture } from "../../harness/registries/registry-fixture.ts";
import { ADMIN } from "../../harness/servers/postgres.ts";
import type { Redis } from "../../harness/servers/redis.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { discover, next } from "./support/discover.ts";

const LIMIT_MS = 300_000;
const etcd = await etcdNew();
const nats = natsVersions.at(-1);
const kubernetes = await findServer("kubernetes", findKubernetes);

type Where = (fixture: RegistryFixture, account?: Account) => string;
const server =
  (scheme: string): Where =>
  ({ server: { port }, service }, account) =>
    `${scheme}://${account === undefined ? "" : `${account.name}:${account.secret}@`}127.0.0.1:${port}/${service}`;

const registries: [name: string, registry: Registry, where: Where][] = [];
if (consul) {
  const where: Where = (fixture, account) =>
    server("consul")(fixture) + (account === undefined ? "" : `?token=@${secretFile(account.secret)}`);
  registries.push(["consul", consulRegistry(consul), where]);
}
if (etcd.program) registries.push(["etcd", etcdRegistry(etcd.name, etcd.program), server("etcd")]);
if (nats?.program) registries.push(["nats", natsRegistry(nats.name, nats.program), server("nats")]);
if (postgres) {
  const where: Where = ({ server: { port }, service }, { name, secret } = ADMIN) =>
    `postgres://${name}:${secret}@127.0.0.1:${port}/postgres/${service}`;
  registries.push(["postgres", postgresRegistry(postgres), where]);
}
if (redis.program) registries.push(["redis", redisRegistry(redis.name, redis.program), server("redis")]);
if (kubernetes) {
  const where: Where = (fixture) => {
    const { namespace, kubeconfig } = fixture.options({ port: fixture.server.port }) as KubernetesDiscoveryOptions;
    return `k8s:${namespace}/${fixture.service}?kubeconfig=${kubeconfig}`;
  };
  registries.push(["kubernetes", kubernetesRegistry(kubernetes), where]);
}

const secrets = temporaryFolder("discover", afterAll);
function secretFile(secret: string): string {
  const file = join(secrets, "token");
  writeFileSync(file, `${secret}\n`);
  return file;
}

describe.each(registries)("rollcall discover with a real server: %s", { timeout: LIMIT_MS }, (_, registry, where) => {
  it("prints the listing, and follows it with --watch", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const idsOf = (event: { instances?: readonly { id?: string }[] }) => event.instances?.map(({ id }) => id).sort();
    expect(idsOf(await next(discover("--json", where(fixture)), "listing"))).toEqual([]);
    await fixture.put([1, 2]);
    const watching = discover("--json", "--watch", where(fixture));
    expect(idsOf(await next(watching, "listing"))).toEqual([idOf(1), idOf(2)]);
    await fixture.put([3]);
    expect(await next(watching, "changed")).toMatchObject({ added: [{ id: idOf(3) }], removed: [] });
    await fixture.remove([1]);
    expect(await next(watching, "changed")).toMatchObject({ added: [], removed: [{ id: idOf(1) }] });
  });

  it.skipIf(registry.without?.announce)("registers an address until Ctrl-C", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const announcing = discover("--json", "--announce", "127.0.0.1:7009", where(fixture));
    await next(announcing, "announced");
    expect(await fixture.server.ids(fixture.service)).toHaveLength(1);
    expect(await announcing.kill("SIGINT")).toEqual({ code: 0, signal: null });
    expect(await fixture.server.ids(fixture.service)).toEqual([]);
  });

  it.skipIf(registry.name === "kubernetes")(
    "passes credentials on, and prints no secret",
    async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(registry, onTestFinished, { accounts: true });
      const { full, powerless } = fixture.server.accounts();
      const allowed = discover(where(fixture, full));
      expect(await allowed.exited, allowed.stderr).toEqual({ code: 0, signal: null });
      const refused = discover(where(fixture, powerless));
      expect(await refused.exited, refused.stdout).toEqual({ code: 1, signal: null });
      expect(refused.stderr).toMatch(/\(FORBIDDEN\)\n$/);
      const unknown = discover(where(fixture, { ...full, secret: "wrong-secret" }));
      expect(await unknown.exited, unknown.stdout).toEqual({ code: 1, signal: null });
      expect(unknown.stderr).toMatch(/\(UNAUTHENTICATED\)\n$/);
      const printed = [allowed, refused, unknown].map(({ stdout, stderr }) => stdout + stderr).join();
      for (const secret of [full.secret, powerless.secret, "wrong-secret"]) expect(printed).not.toContain(secret);
      rmSync(secrets, { recursive: true, force: true });
    },
  );
});

describe("rollcall discover with the URL of an application", { timeout: LIMIT_MS }, () => {
  it.skipIf(!redis.program)("reads the database of Redis that it names", async ({ onTestFinished }) => {
    const { url } = await startServer(redis.program as Redis, onTestFinished);
    await using nodes = redisDiscovery({ service: "orders", url: `${url}/2`, timeoutMs: IN_TIME_MS });
    await nodes.announce({ host: "10.0.0.7", port: 7337 });
    const listing = await next(discover("--json", `${url}/2?service=orders&timeoutMs=${IN_TIME_MS}`), "listing");
    expect(listing).toMatchObject({ instances: [{ host: "10.0.0.7" }], source: { database: "2" } });
  });

  it.skipIf(!postgres)("passes the parameters of PostgreSQL on", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(
      postgresRegistry(postgres as NonNullable<typeof postgres>),
      onTestFinished,
    );
    await fixture.put([1]);
    const url = `postgres://127.0.0.1:${fixture.server.port}/postgres?sslmode=disable&user=${ADMIN.name}`;
    const where = `${url}&password=${ADMIN.secret}&service=${fixture.service}&timeoutMs=${IN_TIME_MS}`;
    expect(await next(discover("--json", where), "listing")).toMatchObject({ instances: [{ id: idOf(1) }] });
  });
});

describe.skipIf(bind?.start === undefined)("rollcall discover with a real name server", { timeout: LIMIT_MS }, () => {
  it("prints the SRV records or the addresses of a name", async ({ onTestFinished }) => {
    const zone = await (bind.start as NonNullable<typeof bind.start>)();
    onTestFinished(() => zone[Symbol.asyncDispose]());
    const place = new Place(zone);
    await place.add([{ host: "127.0.0.1", port: 7001 }]);
    const records = await next(discover("--json", `dns://${zone.address}/${place.name}`), "listing");
    expect(records.instances).toMatchObject([{ host: "127.0.0.1", port: 7001 }]);
    const target = place.name.replace("_rollcall._tcp.orders", "node-7001");
    const addresses = await next(discover("--json", `dns://${zone.address}/${target}:7005`), "listing");
    expect(addresses.instances).toMatchObject([{ host: "127.0.0.1", port: 7005 }]);
  });
});
