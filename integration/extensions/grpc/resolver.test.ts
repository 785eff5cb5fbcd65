import { readFileSync } from "node:fs";
import type { ChannelCredentials, ChannelOptions } from "@grpc/grpc-js";
import { DiscoveryError, defineDiscovery, inMemoryDiscovery, type ServiceDiscovery, systemClock } from "@rollcall/core";
import { type ResolverOptions, registerResolver } from "@rollcall/grpc";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { ask, type EchoOptions, reached, startEcho, VERSIONS } from "./support/echo.ts";

async function echo(name: string, options?: EchoOptions) {
  const { server, host, port } = await startEcho(name, options);
  onTestFinished(() => server.forceShutdown());
  return { host, port };
}

const unavailable = (details: string) => ({ code: 14, details: expect.stringContaining(details) });
const serviceConfig = (config: object) => ({ "grpc.service_config": JSON.stringify(config) });
const PICK_FIRST = serviceConfig({ loadBalancingConfig: [{ pick_first: {} }] });

/** A registry that can be switched off. */
function registryOf(...instances: { host: string; port: number }[]) {
  const memory = inMemoryDiscovery(instances);
  const refusal = new DiscoveryError("UNAVAILABLE", "registry: connection refused.");
  const state = { isDown: false, refused: 0 };
  const discovery: ServiceDiscovery = {
    name: "registry",
    lookup: memory.lookup,
    subscribe(request) {
      if (!state.isDown) return memory.subscribe(request);
      state.refused++;
      throw refusal;
    },
  };
  const goDown = () => {
    state.isDown = true;
    memory.fail(refusal);
  };
  return { memory, discovery, state, goDown };
}

