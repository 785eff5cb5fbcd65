import cluster from "node:cluster";
import { once } from "node:events";
import { Agent, createServer, get, type IncomingMessage, type RequestListener, type Server } from "node:http";
import { connect as connectHttp2, constants, createServer as createHttp2Server, createSecureServer } from "node:http2";
import { get as getSecurely } from "node:https";
import { type AddressInfo, connect, type Server as NetServer, type Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { TestAuthority } from "../../../membership/test/support/certificates.js";
import { thisMachine } from "../../src/address/machine.js";
import { DiscoveryError, defineDiscovery, inMemoryDiscovery, merge, type ServiceInstance } from "../../src/index.js";
import { DRAINING } from "../../src/traffic/draining.js";
import { type AnnounceServerOptions, announceServer } from "../../src/traffic/index.js";

async function listening(handle: RequestListener = (_, response) => response.end()): Promise<Server> {
  const server = createServer(handle).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, "listening");
  return server;
}

const portOf = (server: NetServer) => (server.address() as AddressInfo).port;

/** Resolves with both ends of a connection, once the server has accepted it. */
async function connectTo(server: NetServer): Promise<{ client: Socket; accepted: Socket }> {
  const client = connect(portOf(server), "127.0.0.1");
  onTestFinished(() => void client.destroy());
  const [accepted] = await once(server, "connection");
  return { client, accepted };
}

/** Sends a request on an open connection. Resolves with the beginning of the response. */
async function ask(client: Socket, headers = ""): Promise<string> {
  client.write(`GET / HTTP/1.1\r\nhost: orders\r\n${headers}\r\n`);
  return String(await once(client, "data"));
}

async function request(port: number): Promise<IncomingMessage> {
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  const [response] = await once(get({ host: "127.0.0.1", port, agent }), "response");
  return response.resume();
}

/** A registry whose registrations fail with `outage` while that is set. */
function registry(hints = {}) {
  const clock = new VirtualClock();
  const state = {
    outage: undefined as DiscoveryError | undefined,
    listed: undefined as ServiceInstance | undefined,
    onWrite() {},
    lookup: async (): Promise<ServiceInstance[]> => [],
  };
  const write = async (self: ServiceInstance | undefined) => {
    state.onWrite();
    if (state.outage) throw state.outage;
    state.listed = self;
  };
  const registration = { renewMs: 5_000, register: write, update: write, unregister: () => write(undefined) };
  const discovery = defineDiscovery({
    name: "acme",
    clock,
    lookup: () => state.lookup(),
    addressHints: () => hints,
    registration,
  });
  const report = vi.fn();
  const announce = (server: NetServer, options: AnnounceServerOptions = {}) =>
    announceServer(server, discovery, { clock, report, ...options });
  return Object.assign(state, { announce, clock, discovery, report });
}

