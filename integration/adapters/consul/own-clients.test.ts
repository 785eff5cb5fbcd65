/** What Consul's DNS and `?passing` show of an announced instance, with a token that has the policy of the README. */
import { randomUUID } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type ConsulDiscoveryOptions, consulDiscovery } from "@rollcall/consul";
import type { Listing } from "@rollcall/core";
import { dnsDiscovery } from "@rollcall/dns";
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { blockOf } from "../../docs/support/readme-blocks.ts";
import { freePort } from "../../harness/ports.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

const SELF = { host: "10.77.0.1", port: 7001, id: "node-1" };
const NOT_READY = { ...SELF, metadata: { ready: "false" } };

describe.skipIf(!consul)("Consul's own clients", () => {
  const resolver = new Resolver();
  let server: ConsulServer;
  let operator: ConsulClient;

  beforeAll(async () => {
    assert(consul);
    const [managementToken, dnsPort] = [randomUUID(), await freePort()];
    server = await ConsulServer.start(consul, { managementToken, dnsPort });
    operator = new ConsulClient(server.url, { token: managementToken });
    resolver.setServers([`127.0.0.1:${dnsPort}`]);
  });
  afterAll(() => server?.[Symbol.asyncDispose]());

  /** A service of its own. */
  async function begin(register: "agent" | "catalog") {
    const [service, token] = [`orders-${randomUUID().slice(0, 8)}`, randomUUID()];
    const [listing, , catalog] = blockOf("adapters/consul", "key_prefix").split("# Only");
    const rules = register === "agent" ? `${listing}` : `${listing}# Only${catalog}`;
    await operator.createToken(token, rules.replaceAll("orders-cluster", service));
    const name = `${service}.service.consul`;
    const create = (more: Partial<ConsulDiscoveryOptions> = {}) => {
      const discovery = consulDiscovery({ service, url: server.url, token, register, timeoutMs: IN_TIME_MS, ...more });
      onTestFinished(() => discovery[Symbol.asyncDispose]());
      return discovery;
    };
    const records = () => resolver.resolveSrv(name).catch(({ code }) => (code === "ENOTFOUND" ? [] : [{ port: code }]));
    const seen = async () => ({ passing: await operator.ids(service), dns: (await records()).map(({ port }) => port) });
    return {
      ...{ service, name, create, records },
      getsCalls: () => expect.poll(seen).toEqual({ passing: [SELF.id], dns: [SELF.port] }),
      getsNoCalls: () => expect.poll(seen).toEqual({ passing: [], dns: [] }),
    };
  }

  describe.each(["agent", "catalog"] as const)("with register: %j", (register) => {
    it("do not get an instance while it is not ready, which Rollcall lists as not ready", async () => {
      const { create, getsCalls, getsNoCalls } = await begin(register);
      const announcement = await create().announce(SELF);
      let watched: Listing = [];
      const watching = create().subscribe();
      void (async () => {
        for await (watched of watching);
      })();
      await getsCalls();
      await announcement.setReady?.(false);
      await getsNoCalls();
      expect(await create().lookup()).toEqual([NOT_READY]);
      await expect.poll(() => watched).toEqual([NOT_READY]);
      await announcement.setReady?.(true);
      await getsCalls();
      await expect.poll(() => watched).toEqual([{ ...SELF, metadata: { ready: "true" } }]);
    });

    it("get the ready successor of an instance that was not ready, whatever that instance does later", async () => {
      const { create, getsCalls, getsNoCalls } = await begin(register);
      const predecessor = await create().announce(NOT_READY);
      await getsNoCalls();
      await create().announce(SELF);
      await getsCalls();
      await predecessor.setReady?.(false);
      await predecessor[Symbol.asyncDispose]();
      await getsCalls();
    });

    it("keep a session on the first check of an instance that is not ready", async () => {
      const { service, create, getsNoCalls } = await begin(register);
      const announcement = await create().announce(SELF);
      const id = `${service}:${SELF.id}`;
      const wanted = {
        Node: register === "agent" ? "agent-1" : id,
        NodeChecks: [],
        ServiceChecks: [{ ID: `service:${id}` }],
      };
      const { ID } = Object(await operator.ask("PUT", "session/create", wanted));
      await announcement.setReady?.(false);
      await getsNoCalls();
      expect(await operator.ask("GET", `session/info/${ID}`)).toHaveLength(1);
    });

    it("get the rounded weight, while Rollcall lists the exact weight and the tags", async () => {
      const { create, records, getsCalls, getsNoCalls } = await begin(register);
      const announcement = await create({ tag: ["v2", "blue"] }).announce({ ...SELF, metadata: { weight: "4.6" } });
      expect(await records()).toMatchObject([{ weight: 5 }]);
      expect(await create().lookup()).toEqual([{ ...SELF, metadata: { weight: "4.6", tags: "v2,blue" } }]);
      await announcement.setReady?.(false);
      await getsNoCalls();
      await announcement.setReady?.(true);
      await getsCalls();
    });

    it("resolve a service whose instance has an id that is no DNS label", async () => {
      const { create, records } = await begin(register);
      await create().announce({ ...SELF, id: `a b..${"c".repeat(64)}` });
      expect(await records()).toMatchObject([{ port: SELF.port }]);
    });
  });

  it("get an instance after a pause, although the agent has no token of its own", async () => {
    assert(consul);
    const token = randomUUID();
    await using bare = await ConsulServer.start(consul, { managementToken: token, lacksAgentToken: true });
    await using discovery = consulDiscovery({ service: "orders", url: bare.url, token, timeoutMs: IN_TIME_MS });
    await (await discovery.announce(NOT_READY)).setReady?.(true);
    await expect.poll(() => new ConsulClient(bare.url, { token }).ids("orders")).toEqual([SELF.id]);
  });

  it("do not get a withdrawn instance that an agent without a token cannot remove, until it returns", async () => {
    assert(consul);
    const token = randomUUID();
    await using bare = await ConsulServer.start(consul, { managementToken: token, lacksAgentToken: true });
    const client = new ConsulClient(bare.url, { token });
    await using listener = createServer((socket) => socket.end()).listen(0, "127.0.0.1");
    await once(listener, "listening");
    const self = { ...SELF, host: "127.0.0.1", port: (listener.address() as AddressInfo).port };
    const withdrawAndReturn = async (check: "tcp" | "ttl") => {
      await using discovery = consulDiscovery({ service: check, url: bare.url, token, check });
      const announcement = await discovery.announce(self);
      await expect(announcement[Symbol.asyncDispose]()).rejects.toThrow("acl.tokens.agent");
      expect(await client.ids(check)).toEqual([]);
      expect(await discovery.lookup()).toEqual([]);
      const back = await discovery.announce(self);
      await expect.poll(() => client.ids(check)).toEqual([SELF.id]);
      await expect(back[Symbol.asyncDispose]()).rejects.toThrow();
    };
    await Promise.all([withdrawAndReturn("tcp"), withdrawAndReturn("ttl")]);
  });

  it("do not get an instance in maintenance after setReady(true)", async () => {
    const { service, create, getsNoCalls } = await begin("agent");
    const announcement = await create().announce(NOT_READY);
    await operator.ask("PUT", `agent/service/maintenance/${service}:${SELF.id}?enable=true`);
    await announcement.setReady?.(true);
    await getsNoCalls();
    expect(await create().lookup()).toEqual([]);
  });

  it("do not get an instance that is not ready after the servers have lost it", async () => {
    const { service, create, getsNoCalls } = await begin("agent");
    const discovery = create({ checkIntervalMs: 100 });
    await discovery.announce(NOT_READY, { report() {} });
    await operator.ask("PUT", "catalog/deregister", { Node: "agent-1", ServiceID: `${service}:${SELF.id}` });
    await expect.poll(() => discovery.lookup()).toEqual([NOT_READY]);
    await getsNoCalls();
  });

  it.each([
    ["an alias", { port: 7001 }],
    ["a target", {}],
  ])("learn from the DNS adapter that Consul does not resolve %s outside its domain", async (what, options) => {
    const { name, create } = await begin("agent");
    await create().announce({ ...SELF, host: "orders-1.example" });
    await using dns = dnsDiscovery({ name: `${name}.`, url: resolver.getServers(), ...options });
    const message = expect.stringMatching(new RegExp(`orders-1.example.*${what} of ${name}.*recursors`));
    await expect(dns.lookup()).rejects.toMatchObject({ code: "MISCONFIGURED", message });
  });
});
