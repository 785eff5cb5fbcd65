/** Clients of gRPC and of `fetch` under load, while a real registry restarts or a zone is lost. */
import { setTimeout as pause } from "node:timers/promises";
import { faultProxy } from "@rollcall/conformance";
import { canAnnounce } from "@rollcall/core/adapter";
import { describe, expect, it, onTestFinished } from "vitest";
import { consul } from "../../adapters/consul/program.ts";
import { consulRegistry } from "../../adapters/consul/registry.ts";
import { etcdRegistry } from "../../adapters/etcd/registry.ts";
import { etcdNew } from "../../adapters/etcd/versions.ts";
import { natsRegistry } from "../../adapters/nats/registry.ts";
import { newNats } from "../../adapters/nats/versions.ts";
import { postgres } from "../../adapters/postgres/programs.ts";
import { postgresRegistry } from "../../adapters/postgres/registry.ts";
import { redisRegistry } from "../../adapters/redis/registry.ts";
import { redis } from "../../adapters/redis/versions.ts";
import type { Registry } from "../../harness/registries/registry.ts";
import { PROTOCOLS, steadyLoad } from "./support/steady-load.ts";

const etcd = (await etcdNew()).program;
const nats = newNats.program;
const REGISTRIES: Record<string, Registry | undefined> = {
  Redis: redis.program && redisRegistry("Redis", redis.program),
  Consul: consul && consulRegistry(consul),
  etcd: etcd && etcdRegistry("etcd", etcd),
  NATS: nats && natsRegistry("NATS", nats),
  PostgreSQL: postgres && postgresRegistry(postgres),
};
/** How long the load goes on in each state, in milliseconds. */
const PHASE_MS = 1_500;

/** For each protocol, two servers in each of two zones, and a client in the zone `a`. */
async function deploy(registry: Registry) {
  const startRegistry = async () => {
    const started = await registry.start({ remembers: true });
    onTestFinished(() => started[Symbol.asyncDispose]());
    return started;
  };
  const server = await startRegistry();
  const door = async () => {
    const proxy = await faultProxy({ port: server.port });
    onTestFinished(() => proxy[Symbol.asyncDispose]());
    return proxy;
  };
  const doors = { clients: await door(), a: await door(), b: await door() };
  const open = (service: string, { port }: { port: number }) => {
    const discovery = registry.create(server.options(service, { port }));
    // A lost zone cannot withdraw.
    onTestFinished(() => discovery[Symbol.asyncDispose]().catch(() => {}));
    return discovery;
  };
  const services = [];
  for (const protocol of PROTOCOLS) {
    const servers = [];
    for (const zone of ["a", "a", "b", "b"] as const) {
      const { host, port, kill } = await protocol.serve(zone);
      const discovery = open(protocol.name, doors[zone]);
      if (canAnnounce(discovery)) await discovery.announce({ host, port, metadata: { zone } }, { report() {} });
      servers.push({ zone, address: `${host}:${port}`, kill });
    }
    const [discovery, observer] = [open(protocol.name, doors.clients), open(protocol.name, doors.clients)];
    const listed = () => observer.lookup().then(({ length }) => length, String);
    await expect.poll(listed).toBe(4);
    const reports: string[] = [];
    const call = protocol.connect(discovery, { zone: "a", report: ({ message }) => void reports.push(message) });
    await call();
    services.push({ name: protocol.name, servers, listed, reports, call });
  }
  const loaded = services.map((service) => ({ ...service, load: steadyLoad(service.call) }));
  await pause(PHASE_MS);
  return { doors, server, services: loaded, startRegistry };
}

for (const [name, registry] of Object.entries(REGISTRIES)) {
  describe.skipIf(!registry)(`with ${name}`, { timeout: 300_000 }, () => {
    it("no call fails in a restart with its data and one without, and none to a healthy server in the loss of a zone", async () => {
      const { doors, server, services, startRegistry } = await deploy(registry as Registry);
      const allListed = async (instances: number) => {
        for (const { listed } of services) await expect.poll(listed).toBe(instances);
        await pause(PHASE_MS);
      };
      const failures = () => services.flatMap(({ load }) => load.failures);

      await server.kill();
      await pause(PHASE_MS);
      await server.start();
      await allListed(4);
      expect(failures()).toEqual([]);

      // The worst order: the clients find the empty registry before the servers do.
      const empty = await startRegistry();
      for (const door of Object.values(doors)) {
        door.refuse();
        door.targetPort = empty.port;
      }
      await server.kill();
      await doors.clients.open();
      for (const { reports } of services) await expect.poll(() => reports.join()).toContain("vanished together");
      await pause(PHASE_MS);
      await Promise.all([doors.a.open(), doors.b.open()]);
      await allListed(4);
      expect(failures()).toEqual([]);

      doors.a.refuse();
      const lost = services.flatMap(({ servers }) => servers.filter(({ zone }) => zone === "a"));
      for (const { kill } of lost) kill();
      for (const { load } of services) await expect.poll(() => load.responses.get("b") ?? 0).toBeGreaterThan(400);
      for (const { load, name: protocol } of services) {
        const { calls, perSecond } = await load.stop();
        console.log(
          `${name}, ${protocol}: ${calls} calls, ${perSecond} a second, ${load.failures.length} to lost servers`,
        );
      }
      expect(failures().filter(({ peer }) => !lost.some(({ address }) => address === peer))).toEqual([]);
    });
  });
}
