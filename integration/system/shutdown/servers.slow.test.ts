import { once } from "node:events";
import { createServer, get, type IncomingMessage, type ServerResponse } from "node:http";
import { connect as connectHttp2, createServer as createHttp2Server } from "node:http2";
import { createServer as createHttpsServer, get as getHttps } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import websocket from "@fastify/websocket";
import { realTimers } from "@rollcall/core/internal";
import { managementServer } from "@rollcall/management";
import { rollcallAdapter } from "@rollcall/socket.io";
import express from "express";
import Fastify from "fastify";
import { Server as SocketIoServer } from "socket.io";
import { io as connectSocketIo } from "socket.io-client";
import { expect, it, onTestFinished, vi } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { Authority } from "../../harness/certificates.ts";
import { listen, node, shutdownOf } from "./support.ts";

const CLEAN = { reason: "left", cutRequests: 0, unfinished: [] };

it("while the process drains, it is not ready, and each response closes its connection", async () => {
  const { system } = await node();
  const server = createServer(express().get("/", (_, response) => void response.send("Hello")));
  const url = `http://${await listen(server)}`;
  const management = await managementServer(system, { port: 0 });
  const shutdown = shutdownOf(system, { servers: [server], drainMs: 300_000 });
  const state = async () => [
    (await fetch(`${management.url}/ready`)).status,
    (await fetch(url)).headers.get("connection"),
    system.cluster.situation.code,
  ];
  expect(await state()).toEqual([200, "keep-alive", "UP"]);
  void shutdown.stop();
  expect(await state()).toEqual([503, "close", "UP"]);
  await system.shutdown(); // ends the wait
  expect(await shutdown.finished).toEqual(CLEAN);
});

it("a request that runs with TLS is answered before the node leaves", async () => {
  const { system } = await node();
  const authority = await Authority.create(onTestFinished);
  const { certificate, key } = await authority.issue("server");
  const server = createHttpsServer({ cert: certificate, key });
  const shutdown = shutdownOf(system, { servers: [server] });
  const responded = once(getHttps(`https://${await listen(server)}`, { ca: authority.certificate }), "response");
  const [, response] = (await once(server, "request")) as [unknown, ServerResponse];
  void shutdown.stop();
  await once(shutdown.closing, "abort");
  // The clock jumps beyond the time that idle connections get, and the shutdown checks the server again.
  const { hrtime } = realTimers;
  const later = vi.spyOn(realTimers, "hrtime").mockImplementation(() => {
    const [seconds, nanoseconds] = hrtime();
    return [seconds + 1, nanoseconds];
  });
  onTestFinished(() => later.mockRestore());
  const checks = vi.spyOn(server, "listening", "get");
  await expect.poll(() => checks.mock.calls.length > 2 || system.cluster.situation.code !== "UP").toBe(true);
  response.end(system.cluster.situation.code);
  expect(await text((await responded)[0])).toBe("UP");
  expect(await shutdown.finished).toEqual(CLEAN);
});

// `server.close()` of Node.js destroys such a connection: `closeIdleConnections` in lib/_http_server.js.
it("a large response that has ended reaches a client that reads it late", async () => {
  const { system } = await node();
  const server = createServer((_, response) => response.end("x".repeat(30_000_000)));
  const shutdown = shutdownOf(system, { servers: [server] });
  const [response] = (await once(get(`http://${await listen(server)}`), "response")) as [IncomingMessage];
  void shutdown.stop();
  await once(shutdown.closing, "abort");
  expect((await text(response)).length).toBe(30_000_000);
  expect(await shutdown.finished).toEqual(CLEAN);
});

it("an endless event stream is ended, although the program writes on, and one that answers a POST is awaited", async () => {
  const { system } = await node();
  const responses: ServerResponse[] = [];
  const server = createServer((_, response) => {
    responses.push(response.writeHead(200, { "Content-Type": "text/event-stream" }));
    response.write("data: 1\n\n");
  });
  const url = `http://${await listen(server)}`;
  const shutdown = shutdownOf(system, { servers: [server], streamsMs: 0 });
  const [endless, finite] = [await fetch(url), await fetch(url, { method: "POST" })];
  shutdown.closing.onabort = () => responses[0]?.write("data: late\n\n");
  void shutdown.stop();
  expect(await endless.text()).toBe("data: 1\n\n");
  responses[1]?.end("data: 2\n\n");
  expect(await finite.text()).toBe("data: 1\n\ndata: 2\n\n");
  expect(await shutdown.finished).toEqual({ ...CLEAN, cutStreams: 1 });
});

