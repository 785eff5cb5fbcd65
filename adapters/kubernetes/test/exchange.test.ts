import { getEventListeners, once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { VirtualClock } from "../../../packages/testkit/src/virtual-clock.js";
import { textOf } from "../src/api/api-requests.js";
import { Agents, exchange } from "../src/api/exchange.js";
import { LEASES } from "../src/lease/lease-objects.js";

async function open(respond: RequestListener) {
  const sockets = new Set<unknown>();
  const server = createServer(respond).on("connection", (socket) => sockets.add(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const agents = new Agents();
  onTestFinished(() => {
    agents[Symbol.dispose]();
    server.close().closeAllConnections();
  });
  const connection = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, source: "" };
  const asked = { name: "k8s", connection, resource: LEASES, namespace: "shop", verb: "get" };
  const [clock, abort] = [new VirtualClock(), new AbortController()];
  const options = { agents, clock, signal: abort.signal, headLimitMs: 9_000, bodyLimitMs: 2_000 };
  const send = (path = "/") => exchange(asked, { ...options, method: "GET", path, query: {} });
  return { abort, clock, send, sockets, read: async (path?: string) => textOf((await send(path)).body, asked) };
}

it.each([
  [200, 1],
  [499, 1],
  [429, 2],
  [500, 2],
])("two requests that get the status %i use %i connections, and leave no timer or listener", async (status, count) => {
  const { abort, clock, read, sockets } = await open((_, response) => response.writeHead(status).end("body"));
  expect([await read(), await read()]).toEqual(["body", "body"]);
  expect([sockets.size, clock.pending, getEventListeners(abort.signal, "abort")]).toEqual([count, 0, []]);
});

it("a broken connection closes the idle ones, too", async () => {
  const { read, sockets } = await open(({ url }, response) => (url === "/cut" ? response.destroy() : response.end()));
  await Promise.all([read(), read()]);
  await expect(read("/cut")).rejects.toMatchObject({ code: "UNAVAILABLE" });
  await read();
  expect(sockets.size).toBe(3);
});

it("a response has the time of day of the server, or of this machine if a proxy has removed it", async () => {
  const { send } = await open(({ url }, response) => {
    response.sendDate = false;
    response.writeHead(200, url === "/date" ? { date: new Date(7_000).toUTCString() } : {}).end();
  });
  expect((await send("/date")).seconds).toBe(7);
  const before = Math.floor(Date.now() / 1_000);
  expect((await send()).seconds).toSatisfy((seconds: number) => seconds >= before && seconds <= Date.now() / 1_000);
});

it("the timeout of a body counts from the reader's request for the next part", async () => {
  const { clock, send } = await open((_, response) => response.write("a"));
  const parts = (await send()).body[Symbol.asyncIterator]();
  await parts.next();
  await clock.advance(60_000);
  const outcome = parts.next().catch((error) => error);
  await clock.advance(1_999);
  expect(clock.pending).toBe(1);
  await clock.advance(1);
  expect(await outcome).toMatchObject({ code: "TIMED_OUT", message: expect.stringContaining("for 2000 ms") });
});

it.each([200, 500])("an abort ends the body of a response with the status %i, with its reason", async (status) => {
  const { abort, clock, send } = await open((_, response) => response.writeHead(status).write("a"));
  const reading = Array.fromAsync((await send()).body);
  abort.abort(new Error("no longer wanted"));
  await expect(reading).rejects.toBe(abort.signal.reason);
  expect(clock.pending).toBe(0);
});

it("only the beginning of a long body of an error is read", async () => {
  const { read } = await open((_, response) => response.writeHead(500).write("a".repeat(2 ** 20)));
  expect((await read()).length).toSatisfy((length: number) => length > 2 ** 16 && length < 2 ** 20);
});
