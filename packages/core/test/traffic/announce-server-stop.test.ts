import { once } from "node:events";
import { get } from "node:http";
import { connect as connectHttp2, constants, createServer as createHttp2Server, createSecureServer } from "node:http2";
import { get as getSecurely } from "node:https";
import { buffer } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { TestAuthority } from "../../../membership/test/support/certificates.js";
import { defineDiscovery, merge, type ServiceInstance } from "../../src/index.js";
import { announceServer } from "../../src/traffic/index.js";
import { ask, connectTo, listening, portOf, registry, request } from "../support/announced-server.js";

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