it("the client of an event stream that has stopped reading does not hold the shutdown up", async () => {
  const { system } = await node();
  const server = createServer((_, response) => {
    response.writeHead(200, { "Content-Type": "text/event-stream" }).write(`data: ${"x".repeat(30_000_000)}\n\n`);
  });
  const shutdown = shutdownOf(system, { servers: [server], streamsMs: 20 });
  const [response] = (await once(get(`http://${await listen(server)}`), "response")) as [IncomingMessage];
  onTestFinished(() => void response.destroy());
  expect(await shutdown.stop()).toEqual({ ...CLEAN, cutStreams: 1 });
});

it("an HTTP/2 client is told to go away, and gets the response that it waits for", async () => {
  const { system } = await node();
  const server = createHttp2Server();
  const shutdown = shutdownOf(system, { servers: [server] });
  const client = connectHttp2(`http://${await listen(server)}`);
  const body = text(client.request({ ":path": "/" }).end());
  const [stream] = await once(server, "stream");
  void shutdown.stop();
  await once(client, "goaway");
  stream.respond();
  stream.end(system.cluster.situation.code);
  expect(await body).toBe("UP");
  expect(await shutdown.finished).toEqual(CLEAN);
});

it("an endless event stream is ended over HTTP/2, too", async () => {
  const { system } = await node();
  const server = createHttp2Server((_, response) => {
    response.writeHead(200, { "Content-Type": "text/event-stream" }).write("data: 1\n\n");
    shutdown.closing.onabort = () => response.write("data: late\n\n");
  });
  const shutdown = shutdownOf(system, { servers: [server], streamsMs: 0 });
  const request = connectHttp2(`http://${await listen(server)}`).request({ ":path": "/" });
  await once(request, "response");
  expect(await Promise.all([text(request), shutdown.stop()])).toEqual(["data: 1\n\n", { ...CLEAN, cutStreams: 1 }]);
});

it("the clients of a WebSocketServer with a port of its own get the close code 1001", async () => {
  const { system } = await node();
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  const shutdown = shutdownOf(system, { servers: [server] });
  await once(server, "listening");
  const client = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await once(client, "open");
  const [[code], report] = await Promise.all([once(client, "close"), shutdown.stop()]);
  expect([code, report]).toEqual([1001, CLEAN]);
});

it("Fastify answers on all addresses of localhost, closes WebSockets, and runs onClose after the leave", async () => {
  const { system } = await node();
  const app = Fastify();
  const shutdown = shutdownOf(system, { servers: [app] });
  const seen: string[] = [];
  await app.register(websocket);
  app.get("/socket", { websocket: true }, () => {});
  app.get("/", async () => {
    seen.push("request");
    await once(shutdown.closing, "abort");
    return system.cluster.situation.code;
  });
  app.addHook("onClose", async () => void seen.push(system.cluster.situation.code));
  await app.listen({ host: "localhost", port: 0 });
  const hosts = (app.addresses() as AddressInfo[]).map(
    ({ address, port }) => `${address.includes(":") ? `[${address}]` : address}:${port}`,
  );
  const client = new WebSocket(`ws://${hosts[0]}/socket`);
  await once(client, "open");
  const bodies = Promise.all(hosts.map(async (host) => await (await fetch(`http://${host}`)).text()));
  await expect.poll(() => seen.length).toBe(hosts.length);
  const [[code], report] = await Promise.all([once(client, "close"), shutdown.stop()]);
  expect([code, report, await bodies]).toEqual([1001, CLEAN, hosts.map(() => "UP")]);
  expect(seen.at(-1)).toBe("STOPPED");
});

it.each(["websocket", "polling"])(
  "a client of Socket.IO on %s will reconnect, and the last request still emits to another process",
  async (transport) => {
    const [{ system }, other] = [await node(), await node()];
    await other.system.cluster.join(system.cluster.self);
    const server = createServer();
    const io = new SocketIoServer(server, { adapter: rollcallAdapter(system) });
    const otherIo = new SocketIoServer({ adapter: rollcallAdapter(other.system) });
    const heard: string[] = [];
    otherIo.on("said", (what: string) => heard.push(what));
    await expect.poll(() => io.sockets.adapter.serverCount()).toBe(2);
    const shutdown = shutdownOf(system, { servers: [io] });
    const url = `http://${await listen(server)}`;
    const client = connectSocketIo(url, { transports: [transport as "websocket"] });
    onTestFinished(() => void client.close());
    await new Promise<void>((resolve) => client.once("connect", resolve));
    const requested = new Promise<ServerResponse>((resolve) => {
      server.on("request", ({ url }, response) => url === "/last" && resolve(response));
    });
    const last = fetch(`${url}/last`);
    const response = await requested;

    void shutdown.stop();
    const reason = await new Promise((resolve) => client.once("disconnect", resolve));
    expect([reason, client.active]).toEqual([expect.stringMatching(/^transport/), true]);
    io.serverSideEmit("said", "last");
    response.end();
    expect((await last).status).toBe(200);
    expect(await shutdown.finished).toEqual(CLEAN);
    await expect.poll(() => heard).toEqual(["last"]);
  },
);