describe("the address of a server", () => {
  /** Only says that it listens on all addresses, so that the test opens no port beyond loopback. */
  async function onAllAddresses(): Promise<Server> {
    const server = await listening();
    vi.spyOn(server, "address").mockReturnValue({ address: "::", family: "IPv6", port: 8080 });
    onTestFinished(() => void vi.restoreAllMocks());
    return server;
  }

  it("is the one on which it listens, also if its listen has not finished yet", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    const { instance } = await registry().announce(server);
    expect(instance).toEqual({ host: "127.0.0.1", port: portOf(server) });
  });

  it.each([
    [{ host: "10.0.0.7" }, {}, "10.0.0.7"],
    [{}, { host: "10.2.0.0/16" }, "10.2.0.9"],
  ])(
    "is chosen as for a node if it listens on all, with the hints %j and the options %j",
    async (hints, options, host) => {
      const server = await onAllAddresses();
      const addresses = ["10.0.0.7", "10.2.0.9"].map((address, at) => ({
        address,
        interface: `eth${at}`,
        isInternal: false,
      }));
      vi.spyOn(thisMachine, "addresses").mockReturnValue(addresses);
      expect((await registry(hints).announce(server, options)).instance).toEqual({ host, port: 8080 });
    },
  );

  it.each([
    [{}, {}, "::"],
    [{}, { host: "auto" }, "::"],
    [{}, { host: { interface: "eth0" } }, undefined],
    [{}, { port: 31_080 }, undefined],
    [{ host: "10.0.0.7" }, {}, undefined],
    [{ port: 31_080 }, {}, undefined],
  ])("with the hints %j and the options %j is announced with the wildcard %s", async (hints, options, wildcard) => {
    const server = await onAllAddresses();
    vi.spyOn(thisMachine, "addresses").mockReturnValue([{ address: "10.0.0.7", interface: "eth0", isInternal: false }]);
    const announce = vi.fn(async (_: ServiceInstance, __: { wildcard?: string | undefined }) => ({
      async withdraw() {},
    }));
    await using discovery = merge(
      defineDiscovery({ name: "acme", lookup: async () => [], addressHints: () => hints, announce }),
    );
    await announceServer(server, discovery, options);
    expect(announce.mock.calls.map(([self, request]) => [self.host, request.wildcard])).toEqual([
      ["10.0.0.7", wildcard],
    ]);
  });

  it("is loopback on a machine without a network whose registry is there, unless the option has a condition", async () => {
    const [server, acme] = [await onAllAddresses(), registry({ registryHosts: ["127.0.0.1"] })];
    vi.spyOn(thisMachine, "addresses").mockReturnValue([]);
    const { instance } = await acme.clock.settle(acme.announce(server));
    expect([instance.host, acme.report.mock.calls.length]).toEqual(["127.0.0.1", 1]);
    await expect(acme.clock.settle(acme.announce(server, { host: { family: 4 } }))).rejects.toThrow("has no address");
  });

  it.each([
    [{}, 31_080],
    [{ port: 81 }, 81],
  ])("has, with a port of the platform and the options %j, the port %i", async (options, port) => {
    const acme = registry({ host: "10.0.0.7", port: 31_080 });
    expect((await acme.announce(await onAllAddresses(), options)).instance).toEqual({ host: "10.0.0.7", port });
  });

  it("is reported as missing while the search goes on, and then fails the start with advice for a server", async () => {
    const [server, acme] = [await onAllAddresses(), registry()];
    vi.spyOn(thisMachine, "addresses").mockReturnValue([]);
    await expect(acme.clock.settle(acme.announce(server, { host: "10.0.0.0/8" }))).rejects.toMatchObject({
      code: "MISCONFIGURED",
      message: expect.stringMatching(/^announceServer: .*the option host/),
    });
    expect(acme.report.mock.calls).toMatchObject([[{ message: expect.stringContaining("has no address yet") }]]);
  });

  it("is that of the options behind a port mapping", async () => {
    const mapped = { host: "orders-1.internal", port: 31_080 };
    expect((await registry().announce(await onAllAddresses(), mapped)).instance).toEqual(mapped);
  });

  it("is not loopback if the registry is on another machine, unless the option says so", async () => {
    const [server, acme] = [await listening(), registry({ registryHosts: ["10.0.0.1"] })];
    const message = expect.stringContaining('set the option host to "127.0.0.1"');
    await expect(acme.announce(server)).rejects.toMatchObject({ code: "MISCONFIGURED", message });
    expect((await acme.announce(server, { host: "127.0.0.1" })).isListed).toBe(true);
  });
});

it("a worker of node:cluster is listed under an id of its own, unless the option gives one", async () => {
  const [server, acme] = [await listening(), registry()];
  using _ = vi.spyOn(cluster, "isWorker", "get").mockReturnValue(true);
  await acme.announce(server);
  expect(acme.listed?.id).toBe(`127.0.0.1:${portOf(server)}:worker-${process.pid}`);
  await acme.announce(await listening(), { id: "orders-1" });
  expect(acme.listed?.id).toBe("orders-1");
});

