import { faultProxy } from "@rollcall/conformance";
import { consulDiscovery } from "@rollcall/consul";
import { describe, it } from "vitest";
import { ConsulServer } from "../../harness/servers/consul.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

const notReady = (number: number) => ({
  ...{ host: "10.77.0.1", port: 7000 + number, id: `node-${number}` },
  metadata: { ready: "false", weight: "3" },
});
const OPTIONS = { service: "orders", ttlMs: 5_000, checkIntervalMs: 500, timeoutMs: IN_TIME_MS };
const QUIET = { report() {} };

describe.skipIf(!consul)("an instance that is not ready", { concurrent: true, timeout: 200_000 }, () => {
  it.for([
    ["with", true],
    ["without", false],
  ] as const)("stays so when its agent restarts %s its data", async ([, remembers], { expect }) => {
    await using server = await ConsulServer.start(consul as Program, { remembers });
    const client = new ConsulClient(server.url);
    await using discovery = consulDiscovery({ ...OPTIONS, url: server.url });
    const announcement = await discovery.announce(notReady(1), QUIET);
    await server.process.kill();
    await server.process.start();
    await expect.poll(() => discovery.lookup()).toEqual([notReady(1)]);
    const check = { "rollcall-ready:orders:node-1": { Status: "critical" } };
    expect(await client.ask("GET", "agent/checks")).toMatchObject(check);
    expect(await client.ids("orders")).toEqual([]);
    await announcement.setReady?.(true);
    await expect.poll(() => client.ids("orders")).toEqual(["node-1"]);
  });

  it("is deregistered by its agent only after a crash", async ({ expect }) => {
    await using server = await ConsulServer.start(consul as Program);
    await using door = await faultProxy({ port: server.port });
    const client = new ConsulClient(server.url);
    await using surviving = consulDiscovery({ ...OPTIONS, url: server.url });
    await using crashing = consulDiscovery({ ...OPTIONS, url: `http://127.0.0.1:${door.port}` });
    const problems: Error[] = [];
    await surviving.announce(notReady(1), { report: (problem) => problems.push(problem) });
    await crashing.announce(notReady(2), QUIET);
    door.refuse();
    await expect.poll(() => surviving.lookup()).toEqual([notReady(1)]);
    const checks = async () => Object.keys(Object(await client.ask("GET", "agent/checks"))).sort();
    await expect.poll(checks, { timeout: 150_000 }).toEqual(["rollcall-ready:orders:node-1", "service:orders:node-1"]);
    expect(problems).toEqual([]);
    await door.open();
  });
});
