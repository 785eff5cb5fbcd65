import { randomUUID } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { type ConsulDiscoveryOptions, consulDiscovery, consulLease } from "@rollcall/consul";
import { isReady } from "@rollcall/core/adapter";
import { describe, it } from "vitest";
import { blockOf } from "../../docs/support/readme-blocks.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { FaultyProxy } from "../../harness/faulty-proxy.ts";
import { freePort } from "../../harness/ports.ts";
import { http1Requests } from "../../harness/request-counters.ts";
import { type ConsulOptions, ConsulServer } from "../../harness/servers/consul.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { LAST_RELEASE } from "../../released/releases.ts";
import { load } from "../../released/support/mixed-world.ts";
import { findRelease } from "../../released/support/released-packages.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

const release = await findRelease(LAST_RELEASE);

/** The rules in the README for `register: "catalog"`. */
const RULES = `
service "orders" { policy = "write" }
node_prefix "" { policy = "read" }
node_prefix "orders:" { policy = "write" }
session_prefix "orders:" { policy = "write" }`;
const instance = (number: number) => ({ host: "10.77.0.1", port: 7000 + number, id: `node-${number}` });

describe.skipIf(!consul)("an announcement in the catalog of Consul's servers", { concurrent: true }, () => {
  async function begin(onTestFinished: Cleanup, options: ConsulOptions = {}) {
    const server = await ConsulServer.start(consul as Program, options);
    onTestFinished(() => server[Symbol.asyncDispose]());
    const { managementToken: token } = options;
    const client = new ConsulClient(server.url, token === undefined ? {} : { token });
    const discovery = (more: Partial<ConsulDiscoveryOptions> = {}) =>
      consulDiscovery({
        ...{ service: "orders", url: server.url, register: "catalog", timeoutMs: IN_TIME_MS, checkIntervalMs: 500 },
        ...more,
      });
    return { server, client, discovery };
  }

  it("is one node with an address and passing checks, which goes with it", async ({ onTestFinished, expect }) => {
    const { client, discovery } = await begin(onTestFinished);
    await using ours = discovery({ tag: "blue" });
    const announcement = await ours.announce({ ...instance(1), metadata: { zone: "b" } });
    expect(await ours.lookup()).toEqual([{ ...instance(1), metadata: { zone: "b", tags: "blue" } }]);
    const [entry] = (await client.ask("GET", "health/service/orders?passing&tag=blue")) as object[];
    expect(entry).toMatchObject({
      Node: { Node: "orders:node-1", Address: "10.77.0.1" },
      Service: { ID: "orders:node-1", Address: "10.77.0.1", Port: 7001, Meta: { "rollcall-id": "node-1", zone: "b" } },
      Checks: [
        { CheckID: "rollcall-ready:orders:node-1", Status: "passing" },
        { CheckID: "service:orders:node-1", Status: "passing" },
      ],
    });
    await announcement[Symbol.asyncDispose]();
    expect(await client.ids("orders")).toEqual([]);
    expect(await client.ask("GET", "session/list")).toEqual([]);
    expect(await client.ask("GET", "catalog/nodes")).toHaveLength(1);
  });

  it(`is listed by nodes of release ${LAST_RELEASE}`, async ({ onTestFinished, expect }) => {
    const { server, discovery } = await begin(onTestFinished);
    await using ours = discovery();
    await ours.announce({ ...instance(1), metadata: { zone: "b" } });
    const released = load<typeof import("@rollcall/consul")>(release, "@rollcall/consul");
    await using theirs = released.consulDiscovery({ service: "orders", url: server.url });
    expect(await theirs.lookup()).toEqual([{ ...instance(1), metadata: { zone: "b" } }]);
  });

  it(`rolls from release ${LAST_RELEASE}, with the same rules and leases`, async ({ onTestFinished, expect }) => {
    const dnsPort = await freePort();
    const { server, client, discovery } = await begin(onTestFinished, { managementToken: randomUUID(), dnsPort });
    const token = randomUUID();
    await client.createToken(token, blockOf("adapters/consul", "key_prefix").replaceAll("orders-cluster", "orders"));
    const released = load<typeof import("@rollcall/consul")>(release, "@rollcall/consul");
    const proxy = await FaultyProxy.start(server.port, onTestFinished);
    const options = { service: "orders", token, url: server.url, timeoutMs: IN_TIME_MS };
    const inCatalog = { ...options, register: "catalog", checkIntervalMs: 500 } as const;
    const problems: string[] = [];
    const report = ({ message }: Error) => void problems.push(message);
    const ids = async () => (await client.ids("orders")).sort();

    await using theirLease = released.consulLease(options);
    await using ourLease = consulLease(options);
    const held = await theirLease.acquire("billing", { owner: "theirs" });
    await using theirs = released.consulDiscovery(inCatalog);
    await using crashing = released.consulDiscovery({ ...inCatalog, url: `http://127.0.0.1:${proxy.port}` });
    await using ours = discovery({ token });
    const leaving = await theirs.announce(instance(1), { report });
    await crashing.announce(instance(2));
    const own = await ours.announce(instance(3), { report });
    expect([await ours.lookup(), await theirs.lookup()]).toMatchObject([{ length: 3 }, { length: 3 }]);

    await own.setReady?.(false);
    expect([await ours.lookup(), await theirs.lookup()]).toMatchObject([{ length: 3 }, { length: 3 }]);
    expect((await theirs.lookup()).filter(isReady)).toHaveLength(2);
    await own.setReady?.(true);
    expect((await theirs.lookup()).filter(isReady)).toHaveLength(3);

    // The release recognizes a successor with its id, and leaves it listed.
    await ours.announce(instance(1));
    await leaving[Symbol.asyncDispose]();
    expect(await ids()).toEqual(["node-1", "node-2", "node-3"]);

    proxy.refuse();
    const sessions = (await client.ask("GET", "session/node/orders:node-2")) as readonly { readonly ID: string }[];
    for (const { ID } of sessions) await client.ask("PUT", `session/destroy/${ID}`);
    await expect.poll(ids).toEqual(["node-1", "node-3"]);
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${dnsPort}`]);
    expect(await resolver.resolveSrv("orders.service.consul")).toHaveLength(2);

    expect([held?.lost.aborted, await ourLease.acquire("billing", { owner: "ours" })]).toEqual([false, undefined]);
    await held?.[Symbol.asyncDispose]();
    expect(await ourLease.acquire("billing", { owner: "ours" })).toBeDefined();
    expect(problems).toEqual([]);
    await proxy.listenAgain();
  });

  it("changes its node with a new session, so that a late removal fails", async ({ onTestFinished, expect }) => {
    const { client, discovery } = await begin(onTestFinished);
    await using ours = discovery();
    await ours.announce(instance(1), { report() {} });
    const index = async () => Object(await client.ask("GET", "catalog/node/orders:node-1")).Node.ModifyIndex;
    const before = await index();
    const [{ ID }] = (await client.ask("GET", "session/list")) as [{ readonly ID: string }];
    await client.ask("PUT", `session/destroy/${ID}`);
    await expect.poll(index).toBeGreaterThan(before);
  });

  it("is renewed without a write", async ({ onTestFinished, expect }) => {
    const { server, client } = await begin(onTestFinished);
    const proxy = await FaultyProxy.start(server.port, onTestFinished, { counter: http1Requests });
    const url = `http://127.0.0.1:${proxy.port}`;
    const log = async () => (await client.ask("GET", "agent/self")) as { Stats: { raft: { last_log_index: string } } };
    await using ours = consulDiscovery({ service: "orders", url, register: "catalog", checkIntervalMs: 100 });
    await ours.announce(instance(1));
    const [before, renewals] = [Number((await log()).Stats.raft.last_log_index), proxy.requests];
    await expect.poll(() => proxy.requests - renewals).toBeGreaterThan(50);
    // The server itself writes now and then.
    expect(Number((await log()).Stats.raft.last_log_index) - before).toBeLessThan(10);
  });

  it("is removed by another node after a crash, with a token that has the documented rules", async ({
    onTestFinished,
    expect,
  }) => {
    const { server, client, discovery } = await begin(onTestFinished, { managementToken: randomUUID() });
    const token = randomUUID();
    await client.createToken(token, RULES);
    const proxy = await FaultyProxy.start(server.port, onTestFinished);
    await using crashing = discovery({ token, url: `http://127.0.0.1:${proxy.port}` });
    await using surviving = discovery({ token });
    const problems: string[] = [];
    const report = ({ message }: Error) => void problems.push(message);
    await crashing.announce(instance(1));
    await surviving.announce(instance(2), { report });
    await surviving.announce(instance(3), { report });
    expect((await client.ids("orders")).sort()).toEqual(["node-1", "node-2", "node-3"]);

    proxy.refuse();
    await expect.poll(() => client.ids("orders"), { timeout: 40_000 }).toHaveLength(2);
    expect((await client.ids("orders")).sort()).toEqual(["node-2", "node-3"]);
    expect(problems).toEqual([]);

    // The node was only cut off.
    await proxy.listenAgain();
    await expect.poll(() => client.ids("orders")).toHaveLength(3);
  });

  it.for([
    ["its node", "deregister", { Node: "orders:node-1" }],
    ["its service", "deregister", { Node: "orders:node-1", ServiceID: "orders:node-1" }],
  ] as const)("is made again if an operator removes %s", async ([, path, body], { onTestFinished, expect }) => {
    const { client, discovery } = await begin(onTestFinished);
    await using ours = discovery();
    const problems: string[] = [];
    await ours.announce(instance(1), { report: ({ code }) => problems.push(code) });
    await client.ask("PUT", `catalog/${path}`, body);
    await expect.poll(() => client.ids("orders")).toEqual(["node-1"]);
    expect(problems).toEqual(["UNAVAILABLE"]);
  });

  it("names the missing permission", async ({ onTestFinished, expect }) => {
    const { client, discovery } = await begin(onTestFinished, { managementToken: randomUUID() });
    for (const [missing, rules] of [
      ["node:write", RULES.replace(/node_prefix "orders:".*/, "")],
      ["session:write", RULES.replace(/session_prefix.*/, "")],
      ["service:write", RULES.replace(/service "orders".*/, "")],
    ] as const) {
      const token = randomUUID();
      await client.createToken(token, rules);
      await using ours = discovery({ token });
      const refusal = { code: "FORBIDDEN", message: expect.stringContaining(missing) };
      await expect(ours.announce(instance(1))).rejects.toMatchObject(refusal);
    }
    expect(await client.ask("GET", "catalog/nodes")).toHaveLength(1);
  });

  it("reports a ttlMs that is too short for the servers", async ({ onTestFinished, expect }) => {
    const { client, discovery } = await begin(onTestFinished);
    await using ours = discovery({ ttlMs: 19_000 });
    const refusal = { code: "MISCONFIGURED", message: expect.stringContaining("ttlMs") };
    await expect(ours.announce(instance(1))).rejects.toMatchObject(refusal);
    expect(await client.ids("orders")).toEqual([]);
  });

  it.for(["a b", "a//b/../c/", "ü%20?x=1&y#z", "a\\b'c`d", "..", "😀"])(
    "is renewed and withdrawn with the unusual id %j",
    async (id, { onTestFinished, expect }) => {
      const { client, discovery } = await begin(onTestFinished);
      const problems: string[] = [];
      await using ours = discovery({ checkIntervalMs: 50 });
      const report = ({ message }: Error) => void problems.push(message);
      const announcement = await ours.announce({ ...instance(1), id }, { report });
      expect(await client.ids("orders")).toEqual([id]);
      await new Promise((resolve) => setTimeout(resolve, 300));
      await announcement[Symbol.asyncDispose]();
      expect(await client.ids("orders")).toEqual([]);
      expect(problems).toEqual([]);
    },
  );
});
