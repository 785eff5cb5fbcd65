import { ClusterSystem, lease, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { consulBackend } from "@rollcall/consul";
import type { Backend } from "@rollcall/core/backend";
import { etcdBackend } from "@rollcall/etcd";
import { kubernetesBackend } from "@rollcall/kubernetes";
import { postgresBackend } from "@rollcall/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { FaultyProxy } from "../harness/faulty-proxy.ts";
import { ADMIN, PostgresServer } from "../harness/servers/postgres.ts";
import { consul } from "./consul/program.ts";
import { consulRegistry } from "./consul/registry.ts";
import { etcdRegistry } from "./etcd/registry.ts";
import { etcdNew } from "./etcd/versions.ts";
import { kubernetesRegistry } from "./kubernetes/registry.ts";
import { findKubernetes } from "./kubernetes/support/real-server.ts";
import { postgres } from "./postgres/programs.ts";
import { expectOneServiceAtATime } from "./two-services.ts";

const programs = await findServer("kubernetes", findKubernetes);
const etcd = (await etcdNew()).program;

async function start(backend: Backend): Promise<ClusterSystem> {
  const system = await ClusterSystem.start("orders", (settings) => {
    settings.backend = backend;
    settings.node.host = "127.0.0.1";
    settings.node.port = 0;
    settings.logger = quietLogger;
  });
  onTestFinished(() => system.shutdown());
  return system;
}

describe.each([
  ["consul", consulBackend, consul && consulRegistry(consul)],
  ["etcd", etcdBackend, etcd && etcdRegistry("etcd", etcd)],
  ["kubernetes", kubernetesBackend, programs && kubernetesRegistry(programs)],
] as const)("%sBackend", (_, create, registry) => {
  it.skipIf(!registry)(
    "lets one node form a cluster, be listed under its system's name, and take a lease",
    async () => {
      const server = await (registry as NonNullable<typeof registry>).start({});
      onTestFinished(() => server[Symbol.asyncDispose]());
      const system = await start(create({ ...server.options("orders", { port: server.port }), service: undefined }));
      await system.cluster.joined();
      await using billing = await lease(system, "billing");
      expect(billing.token).toBeGreaterThan(0);
      await expect
        .poll(() => system.cluster.explain().join.discovery)
        .toMatchObject({ state: "live", name: expect.stringContaining("orders") });
      await billing.release();
      await system.shutdown();
    },
  );
});

describe("postgresBackend", () => {
  class Counter extends DistributedActor.with("add") {
    add(): void {
      this.context.storage.set("count", 1);
    }
  }

  it("names the option if its variable is not set", () => {
    expect(() => postgresBackend({ url: undefined })).toThrow("url must be given");
  });

  it.skipIf(!postgres)("gives its records to one service at a time", async () => {
    await using server = await PostgresServer.start(postgres as NonNullable<typeof postgres>);
    await expectOneServiceAtATime((service) => postgresBackend({ url: server.url(ADMIN), service }), "schema");
  });

  // libpq, "Parameter Key Words": dbname defaults to the name of the user.
  it.skipIf(!postgres)("warns once if its URL names no database", async () => {
    await using server = await PostgresServer.start(postgres as NonNullable<typeof postgres>);
    const unnamed = Object.assign(new URL(server.url(ADMIN)), { pathname: "" });
    const warnings: string[] = [];
    const warn = (_: object, message: string) => void warnings.push(message);
    for (const url of [server.url(ADMIN), unnamed.href]) {
      await using parts = postgresBackend({ url }).open({ system: "orders" });
      for (const key of ["a", "b"])
        await parts.store?.claim([{ collection: "orders/test", key }], { logger: { warn } });
    }
    expect(warnings).toEqual([
      expect.stringContaining("created the tables"),
      expect.stringContaining(`the records are in "${unnamed.username}"`),
    ]);
  });

  it.skipIf(!postgres)("uses one connection for its three parts, and closes all when the node has left", async () => {
    await using server = await PostgresServer.start(postgres as NonNullable<typeof postgres>);
    const proxy = await FaultyProxy.start(server.port, onTestFinished);
    const backend = postgresBackend({ url: server.url(ADMIN, proxy.port) });
    {
      await using parts = backend.open({ system: "orders" });
      await parts.discovery.lookup();
      await parts.lease?.check?.();
      await parts.store?.claim([{ collection: "orders/test", key: "a" }]);
      expect(proxy.connections).toBe(1);
    }
    const system = await start(backend);
    await system.singleton.host("counter", { actor: Counter, store: true }).add();
    await system.shutdown();
    await expect.poll(() => proxy.connections).toBe(0);
  });
});
