/// <reference lib="esnext.array" />
import { once } from "node:events";
import { createServer } from "node:http";
import { connect, createServer as createHttp2Server } from "node:http2";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { type ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { managementHandler } from "@rollcall/management";
import { describe, expect, it } from "vitest";
import { listen, node, shutdownOf } from "./support.ts";

class Model extends DistributedActor.with("tokens", "news") {
  async *tokens(): AsyncGenerator<number> {
    for (let token = 0; token < 4; token++) yield await pause(60, token);
  }

  async *news(): AsyncGenerator<string> {
    const aborted = once(this.context.signal, "abort");
    yield "subscribed";
    await aborted;
  }
}

describe.each([
  ["a plain actor", (system: ClusterSystem) => system.spawn(Model)],
  ["an entity", (system: ClusterSystem) => entities(system).host("model", Model).get("a")],
])("a stream of %s", (_, start) => {
  it("can end before its node leaves", async () => {
    const { system } = await node();
    const stream = start(system).tokens();
    await stream.next();
    const stopped = shutdownOf(system).stop();
    expect(await Array.fromAsync(stream)).toEqual([1, 2, 3]);
    expect(await stopped).not.toHaveProperty("cutStreams");
  });

  it("is cut after streamsMs, and counted unless its reader has gone", async () => {
    const { system } = await node();
    const model = start(system);
    const [read, closed] = [model.news(), model.news()];
    await Promise.all([read.next(), closed.next()]);
    await closed.return?.();
    const error = read.next().catch((thrown: unknown) => thrown);
    expect(await shutdownOf(system, { streamsMs: 20 }).stop()).toMatchObject({ cutStreams: 1, unfinished: [] });
    expect(await error).toMatchObject({ code: "ACTOR_STOPPED" });
  });
});

const EVENTS = { "content-type": "text/event-stream" };

it("event streams of HTTP/1 and HTTP/2 can end after their servers have closed", async () => {
  const { system } = await node();
  const last = Promise.withResolvers<string>();
  const first = createServer(async (_, response) => {
    response.writeHead(200, EVENTS).write("1");
    response.end(await last.promise);
  });
  const second = createHttp2Server(async (_, response) => {
    response.writeHead(200, EVENTS).write("1");
    response.end(await last.promise);
  });
  const shutdown = shutdownOf(system, { servers: [first, second] });
  const response = await fetch(`http://${await listen(first)}`);
  const client = connect(`http://${await listen(second)}`).once("goaway", () => last.resolve("2"));
  const request = client.request({ ":path": "/" });
  await once(request, "response");
  const stopped = shutdown.stop();
  expect(await Promise.all([response.text(), text(request)])).toEqual(["12", "12"]);
  expect(await stopped).not.toHaveProperty("cutStreams");
});

it("the events of the management do not count as a cut stream", async () => {
  const { system } = await node();
  const token = "0123456789abcdef-token";
  const server = createServer(managementHandler(system, { requireToken: false, token }));
  const shutdown = shutdownOf(system, { servers: [server], streamsMs: 0 });
  const response = await fetch(`http://${await listen(server)}/events`, {
    headers: { authorization: `Bearer ${token}` },
  });
  expect(await shutdown.stop()).not.toHaveProperty("cutStreams");
  expect(await response.text()).toContain("event: snapshot");
});

it.each([
  ["after streamsMs, with a warning", false, 20, "warn"],
  ["at once in development, without a warning", true, undefined, "info"],
])("subscriptions are cut %s", async (_, development, streamsMs, level) => {
  const lines: object[] = [];
  const log = (level: string) => (details: object, message: string) => {
    if (message.includes("has cut")) lines.push({ level, ...details, advises: message.includes("Raise") });
  };
  const { system } = await node((settings) => {
    settings.development = development;
    settings.logger = { ...quietLogger, info: log("info"), warn: log("warn") };
  });
  const server = createServer((_, response) => response.writeHead(200, EVENTS).write("1"));
  const shutdown = shutdownOf(system, { servers: [server], streamsMs });
  const response = await fetch(`http://${await listen(server)}/news?secret`);
  await system.spawn(Model).news().next();
  expect(await shutdown.stop()).toMatchObject({ cutRequests: 0, cutStreams: 2 });
  expect(await response.text()).toBe("1");
  const line = { level, streams: 1, advises: !development };
  expect(lines).toMatchObject([line, { ...line, first: ["GET /news"] }]);
});