describe("a server whose registry is away", () => {
  it("starts, reports that once, and is listed in its latest state when the registry is back", async () => {
    const acme = registry();
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: refused");
    const announced = await acme.announce(await listening());
    await announced.setReady(false);
    await acme.clock.advance(60_000);
    expect([announced.isListed, acme.report.mock.calls.length]).toEqual([false, 1]);
    acme.outage = undefined;
    await acme.clock.advance(60_000);
    expect([announced.isListed, acme.listed?.metadata]).toEqual([true, { ready: "false" }]);
  });

  it("is never listed after its stop", async () => {
    const acme = registry();
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: refused");
    await acme.clock.settle((await acme.announce(await listening())).stop());
    acme.outage = undefined;
    await acme.clock.advance(60_000);
    expect([acme.listed, acme.clock.pending]).toEqual([undefined, 0]);
  });

  it("is not listed on loopback if the registry then turns out to be on another machine", async () => {
    const hints: { host?: string; registryHosts?: string[] } = {};
    const acme = registry(hints);
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: refused");
    await acme.announce(await listening());
    [acme.outage, hints.registryHosts] = [undefined, ["10.0.0.1"]];
    await expect
      .poll(() => acme.clock.advance(30_000).then(() => acme.report.mock.lastCall?.[0].code))
      .toBe("MISCONFIGURED");
    expect(acme.listed).toBeUndefined();
  });

  it("tries no more when its discovery has been disposed", async () => {
    const acme = registry();
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: refused");
    await acme.announce(await listening(), { host: "127.0.0.1" });
    await acme.discovery[Symbol.asyncDispose]();
    await acme.clock.advance(60_000);
    expect(acme.clock.pending).toBe(0);
  });

  it("fails its start with a wrong password, and tries no more", async () => {
    const acme = registry();
    acme.outage = new DiscoveryError("UNAUTHENTICATED", "acme: wrong password");
    await expect(acme.announce(await listening())).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    acme.outage = undefined;
    await acme.clock.advance(60_000);
    expect(acme.listed).toBeUndefined();
  });
});

describe("the readiness of a server", () => {
  it("needs setReady and the check, and neither overrules the other", async () => {
    const acme = registry();
    let passes = false;
    const announced = await acme.announce(await listening(), { ready: () => passes });
    const readiness = () => acme.listed?.metadata?.ready;
    await announced.setReady(true);
    expect(readiness()).toBe("false");
    await announced.setReady(false);
    passes = true;
    await acme.clock.advance(2_000);
    expect(readiness()).toBe("false");
    await announced.setReady(true);
    expect(readiness()).toBe("true");
  });

  it("ends for good when gracefulShutdown begins its drain", async () => {
    const [server, acme] = [await listening(), registry()];
    const announced = await acme.announce(server);
    server.emit(DRAINING);
    await announced.setReady(true);
    expect(acme.listed?.metadata).toEqual({ ready: "false" });
  });

  it("ends if the drain has begun before the announcement", async () => {
    const [server, acme] = [await listening(), registry()];
    await acme.announce(Object.assign(server, { [DRAINING]: true }));
    expect(acme.listed?.metadata).toEqual({ ready: "false" });
  });

  it("ends if the drain begins while the registration is on its way", async () => {
    const [server, acme] = [await listening(), registry()];
    acme.onWrite = () => server.emit(DRAINING);
    await acme.announce(server);
    await acme.clock.advance(1);
    expect(acme.listed?.metadata).toEqual({ ready: "false" });
  });

  it("is reported without the password in the error of its check", async () => {
    const acme = registry();
    const ready = () => Promise.reject(new Error("postgres://shop:hunter2@db.internal/orders refused"));
    await acme.announce(await listening(), { ready });
    const message = acme.report.mock.lastCall?.[0].message;
    expect(message).toContain("db.internal/orders refused");
    expect(message).not.toContain("hunter2");
  });

  it("is written only if it changes, or if its last write has failed", async () => {
    const acme = registry();
    const announced = await acme.announce(await listening());
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: connection refused.");
    await announced.setReady(true);
    expect(acme.report).not.toHaveBeenCalled();
    await announced.setReady(false);
    acme.outage = undefined;
    await announced.setReady(false);
    const { listed } = acme;
    expect(listed?.metadata).toEqual({ ready: "false" });
    await announced.setReady(false);
    expect(acme.listed).toBe(listed);
  });
});