describe.each(["oldest", "newest"] as const)("with the %s grpc-js", (version) => {
  const grpc = VERSIONS[version];
  // The round_robin of the oldest version omits the cause.
  const noConnection = (cause: string) => unavailable(version === "oldest" ? "No connection established" : cause);
  const register = (services: Record<string, ServiceDiscovery>, options?: ResolverOptions) => {
    const registration = registerResolver(grpc, services, options);
    onTestFinished(() => registration[Symbol.dispose]());
    return registration;
  };
  const connect = (options?: ChannelOptions, target = "rollcall:///orders", credentials?: ChannelCredentials) => {
    const client = new grpc.Client(target, credentials ?? grpc.credentials.createInsecure(), options);
    onTestFinished(() => client.close());
    return client;
  };

  it("calls go to all instances, and follow the listing", async () => {
    const [a, b, c] = [await echo("a"), await echo("b"), await echo("c")];
    const orders = inMemoryDiscovery([a, b]);
    register({ orders });
    const client = connect();
    await expect.poll(() => reached(client)).toEqual(["a", "b"]);
    orders.set([b, c]);
    await expect.poll(() => reached(client)).toEqual(["b", "c"]);
  });

  it("calls with one key in their metadata go to one instance, and other calls take turns", async () => {
    register({ orders: inMemoryDiscovery([await echo("a"), await echo("b")]) }, { key: "X-User" });
    const client = connect();
    await expect.poll(() => reached(client)).toEqual(["a", "b"]);
    const ownerOf = (_: unknown, user: number) => {
      const metadata = new grpc.Metadata();
      metadata.set("x-user", `user-${user}`);
      return ask(client, metadata);
    };
    // With an odd number of calls, taking turns would give each key to the other instance in the second round.
    const owners = () => Promise.all(Array.from({ length: 41 }, ownerOf));
    const first = await owners();
    expect([await owners(), new Set(first).size]).toEqual([first, 2]);
  });

  it("an instance gets calls only while it is ready", async () => {
    const [a, b] = [await echo("a"), await echo("b")];
    const marked = (instance: typeof a, ready: boolean) => ({ ...instance, metadata: { ready: String(ready) } });
    const orders = inMemoryDiscovery([marked(a, false), marked(b, false)]);
    register({ orders });
    const client = connect();
    await expect(ask(client)).rejects.toMatchObject(unavailable("no instance that is ready, and 2 not ready"));
    orders.set([marked(a, true), marked(b, false)]);
    await expect.poll(() => reached(client)).toEqual(["a"]);
    orders.set([marked(a, false), marked(b, true)]);
    await expect.poll(() => reached(client)).toEqual(["b"]);
  });

  it("host names and IPv6 addresses in a listing are reached", async () => {
    const named = { ...(await echo("named")), host: "localhost" };
    // This IPv6 address also works on a machine without `::1`.
    const v6 = { ...(await echo("v6")), host: "::ffff:127.0.0.1" };
    register({ orders: inMemoryDiscovery([named, v6]) });
    const client = connect();
    await expect.poll(() => reached(client)).toEqual(["named", "v6"]);
  });

  it.each([
    ["the default policy", {}],
    ["pick_first", PICK_FIRST],
  ])("with %s, calls fail while the listing is empty, unless they wait for ready", async (_policy, options) => {
    const a = await echo("a");
    const orders = inMemoryDiscovery();
    register({ orders }, { graceMs: 0 });
    const client = connect({ ...options, "grpc.initial_reconnect_backoff_ms": 5 });
    const empty = unavailable(
      "rollcall:///orders: memory lists no instance. Check the name of the service, and that its servers run.",
    );
    for (let round = 0; round < 2; round++) {
      await expect.poll(() => ask(client).catch((error) => error)).toMatchObject(empty);
      const waiting = ask(client, new grpc.Metadata({ waitForReady: true }));
      // These calls outlast several backoffs, after each of which grpc-js may forget the failure.
      for (let call = 0; call < 20; call++) {
        await expect(ask(client)).rejects.toMatchObject(empty);
        await new Promise((resolve) => client.waitForReady(Date.now() + 3, resolve));
      }
      orders.set([a]);
      expect(await waiting).toBe("a");
      orders.set([]);
    }
  });

  it.each([
    ["the default policy", {}],
    ["pick_first", PICK_FIRST],
  ])("with %s, calls go on while a listing that has emptied is doubted", async (_policy, options) => {
    const orders = inMemoryDiscovery([await echo("a")]);
    const report = vi.fn();
    register({ orders }, { report });
    const client = connect(options);
    await ask(client);
    orders.set([]);
    await expect.poll(() => report.mock.calls).toMatchObject([[{ message: expect.stringContaining("1 of 1") }]]);
    expect(await reached(client)).toEqual(["a"]);
  });

  it("calls follow the weights, also when only they change", async () => {
    const [a, b] = [await echo("a"), await echo("b")];
    const orders = inMemoryDiscovery([a, b]);
    register({ orders });
    const client = connect();
    await expect.poll(() => reached(client)).toEqual(["a", "b"]);
    orders.set([{ ...a, metadata: { weight: "9" } }, b]);
    const callsOfB = async () => {
      let calls = 0;
      for (let call = 0; call < 30; call++) if ((await ask(client)) === "b") calls++;
      return calls;
    };
    await expect.poll(callsOfB).toBe(3);
  });

  it("calls stay in the zone from the first one on, and leave it while its listed servers are gone", async () => {
    const near = await startEcho("near");
    onTestFinished(() => near.server.forceShutdown());
    const listed = [
      { ...(await echo("backup")), metadata: { zone: "a", priority: "1" } },
      { ...(await echo("far")), metadata: { zone: "b" } },
      { host: near.host, port: near.port, metadata: { zone: "a" } },
    ];
    register({ orders: inMemoryDiscovery(listed) }, { zone: "a" });
    const client = connect({ "grpc.initial_reconnect_backoff_ms": 5 });
    expect(await reached(client)).toEqual(["near"]);
    near.server.forceShutdown();
    await expect.poll(() => reached(client).catch(String)).toEqual(["far"]);
    await echo("again", { port: near.port });
    await expect.poll(() => reached(client)).toEqual(["again"]);
  });

  it.each(["UNAVAILABLE", "INTERNAL", "UNKNOWN", "RESOURCE_EXHAUSTED"] as const)(
    "a server that is connected and responds with %s is left out, unlike one with NOT_FOUND",
    async (status) => {
      const failing = (code: number) => ({ onCall: vi.fn(() => Promise.reject({ code })) });
      const [sick, strict] = [failing(grpc.status[status]), failing(grpc.status.NOT_FOUND)];
      const clock = { ...systemClock, now: () => 0 };
      register({ orders: inMemoryDiscovery([await echo("sick", sick), await echo("strict", strict)]) }, { clock });
      const client = connect();
      while (sick.onCall.mock.calls.length < 3) await ask(client).catch(() => {});
      for (let call = 0; call < 20; call++) await expect(ask(client)).rejects.toMatchObject({ code: 5 });
    },
  );

  it("a server that renews its connections is not left out for the calls that this refuses", async () => {
    const peers = new Set<string>();
    const server = { "grpc.max_connection_age_ms": 100 };
    const primary = await echo("primary", { server, onCall: (call) => peers.add(call.getPeer()) });
    const standby = { ...(await echo("standby")), metadata: { priority: "1" } };
    // An instance that is left out stays so.
    register({ orders: inMemoryDiscovery([primary, standby]) }, { clock: { ...systemClock, now: () => 0 } });
    const client = connect();
    let isCalling = true;
    const callers = Array.from({ length: 16 }, async () => {
      while (isCalling) await ask(client).catch(() => {});
    });
    try {
      await expect.poll(() => peers.size, { timeout: 30_000 }).toBeGreaterThan(8);
    } finally {
      isCalling = false;
      await Promise.all(callers);
    }
  });

  it("the first calls of new channels do not all go to the server that is listed first", async () => {
    const canary = { ...(await echo("canary")), metadata: { weight: "0.001" } };
    register({ orders: inMemoryDiscovery([canary, await echo("a"), await echo("b")]) });
    const names: string[] = [];
    for (let channel = 0; channel < 20; channel++) {
      const client = connect({ "grpc.use_local_subchannel_pool": 1 });
      names.push(await ask(client).finally(() => client.close()));
    }
    // A crowded machine may take longer to connect than a channel waits.
    expect(names.filter((name) => name === "canary").length).toBeLessThan(10);
  });

  it("a retry leaves a zone whose only server has failed", async () => {
    const sick = await echo("sick", { onCall: () => Promise.reject({ code: grpc.status.UNAVAILABLE }) });
    register({ orders: inMemoryDiscovery([{ ...sick, metadata: { zone: "a" } }, await echo("far")]) }, { zone: "a" });
    const backoff = { initialBackoff: "0.5s", maxBackoff: "0.5s", backoffMultiplier: 1 };
    const retryPolicy = { ...backoff, maxAttempts: 3, retryableStatusCodes: ["UNAVAILABLE"] };
    expect(await ask(connect(serviceConfig({ methodConfig: [{ name: [{}], retryPolicy }] })))).toBe("far");
  });

  it("a policy of grpc-js reaches another zone if the own one is lost", async () => {
    const lost = { host: "127.0.0.1", port: await freePort(), metadata: { zone: "a" } };
    register({ orders: inMemoryDiscovery([lost, await echo("far")]) }, { zone: "a" });
    expect(await ask(connect(PICK_FIRST))).toBe("far");
  });

  it("a channel keeps its own policy", async () => {
    register({ orders: inMemoryDiscovery([await echo("a"), await echo("b")]) });
    const balanced = connect();
    await expect.poll(() => reached(balanced)).toEqual(["a", "b"]);
    expect(await reached(connect(PICK_FIRST))).toHaveLength(1);
  });

  it("a channel keeps its retries and timeouts, and is balanced", async () => {
    const deadlines: number[] = [];
    const refuse = vi.fn(() => Promise.reject({ code: grpc.status.ABORTED }));
    const good = await echo("good", { onCall: (call) => deadlines.push(Number(call.getDeadline()) - Date.now()) });
    register({ orders: inMemoryDiscovery([good, await echo("bad", { onCall: refuse })]) });
    const backoff = { initialBackoff: "0.001s", maxBackoff: "0.001s", backoffMultiplier: 1 };
    const retryPolicy = { ...backoff, maxAttempts: 5, retryableStatusCodes: ["ABORTED"] };
    const client = connect(serviceConfig({ methodConfig: [{ name: [{}], timeout: "1000.5s", retryPolicy }] }));
    await expect.poll(() => reached(client).then(() => refuse.mock.calls.length)).toBeGreaterThan(0);
    expect(await reached(client)).toEqual(["good"]);
    expect(deadlines.at(-1)).toBeGreaterThan(900_000);
    expect(deadlines.at(-1)).toBeLessThan(1_002_000);
  });

  it("a server that returns on the same port gets calls without a new listing", async () => {
    const { server, host, port } = await startEcho("before");
    register({ orders: inMemoryDiscovery([{ host, port }]) });
    const client = connect({ "grpc.initial_reconnect_backoff_ms": 20 });
    expect(await ask(client)).toBe("before");
    server.forceShutdown();
    await expect.poll(() => ask(client).catch((error) => error)).toMatchObject(noConnection("ECONNREFUSED"));
    await echo("after", { port });
    await expect.poll(() => ask(client)).toBe("after");
  });

  it("channels share one subscription, from the first call until the last channel closes", async () => {
    const orders = inMemoryDiscovery([await echo("a")]);
    register({ orders });
    const [first, second] = [connect(), connect()];
    expect(orders.subscribers).toBe(0);
    await Promise.all([ask(first), ask(second)]);
    expect(orders.subscribers).toBe(1);
    first.close();
    orders.set([await echo("b")]);
    await expect.poll(() => ask(second)).toBe("b");
    second.close();
    await expect.poll(() => orders.subscribers).toBe(0);
  });

  it("an outage keeps the last listing, also for new channels, and is reported once", async () => {
    const { memory, discovery, state, goDown } = registryOf(await echo("a"));
    const report = vi.fn();
    register({ orders: discovery }, { report });
    const client = connect();
    await ask(client);
    goDown();
    await expect.poll(() => state.refused).toBeGreaterThan(0);
    expect([await ask(client), await ask(connect())]).toEqual(["a", "a"]);
    memory.set([await echo("b")]);
    state.isDown = false;
    await expect.poll(() => ask(client)).toBe("b");
    expect(report.mock.calls).toMatchObject([[{ code: "UNAVAILABLE" }]]);
  });

  it("an idle channel unsubscribes, and wakes with the current listing, or the last one in an outage", async () => {
    const { memory, discovery, goDown } = registryOf(await echo("a"));
    register({ orders: discovery }, { report: () => {} });
    const client = connect({ "grpc.client_idle_timeout_ms": 1_000 });
    expect(await ask(client)).toBe("a");
    await expect.poll(() => memory.subscribers).toBe(0);
    memory.set([await echo("b")]);
    expect(await ask(client)).toBe("b");
    await expect.poll(() => memory.subscribers).toBe(0);
    goDown();
    expect(await ask(client)).toBe("b");
  });

  it("without any listing, a call fails with the error of the registry, until that is back", async () => {
    const { discovery, state, goDown } = registryOf(await echo("a"));
    goDown();
    register({ orders: discovery }, { report: () => Promise.reject(new Error("a broken report")) });
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const client = connect();
    await expect(ask(client)).rejects.toMatchObject(unavailable("UNAVAILABLE: registry: connection refused."));
    state.isDown = false;
    await expect.poll(() => ask(client)).toBe("a");
    expect(warn.mock.calls.join()).toContain("a broken report");
  });

  it("a call does not wait for a silent registry beyond the timeout, and a late listing is used", async () => {
    const listing = Promise.withResolvers<{ host: string; port: number }[]>();
    const report = vi.fn();
    register({ orders: defineDiscovery({ name: "slow", lookup: () => listing.promise }) }, { timeoutMs: 10, report });
    const client = connect();
    await expect(ask(client)).rejects.toMatchObject(unavailable("TIMED_OUT: slow: no listing within 10 ms."));
    listing.resolve([await echo("a")]);
    await expect.poll(() => ask(client)).toBe("a");
  });

  it("a call to an unknown service names the known ones, and works once the service is registered", async () => {
    const discovery = inMemoryDiscovery([await echo("a")]);
    const registration = register({ orders: discovery });
    const client = connect({ "grpc.initial_reconnect_backoff_ms": 5 }, "rollcall:///order");
    await expect(ask(client)).rejects.toMatchObject(unavailable("Did you mean orders?"));
    await expect(ask(connect({}, "rollcall://orders"))).rejects.toMatchObject(unavailable("three slashes"));
    register({ order: discovery });
    await expect.poll(() => ask(client)).toBe("a");
    expect(await ask(connect())).toBe("a");
    registration[Symbol.dispose]();
    await expect(ask(connect())).rejects.toMatchObject(unavailable("unknown service"));
  });

  it("TLS checks the name of the service, or the one that the channel names", async () => {
    const authority = await Authority.create(onTestFinished);
    const { key, certificate } = await authority.issue("orders", "DNS:orders.example.com");
    const pair = { private_key: Buffer.from(key), cert_chain: Buffer.from(certificate) };
    const credentials = VERSIONS.newest.ServerCredentials.createSsl(null, [pair]);
    const orders = inMemoryDiscovery([await echo("a", { credentials })]);
    register({ orders, "orders.example.com": orders });
    const trust = grpc.credentials.createSsl(Buffer.from(authority.certificate));
    expect(await ask(connect({}, "rollcall:///orders.example.com", trust))).toBe("a");
    await expect(ask(connect({}, undefined, trust))).rejects.toMatchObject(noConnection("altnames"));
    expect(await ask(connect({ "grpc.ssl_target_name_override": "orders.example.com" }, undefined, trust))).toBe("a");
  });

  it("a process ends by itself once its clients are closed", async () => {
    const child = startProgram(`${import.meta.dirname}/programs/closing-client.ts`, { args: [version] });
    const { code } = await child.exited;
    expect([child.lines, code]).toEqual([["a", "UNAVAILABLE", "UNAVAILABLE"], 0]);
  });
});

it("a copy of grpc-js knows only the services that were registered with it", async () => {
  using _newest = registerResolver(VERSIONS.newest, { orders: inMemoryDiscovery([await echo("a")]) });
  using _oldest = registerResolver(VERSIONS.oldest, { orders: inMemoryDiscovery([await echo("b")]) });
  for (const [grpc, name] of [
    [VERSIONS.newest, "a"],
    [VERSIONS.oldest, "b"],
  ] as const) {
    const client = new grpc.Client("rollcall:///orders", grpc.credentials.createInsecure());
    onTestFinished(() => client.close());
    expect(await ask(client)).toBe(name);
  }
});

it("the tested versions are the ends of the range in the docs", () => {
  const read = (url: string) => readFileSync(new URL(url, import.meta.url), "utf8");
  const versionOf = (name: string): string => JSON.parse(read(import.meta.resolve(`${name}/package.json`))).version;
  const range = `${versionOf("grpc-js-1.12")} to ${versionOf("@grpc/grpc-js").replace(/\.\d+$/, "")}`;
  for (const page of ["docs/discovery/grpc.md", "packages/grpc/README.md"])
    expect(read(`../../../${page}`)).toContain(range);
});
