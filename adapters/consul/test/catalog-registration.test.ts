import type { DiscoveryError } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { consulDiscovery } from "../src/index.js";
import { ScriptedCatalog } from "./support/scripted-catalog.js";
import { refusal } from "./support/scripted-client.js";

/** Servers without an agent, and processes that announce one node each. */
function open(random = () => 0) {
  const clock = new VirtualClock();
  const catalog = new ScriptedCatalog(clock);
  const reports: DiscoveryError[] = [];
  return {
    ...{ clock, catalog, reports },
    nodes: () => [...catalog.nodes.keys()],
    async start(id: string) {
      const process = { isDead: false };
      const client = catalog.client(process);
      const discovery = consulDiscovery({ service: "orders", register: "catalog", client, clock, random });
      const report = (problem: DiscoveryError) => void reports.push(problem);
      const announcing = discovery.announce({ host: "10.0.0.7", port: 7001, id }, { report });
      announcing.catch(() => {});
      await clock.advance(0);
      return { process, announcement: await announcing };
    },
  };
}

it("an instance is a node of its own in the catalog, which renews a session and goes with the instance", async () => {
  const { clock, catalog, nodes, start, reports } = open();
  const { announcement } = await start("node-1");
  const record = catalog.nodes.get("orders:node-1");
  expect(record).toMatchObject({
    Node: { Address: "10.0.0.7", TaggedAddresses: { "rollcall-session": expect.any(String) } },
    Service: { ID: "orders:node-1", Service: "orders", Address: "10.0.0.7", Port: 7001 },
    Checks: [
      { CheckID: "service:orders:node-1", Status: "passing", ServiceID: "orders:node-1" },
      { CheckID: "rollcall-ready:orders:node-1", Status: "passing", ServiceID: "orders:node-1" },
    ],
  });
  await clock.advance(600_000);
  expect(catalog.nodes.get("orders:node-1")).toEqual(record);
  expect(reports).toEqual([]);
  const withdrawn = announcement[Symbol.asyncDispose]();
  await clock.advance(0);
  await withdrawn;
  expect(nodes()).toEqual([]);
  expect(clock.pending).toBe(0);
});

it("other instances remove a crashed one when its session has ended", async () => {
  const { clock, nodes, start, reports } = open();
  const { process } = await start("crashing");
  await start("node-2");
  process.isDead = true;
  await clock.advance(19_000);
  expect(nodes()).toHaveLength(2);
  await clock.advance(6_000);
  expect(nodes()).toEqual(["orders:node-2"]);
  process.isDead = false;
  await clock.advance(6_000);
  expect(nodes()).toHaveLength(2);
  expect(reports.map(({ code }) => code)).toEqual(["UNAVAILABLE"]);
});

it("one instance in each interval looks for crashed ones on average, however many there are", async () => {
  let seed = 7;
  const random = () => {
    seed = (seed * 48_271) % 2_147_483_647; // Park and Miller's generator
    return seed / 2_147_483_647;
  };
  const { clock, catalog, start } = open(random);
  for (let number = 0; number < 50; number++) await start(`node-${number}`);
  await clock.advance(10_000); // the first renewal of each counts the others
  catalog.asked.length = 0;
  await clock.advance(100 * 5_000);
  const looks = catalog.asked.filter((path) => path === "/session/list").length;
  expect(looks).toBeGreaterThan(60);
  expect(looks).toBeLessThan(150);
});

it.each<[string, (catalog: ScriptedCatalog) => void]>([
  [
    "its session is hidden from the token",
    (catalog) => {
      const headers = { "x-consul-results-filtered-by-acls": "true" };
      catalog.fault = (path) => (/session\/(list|info)/.test(path) ? { headers, body: [] } : undefined);
    },
  ],
  [
    "it has registered with another session meanwhile",
    (catalog) => {
      catalog.fault = (path) => {
        if (path === "/txn") for (const { Node } of catalog.nodes.values()) Node.ModifyIndex++;
        return /session\/(list|info)/.test(path) ? { headers: {}, body: [] } : undefined;
      };
    },
  ],
])("an instance is not removed if %s", async (_, prepare) => {
  const { clock, catalog, nodes, start, reports } = open();
  await start("node-1");
  await start("node-2");
  const registered = catalog.asked.length;
  prepare(catalog);
  await clock.advance(30_000);
  expect(nodes()).toHaveLength(2);
  expect(catalog.asked.slice(registered)).not.toContain("/catalog/register");
  expect(reports).toEqual([]);
});

it("a missing permission to remove crashed instances is reported once, and the announcement continues", async () => {
  const { clock, catalog, nodes, start, reports } = open();
  const { process } = await start("crashing");
  await start("node-2");
  process.isDead = true;
  catalog.fault = (path) => {
    const What = `Permission denied: token lacks permission 'node:write' on "orders:crashing"`;
    if (path === "/txn") throw refusal(409, { Errors: [{ What }] } as never);
  };
  await clock.advance(60_000);
  expect(nodes()).toHaveLength(2);
  const refusals = reports.filter(({ code }) => code === "FORBIDDEN");
  expect(refusals).toHaveLength(1);
  expect(refusals[0]?.message).toContain('node:write on "orders:crashing"');
});

it("a refused registration leaves no node behind", async () => {
  const { catalog, nodes, start } = open();
  catalog.fault = (path) => {
    if (path === "/session/create") throw refusal(403, "Permission denied: token lacks permission 'session:write'");
  };
  await expect(start("node-1")).rejects.toMatchObject({ code: "FORBIDDEN" });
  expect(nodes()).toEqual([]);
});

it("an instance on all addresses is rejected, because there is no agent whose address it could have", async () => {
  const clock = new VirtualClock();
  const client = new ScriptedCatalog(clock).client();
  const discovery = consulDiscovery({ service: "orders", register: "catalog", client, clock });
  const rejection = expect(discovery.announce({ host: "0.0.0.0", port: 7001 })).rejects.toMatchObject({
    code: "INVALID_OPTION",
    message: expect.stringContaining("address"),
  });
  await clock.advance(0);
  await rejection;
});
