import { setTimeout as pause } from "node:timers/promises";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import type { DefinedDiscovery } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { allSeeAll, gone } from "../../system/failure/support/cluster.ts";
import { Member } from "../../system/failure/support/member.ts";
import type { Cleanup } from "../cleanup.ts";
import { needsLinux } from "../linux.ts";
import { freePort } from "../ports.ts";
import { BUSY_MACHINE_MS } from "../timeouts.ts";
import { until } from "../until.ts";
import type { Registry, RegistryServer } from "./registry.ts";
import { expectSharedPort } from "./shared-port.ts";
import { expectSharedService } from "./shared-service.ts";

const LIMIT_MS = 300_000;
/** In milliseconds. After a failure, a node may pause for up to 30 s between two attempts. */
const JOIN_LIMIT_MS = 45_000 + BUSY_MACHINE_MS;
const SERVICE = "orders";

/** Creates processes that only know the registry. */
function nodesOf(registry: Registry, server: RegistryServer, onTestFinished: Cleanup) {
  const { module, factory } = registry;
  const discovery = { module, factory, options: server.options(SERVICE, { port: server.port }) };
  return () => Member.start({ port: 0, contacts: [], discovery }, { onEnd: onTestFinished });
}

async function discoveryOf({ module, factory }: Registry, server: RegistryServer): Promise<DefinedDiscovery> {
  return (await import(module))[factory](server.options(SERVICE, { port: server.port }));
}

/** The tests of a cluster of real processes that use a real server of this registry. */
export function wholeSystem(registry: Registry): void {
  describe(`a cluster that knows only ${registry.name}`, { concurrent: true, timeout: LIMIT_MS }, () => {
    it("forms, continues without its registry, and accepts a fourth node when the registry is back", async ({
      onTestFinished,
    }) => {
      const server = await registry.start({});
      onTestFinished(() => server[Symbol.asyncDispose]());
      const start = nodesOf(registry, server, onTestFinished);
      const members = await Promise.all([start(), start(), start()]);
      await allSeeAll(members);

      await server.kill();
      // All registrations expire, and every renewal and lookup fails.
      await pause(registry.expiryMs);
      expect(gone(members)).toEqual([]);
      await server.start();

      const all = [...members, await start()];
      await allSeeAll(all, JOIN_LIMIT_MS);
      expect(gone(all)).toEqual([]);
    });

    it("removes a killed node from the registry and from the membership in time", async ({ onTestFinished }) => {
      const server = await registry.start({});
      onTestFinished(() => server[Symbol.asyncDispose]());
      const start = nodesOf(registry, server, onTestFinished);
      const members = await Promise.all([start(), start(), start()]);
      await allSeeAll(members);
      const [victim, ...others] = members as [Member, ...Member[]];
      let ids = await server.ids(SERVICE);
      expect([...ids].sort()).toEqual(members.map(({ id }) => id).sort());

      victim.signal("SIGKILL");

      const hasExpired = async () => {
        ids = await server.ids(SERVICE);
        return !ids.includes(victim.id);
      };
      await until(hasExpired, "the record of the killed node expires", registry.expiryMs + BUSY_MACHINE_MS);
      expect([...ids].sort()).toEqual(others.map(({ id }) => id).sort());
      await allSeeAll(others);
      for (const other of others) await other.hasSeen(`${victim.id} down`, `${victim.id} removed`);
    });

    it("names its registry for an automatic address", async ({ expect, onTestFinished }) => {
      const server = await registry.start({});
      onTestFinished(() => server[Symbol.asyncDispose]());
      await using discovery = await discoveryOf(registry, server);
      const hints = await discovery.addressHints?.({ port: 7337, signal: new AbortController().signal });
      expect(hints).toEqual({ registryHosts: [expect.stringContaining("127.0.0.1")] });
    });

    it("tells all replicas that announce one address", async ({ expect, onTestFinished, skip }) => {
      needsLinux({ skip }, "loopback addresses other than 127.0.0.1");
      const server = await registry.start({});
      onTestFinished(() => server[Symbol.asyncDispose]());
      const port = await freePort();
      const systems: ClusterSystem[] = [];
      // As containers that have only set bindHost.
      for (const bindHost of ["127.0.0.2", "127.0.0.3", "127.0.0.4"]) {
        const discovery = await discoveryOf(registry, server);
        onTestFinished(() => discovery[Symbol.asyncDispose]());
        const system = await ClusterSystem.start(SERVICE, (settings) => {
          Object.assign(settings, { discovery, logger: quietLogger });
          Object.assign(settings.node, { port, bindHost });
        });
        onTestFinished(() => system.shutdown());
        systems.push(system);
      }
      const codes = () => systems.map(({ cluster }) => cluster.explain().address?.shared?.code);
      await expect.poll(codes, { timeout: JOIN_LIMIT_MS }).toEqual(systems.map(() => "SAME_ADDRESS"));
    });

    it("warns of another program in its service", async (context) => {
      await using server = await registry.start({});
      await using other = await discoveryOf(registry, server);
      await using discovery = await discoveryOf(registry, server);
      await expectSharedService(other, { discovery }, context);
    });

    it("lists the address of workers while one of them is ready", async (context) => {
      await using server = await registry.start({});
      await using client = await discoveryOf(registry, server);
      const [{ expiryMs, factory, module }, options] = [registry, server.options(SERVICE, { port: server.port })];
      await expectSharedPort({ module, factory, options }, client, expiryMs, context);
    });

    it("removes all registrations when its nodes leave", async ({ onTestFinished }) => {
      const server = await registry.start({});
      onTestFinished(() => server[Symbol.asyncDispose]());
      const start = nodesOf(registry, server, onTestFinished);
      const members = await Promise.all([start(), start()]);
      await allSeeAll(members);
      for (const member of members) member.signal("SIGTERM");
      await Promise.all(members.map(({ exited }) => exited));
      expect(await server.ids(SERVICE)).toEqual([]);
    });
  });
}
