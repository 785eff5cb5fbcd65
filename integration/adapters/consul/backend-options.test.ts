import { type ClusterSettings, ClusterSystem, quietLogger } from "@rollcall/cluster";
import { consulBackend } from "@rollcall/consul";
import { assert, describe, expect, it } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { consul } from "./program.ts";

async function start(options: Parameters<typeof consulBackend>[0], warnings: string[]): Promise<ClusterSystem> {
  const warn = (details: object, message: string) => void warnings.push(`${message} ${JSON.stringify(details)}`);
  return await ClusterSystem.start("orders", (settings: ClusterSettings) => {
    Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
    settings.backend = consulBackend(options);
    settings.logger = { ...quietLogger, warn };
  });
}

describe.skipIf(!consul)("a Consul backend", { timeout: 120_000 }, () => {
  // Consul's API, "List Datacenters": the request needs no ACL, and the list is sorted by the round trip time.
  it("warns if its datacenter is not that of its agent, and only then", async () => {
    assert(consul);
    await using server = await ConsulServer.start(consul);
    const [same, other]: [string[], string[]] = [[], []];
    await using _fitting = await start({ url: server.url, datacenter: "DC1", service: "fitting" }, same);
    await using _elsewhere = await start({ url: server.url, datacenter: "dc2" }, other);
    await expect.poll(() => other.join()).toContain("the option datacenter is dc2, but the member list stays in dc1");
    expect(same.join()).not.toContain("the member list stays");
  });

  it("asks the agent of its leases, because the member list lies there", async () => {
    assert(consul);
    await using server = await ConsulServer.start(consul);
    const warnings: string[] = [];
    const url = `http://127.0.0.1:${await freePort()}`;
    await using _system = await start({ url, datacenter: "dc2", lease: { url: server.url } }, warnings);
    await expect.poll(() => warnings.join()).toContain("the member list stays in dc1");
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