describe("the stop of a server", () => {
  it("lists it as not ready for good, withdraws it, and closes it when no request has come for a second", async () => {
    const [server, acme] = [await listening(), registry()];
    const announced = await acme.announce(server);
    const stopped = announced.stop();
    await announced.setReady(true);
    await acme.clock.advance(499);
    expect(acme.listed?.metadata).toEqual({ ready: "false" });
    await acme.clock.advance(901);
    expect([acme.listed, (await request(portOf(server))).headers.connection]).toEqual([undefined, "close"]);
    await acme.clock.advance(999);
    expect(server.listening).toBe(true);
    await acme.clock.advance(1);
    expect(server.listening).toBe(false);
    await stopped;
  });

  it("closes it after 6.5 s although requests keep coming, and cuts one that hangs 10 s later", async () => {
    const hanging = Promise.withResolvers<void>();
    const server = await listening(({ url }, response) => (url === "/hang" ? hanging.resolve() : response.end()));
    const [port, acme] = [portOf(server), registry()];
    const cut = once(get({ host: "127.0.0.1", port, path: "/hang" }), "error");
    await hanging.promise;
    const announced = await acme.announce(server);
    const begunAt = acme.clock.now();
    const stopped = announced.stop();
    for (; server.listening; await acme.clock.advance(500)) await request(port);
    expect(acme.clock.now() - begunAt).toBe(6_500);
    await acme.clock.advance(10_000);
    await Promise.all([stopped, cut]);
  });

  it("finishes a response that has ended, but still waits for its client", async () => {
    const body = Buffer.alloc(30_000_000);
    const [server, acme] = [await listening((_, response) => response.end(body)), registry()];
    const announced = await acme.announce(server);
    const [response] = await once(get({ host: "127.0.0.1", port: portOf(server) }), "response");
    const stopped = announced.stop();
    await acme.clock.advance(2_000);
    expect([server.listening, (await buffer(response)).length]).toEqual([false, body.length]);
    await acme.clock.advance(10_000);
    await stopped;
  });

  it("does not turn on the compatibility layer of an HTTP/2 server that uses streams", async () => {
    const [server, acme] = [createHttp2Server().listen(0, "127.0.0.1"), registry()];
    const stopped = (await announceServer(server, acme.discovery, { clock: acme.clock })).stop();
    expect(server.listenerCount("request")).toBe(0);
    await acme.clock.advance(1_500);
    await stopped;
  });

  it("serves a connection whose first request is still on its way, and closes an unused one after a second", async () => {
    const [server, acme] = [await listening(), registry()];
    const stopped = (await acme.announce(server)).stop();
    await acme.clock.advance(1_499);
    const [late, unused] = [await connectTo(server), await connectTo(server)];
    await acme.clock.advance(900);
    expect([server.listening, late.accepted.destroyed]).toEqual([false, false]);
    expect(await ask(late.client)).toContain("200 OK");
    await acme.clock.advance(200);
    expect(unused.accepted.destroyed).toBe(true);
    await stopped;
  });

  it("cuts a session of HTTP/2 after graceMs, so that its stream does not look complete", async () => {
    const server = createHttp2Server((_, response) => response.write("an event")).listen(0, "127.0.0.1");
    const acme = registry();
    const announced = await acme.announce(server);
    const session = connectHttp2(`http://127.0.0.1:${portOf(server)}`);
    onTestFinished(() => session.destroy());
    const stream = session.request();
    await once(stream, "data");
    const closed = Promise.all([once(server, "close"), once(stream, "close")]);
    await acme.clock.settle(announced.stop());
    await closed;
    expect(stream.rstCode).toBe(constants.NGHTTP2_CANCEL);
  });

  it("cuts both protocols of a server with allowHTTP1 after graceMs", async () => {
    const authority = await TestAuthority.create("a test's CA");
    const names = [{ type: "ip" as const, value: "127.0.0.1" }];
    const { certificate: cert, key } = await authority.issue({ commonName: "orders", names });
    const server = createSecureServer({ allowHTTP1: true, cert, key }, (_, response) => response.write("an event"));
    const acme = registry();
    const announced = await acme.announce(server.listen(0, "127.0.0.1"));
    const [url, trust] = [`https://127.0.0.1:${portOf(server)}`, { ca: authority.certificate }];
    const session = connectHttp2(url, trust);
    onTestFinished(() => session.destroy());
    await once(session.request(), "data");
    const [response] = await once(getSecurely(url, trust), "response");
    const ended = Promise.all([once(server, "close"), expect(buffer(response)).rejects.toThrow("aborted")]);
    await acme.clock.settle(announced.stop());
    await ended;
  });

  it("leaves an upgraded connection open, so that the program can close its WebSocket", async () => {
    const [server, acme] = [await listening(), registry()];
    server.on("upgrade", (_, socket) => socket.write("HTTP/1.1 101 Switching Protocols\r\n\r\n"));
    const announced = await acme.announce(server);
    const { client, accepted } = await connectTo(server);
    await ask(client, "connection: upgrade\r\nupgrade: websocket\r\n");
    await acme.clock.settle(announced.stop());
    expect(accepted.destroyed).toBe(false);
    accepted.destroy();
  });

  it("is not needed if the program closes the server itself", async () => {
    const [server, acme] = [await listening(), registry()];
    await acme.announce(server);
    await once(server.close(), "close");
    await acme.clock.advance(1);
    expect([acme.listed, acme.clock.pending]).toEqual([undefined, 0]);
  });
});

