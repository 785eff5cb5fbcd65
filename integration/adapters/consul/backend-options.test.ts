import { type ClusterSettings, ClusterSystem, quietLogger } from "@rollcall/cluster";
import { faultProxy } from "@rollcall/conformance";
import { consulBackend } from "@rollcall/consul";
import { assert, describe, expect, it, onTestFinished } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { expectRefusedStart, problemOf } from "../refused-start.ts";
import { consul } from "./program.ts";

async function start(options: Parameters<typeof consulBackend>[0], warnings: string[]): Promise<ClusterSystem> {
  const warn = (details: object, message: string) => void warnings.push(`${message} ${JSON.stringify(details)}`);
  return await ClusterSystem.start("orders", (settings: ClusterSettings) => {
    Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
    settings.backend = consulBackend(options);
    settings.logger = { ...quietLogger, warn };
  });
}

const check = (url: string[]) => problemOf(consulBackend({ url }));
const OTHER_DATACENTER = "the option datacenter is not dc1, where this node's agent keeps the member list";

/** An agent that accepts connections, and never responds. */
async function silentBefore({ port }: ConsulServer): Promise<string> {
  const proxy = await faultProxy({ port });
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  proxy.stall();
  return `http://${proxy.host}:${proxy.port}`;
}

describe.skipIf(!consul)("a Consul backend", { timeout: 120_000 }, () => {
  // Consul's API, "List Datacenters": the request needs no ACL, and the list is sorted by the round trip time.
  it("refuses the start if its datacenter is not that of its agent, and only then", async () => {
    assert(consul);
    await using server = await ConsulServer.start(consul);
    await expectRefusedStart(consulBackend({ url: server.url, datacenter: "dc2" }), OTHER_DATACENTER);
    expect(await problemOf(consulBackend({ url: server.url, datacenter: "DC1" }))).toBeUndefined();
  });

  it("asks the agent of its leases, because the member list lies there", async () => {
    assert(consul);
    await using server = await ConsulServer.start(consul);
    const options = { url: `http://127.0.0.1:${await freePort()}`, lease: { url: server.url } };
    expect(await problemOf(consulBackend({ ...options, datacenter: "dc2" }))).toContain(OTHER_DATACENTER);
    expect(await problemOf(consulBackend({ ...options, datacenter: "dc1" }))).toBeUndefined();
  });

  it("refuses the start if its list of URLs names two unrelated servers, also beside a silent one", async () => {
    assert(consul);
    await using first = await ConsulServer.start(consul);
    await using second = await ConsulServer.start(consul);
    const dead = `http://127.0.0.1:${await freePort()}`;
    const problem = `${[first.url, second.url].sort().join(" and ")} belong to two Consul clusters`;
    await expectRefusedStart(consulBackend({ url: [first.url, dead, second.url].join() }), problem);
    // The test does not outlast this timeout.
    const options = { url: [await silentBefore(first), first.url, second.url], timeoutMs: 600_000 };
    expect(await problemOf(consulBackend(options))).toContain(problem);
  });

  it("forms a cluster while one listed agent is silent", async () => {
    assert(consul);
    await using server = await ConsulServer.start(consul);
    const url = [server.url, await silentBefore(server)].join();
    await using system = await start({ url, register: "catalog", datacenter: "dc1" }, []);
    await system.cluster.joined();
  });

  it("accepts two names of one server, and a dead server in its list", async () => {
    assert(consul);
    // The check needs no token.
    await using server = await ConsulServer.start(consul, { managementToken: crypto.randomUUID() });
    const dead = `http://127.0.0.1:${await freePort()}`;
    expect(await check([server.url, `http://localhost:${server.port}`])).toBeUndefined();
    expect(await check([dead, server.url])).toBeUndefined();
    // The node repeats a check that fails.
    await expect(check([dead, dead])).rejects.toThrow();
  });

  it("does not refuse a client for its datacenter, because a client is not in the member list", async () => {
    assert(consul);
    await using server = await ConsulServer.start(consul);
    const backend = consulBackend({ url: server.url, datacenter: "dc2" });
    await using _client = await ClusterSystem.start("orders", (settings) => {
      Object.assign(settings, { backend, client: true, logger: quietLogger });
    });
  });

  it("joins a node with another tag, and both nodes name the two tags", async () => {
    assert(consul);
    await using server = await ConsulServer.start(consul);
    const warnings: string[] = [];
    await using production = await start({ url: server.url, tag: "production" }, warnings);
    await production.cluster.joined();
    await using _staging = await start({ url: server.url, tag: "staging" }, warnings);
    await production.cluster.waitFor({ atLeast: 2 });
    const naming = () => warnings.filter((line) => line.includes("production") && line.includes("staging"));
    await expect.poll(naming).toHaveLength(2);
  });
});
