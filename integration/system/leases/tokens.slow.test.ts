import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { consulLease } from "@rollcall/consul";
import { systemClock } from "@rollcall/core";
import { wallTime } from "@rollcall/core/adapter";
import { inMemoryLease, type Lease } from "@rollcall/core/lease";
import { etcdLease } from "@rollcall/etcd";
import { postgresLease } from "@rollcall/postgres";
import { describe, expect, it } from "vitest";
import { consul } from "../../adapters/consul/program.ts";
import { etcdOld } from "../../adapters/etcd/versions.ts";
import { postgres } from "../../adapters/postgres/programs.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { PostgresServer } from "../../harness/servers/postgres.ts";

const { program: etcd } = await etcdOld();
const service = "orders";

/** The tokens of owners that follow each other as fast as they can. */
async function tokensOf(lease: Lease, owners: number): Promise<number[]> {
  const tokens: number[] = [];
  while (tokens.length < owners) {
    await using held = await lease.acquire("billing", { owner: `node-${tokens.length}` });
    tokens.push(held?.token ?? 0);
  }
  return tokens;
}

const expectGrowing = (tokens: readonly number[]) => expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));

describe("tokens grow", { concurrent: true }, () => {
  // A restore also sets revisions and versions back: https://etcd.io/docs/v3.6/op-guide/recovery/
  it.skipIf(!etcd)("after etcd was restored from a backup", async ({ onTestFinished }) => {
    const folder = temporaryFolder("backup", onTestFinished);
    const [data, backup] = [join(folder, "data"), join(folder, "backup")];
    await using server = await EtcdServer.start(etcd as Program, { flags: ["--data-dir", data] });
    await using lease = etcdLease({ service, url: `http://127.0.0.1:${server.port}` });
    const tokens = await tokensOf(lease, 1);
    await cp(data, backup, { recursive: true });
    tokens.push(...(await tokensOf(lease, 10)));
    await server.process.kill();
    await rm(data, { recursive: true });
    await rename(backup, data);
    await server.process.start();
    expectGrowing([...tokens, ...(await tokensOf(lease, 1))]);
  });

  it.skipIf(!consul)("after Consul was restored from a snapshot", async () => {
    await using server = await ConsulServer.start(consul as Program, { remembers: true });
    await using lease = consulLease({ service, url: server.url });
    const tokens = await tokensOf(lease, 1);
    const body = await (await fetch(`${server.url}/v1/snapshot`)).arrayBuffer();
    tokens.push(...(await tokensOf(lease, 10)));
    expect((await fetch(`${server.url}/v1/snapshot`, { method: "PUT", body })).status).toBe(200);
    expectGrowing([...tokens, ...(await tokensOf(lease, 1))]);
  });

  it.skipIf(!etcd || !consul)("above the count of acquisitions, for a key without a record of its token", async () => {
    await using etcdServer = await EtcdServer.start(etcd as Program);
    await using consulServer = await ConsulServer.start(consul as Program);
    // This clock is so far behind that it contributes nothing to a token.
    const shared = { service, clock: { ...systemClock, wallTime: () => 0 } };
    await using a = etcdLease({ ...shared, url: `http://127.0.0.1:${etcdServer.port}` });
    await using b = consulLease({ ...shared, url: consulServer.url });
    for (const lease of [a, b]) {
      await tokensOf(lease, 3);
      expect((await lease.acquire("shipping", { owner: "a" }))?.token).toBe(4);
    }
  });

  it.skipIf(!etcd || !consul || !postgres)("from each registry to each other one", async () => {
    await using etcdServer = await EtcdServer.start(etcd as Program);
    await using consulServer = await ConsulServer.start(consul as Program);
    await using postgresServer = await PostgresServer.start(postgres as NonNullable<typeof postgres>);
    await using a = etcdLease({ service, url: `http://127.0.0.1:${etcdServer.port}` });
    await using b = consulLease({ service, url: consulServer.url });
    await using c = postgresLease({ service, url: postgresServer.url() });
    await using memory = inMemoryLease();
    const tokens: number[] = [];
    for (const lease of [a, b, c, a, c, b, a, memory]) tokens.push(...(await tokensOf(lease, 3)));
    expectGrowing(tokens);
  });

  it.skipIf(!etcd || !consul)("for each of many keys that are taken at once, with a clock that goes back", async () => {
    await using etcdServer = await EtcdServer.start(etcd as Program);
    await using consulServer = await ConsulServer.start(consul as Program);
    let wallMs = wallTime(systemClock);
    const shared = { service, clock: { ...systemClock, wallTime: () => wallMs }, ttlMs: 60_000 };
    await using a = etcdLease({ ...shared, url: `http://127.0.0.1:${etcdServer.port}` });
    await using b = consulLease({ ...shared, url: consulServer.url });
    // So many that some share the record of their last token.
    const keys = Array.from({ length: 40 }, (_, index) => `key-${index}`);
    for (const lease of [a, b]) {
      const takeAll = () =>
        Promise.all(keys.map(async (key) => (await lease.acquire(key, { owner: "a" }))?.token ?? 0));
      const before = await takeAll();
      wallMs -= 3_600_000;
      expect((await takeAll()).filter((token, index) => token <= (before[index] || Infinity))).toEqual([]);
    }
  });
});