describe("the stop of a worker", () => {
  /** A worker that has served a request on a connection, which is now idle. Its registry lists `peer` at its address. */
  async function workerBeside(peer: (self: ServiceInstance) => Partial<ServiceInstance> = () => ({})) {
    const [server, acme] = [await listening(), registry()];
    const address = { host: "127.0.0.1", port: portOf(server) };
    const announced = await acme.announce(server, { id: `127.0.0.1:${address.port}:worker-1` });
    acme.lookup = async () => [{ ...address, ...peer(announced.instance) }];
    const idle = await connectTo(server);
    await ask(idle.client);
    return { acme, announced, idle, server };
  }

  it("closes its listener after the withdrawal if another worker is ready, and an idle connection after drainMs", async () => {
    const { acme, announced, idle, server } = await workerBeside();
    const stopped = announced.stop();
    await acme.clock.advance(499);
    expect(server.listening).toBe(true);
    await acme.clock.advance(1);
    expect(server.listening).toBe(false);
    await acme.clock.advance(999);
    expect(idle.accepted.destroyed).toBe(false);
    await acme.clock.advance(1);
    expect(idle.accepted.destroyed).toBe(true);
    await stopped;
  });

  it("spares an idle connection 5 s longer if a call has come during the stop", async () => {
    const { acme, announced, idle, server } = await workerBeside();
    const stopped = announced.stop();
    await request(portOf(server));
    await acme.clock.advance(6_499);
    expect([server.listening, idle.accepted.destroyed]).toEqual([false, false]);
    await acme.clock.advance(1);
    expect(idle.accepted.destroyed).toBe(true);
    await stopped;
  });

  it.each([
    ["closes its listener early if its registry has another worker", true],
    ["keeps listening if only a static list beside its registry has its address", false],
  ])("with merged discoveries %s", async (_, hasPeer) => {
    const [server, acme] = [await listening(), registry()];
    const { clock } = acme;
    const address = { host: "127.0.0.1", port: portOf(server) };
    acme.lookup = async () => (hasPeer ? [address] : []);
    const merged = merge(acme.discovery, defineDiscovery({ name: "list", clock, lookup: async () => [address] }));
    const announced = await announceServer(server, merged, {
      clock,
      host: address.host,
      id: `127.0.0.1:${address.port}:worker-1`,
    });
    const stopped = announced.stop();
    await clock.advance(1_000);
    expect(server.listening).toBe(!hasPeer);
    await clock.settle(stopped);
  });

  it("ends with its last connection", async () => {
    const { acme, announced, idle } = await workerBeside();
    const stopped = announced.stop();
    await acme.clock.advance(600);
    expect(await ask(idle.client)).toContain("connection: close");
    await stopped;
    expect(acme.clock.pending).toBe(0);
  });

  it.each<[string, (self: ServiceInstance) => Partial<ServiceInstance>]>([
    ["a worker that is not ready", () => ({ metadata: { ready: "false" } })],
    ["a worker at another address", () => ({ host: "127.0.0.2" })],
    ["its own record, as from a cache", ({ id }) => ({ id: String(id) })],
  ])("keeps listening for drainMs if it finds only %s", async (_, peer) => {
    const { acme, announced, server } = await workerBeside(peer);
    const stopped = announced.stop();
    await acme.clock.advance(1_499);
    expect(server.listening).toBe(true);
    await acme.clock.advance(1);
    await stopped;
  });

  it.each([
    ["fails, which it reports", () => Promise.reject(new Error("refused")), 1],
    ["hangs", () => new Promise<never>(() => {}), 0],
  ])("takes the usual time if its lookup %s", async (_, lookup, reports) => {
    const { acme, announced, server } = await workerBeside();
    acme.lookup = lookup;
    const stopped = announced.stop();
    await acme.clock.advance(1_499);
    expect(server.listening).toBe(true);
    await acme.clock.advance(1);
    await stopped;
    expect(acme.report).toHaveBeenCalledTimes(reports);
  });
});

it.each<[string, (server: Server) => Promise<unknown>]>([
  ["server must be a server of Node.js", () => announceServer({ listen() {} } as never, inMemoryDiscovery())],
  ["one that can announce", (server) => announceServer(server, {} as never)],
  ["host must be", (server) => announceServer(server, inMemoryDiscovery(), { host: "0.0.0.0" })],
  ["listens only on 127.0.0.1", (server) => announceServer(server, inMemoryDiscovery(), { host: "10.0.0.0/8" })],
  ["Did you mean drainMs?", (server) => announceServer(server, inMemoryDiscovery(), { drain: 1 } as never)],
])("announceServer refuses a mistake with the words: %s", async (words, act) => {
  const expected = { code: "INVALID_OPTION", message: expect.stringContaining(words) };
  await expect(act(await listening())).rejects.toMatchObject(expected);
});

describe.each(["0.0.0.0", "::", "0:0:0:0:0:0:0:0"])("announce with the host %s", (host) => {
  it("is refused before anything is written, also through a combinator", async () => {
    const acme = registry();
    for (const discovery of [acme.discovery, merge(acme.discovery, inMemoryDiscovery())]) {
      await expect(discovery.announce?.({ host, port: 8080 })).rejects.toThrow(/not .*announceServer/);
    }
    expect(acme.listed).toBeUndefined();
  });

  it("reaches a definition that replaces it", async () => {
    const register = vi.fn(async () => {});
    const registration = { renewMs: 5_000, register, unregister: async () => {} };
    await using discovery = defineDiscovery({
      name: "acme",
      lookup: async () => [],
      replacesWildcard: true,
      registration,
    });
    await discovery.announce({ host, port: 8080 });
    expect(register).toHaveBeenCalledOnce();
  });
});
