import { type INestApplication, NotFoundException } from "@nestjs/common";
import { ClusterSystem } from "@rollcall/cluster";
import { enableGracefulShutdown } from "@rollcall/nestjs";
import { RollcallIoAdapter } from "@rollcall/nestjs/socket.io";
import { io } from "socket.io-client";
import { Carts, ChatGateway, Pool, ShopController, SoldOut } from "./shop";
import { close, get, join, listen, PLATFORMS, shop, until } from "./support";

/** A key that `owner` has, as `caller` sees it. */
async function keyOn(owner: INestApplication, caller: INestApplication): Promise<string> {
  const keys = Array.from({ length: 64 }, (_, at) => `k${at}`);
  const { refs } = caller.get(Carts);
  await until(() => new Set(keys.map((key) => refs.ownerOf(key))).size === 2);
  return keys.find((key) => refs.ownerOf(key) === String(owner.get(ClusterSystem).cluster.self)) as string;
}

describe.each(PLATFORMS)("with %s", (platform) => {
  it("an HttpException of an entity gives the same response on every node", async () => {
    const [a, b] = [await shop(platform), await shop(platform)];
    const urls = [await listen(a), await listen(b)];
    await join(a, b);
    const key = await keyOn(b, a);
    const expected = {
      "built-in": [404, { message: "No such cart.", statusCode: 404 }],
      registered: [404, { left: 0 }],
      unregistered: [404, { at: "1970-01-01T00:00:00.000Z" }],
      plain: [429, { retry: [1, 2] }],
    };
    for (const [kind, response] of Object.entries(expected)) {
      for (const url of urls) {
        const [status, body] = await get(`${url}/fail/${key}/${kind}`);
        expect([status, JSON.parse(body)]).toMatchObject(response);
      }
    }
    const thrown = (kind: string) =>
      a
        .get(Carts)
        .refs.get(key)
        .fail(kind)
        .catch((error) => error);
    const [registered, unregistered] = [await thrown("registered"), await thrown("unregistered")];
    expect([registered.constructor, Number(registered.since)]).toEqual([SoldOut, 0]);
    expect([unregistered.constructor, unregistered.name]).toEqual([NotFoundException, "Unregistered"]);
    expect((await thrown("built-in")).cause).toBeUndefined();
  });

  it("app.close() answers a running request and saves entities before it closes the pool", async () => {
    const app = await shop(platform, { singleProcess: true });
    const url = await listen(app);
    const [pool, server] = [app.get(Pool), app.getHttpServer()];
    const closed = new Promise((resolve) => {
      app.get(ShopController).gate = () => {
        resolve(close(app));
        return until(() => !server.listening);
      };
    });
    expect(await get(`${url}/slow`)).toEqual([200, "read slow"]);
    await closed;
    expect(pool.events).toEqual(["read slow", "save slow", "destroy", "shutdown"]);
  });

  it("Terminus reports the node as ready only while it is up and not stopping", async () => {
    const [a, b] = [await shop(platform), await shop(platform)];
    enableGracefulShutdown(a, { exit: false, signals: [], drainMs: 1_000 });
    const [url] = [await listen(a), await listen(b)];
    expect(await get(`${url}/ready`)).toEqual([503, expect.stringContaining('"rollcall":{"status":"down"')]);
    await join(a, b);
    expect(await get(`${url}/ready`)).toEqual([200, expect.stringContaining('"rollcall":{"status":"up"')]);
    const closed = close(a);
    expect(await get(`${url}/ready`)).toEqual([503, expect.stringContaining("STOPPING")]);
    await closed;
  });

  it("a gateway reaches the clients of another process, which a shutdown lets connect again", async () => {
    const gateway = { providers: [ChatGateway] };
    const [a, b] = [await shop(platform, {}, gateway), await shop(platform, {}, gateway)];
    for (const app of [a, b]) app.useWebSocketAdapter(new RollcallIoAdapter(app));
    const urls = [await listen(a), await listen(b)];
    await join(a, b);
    const [speaker, listener] = urls.map((url) => io(`${url}/chat`, { transports: ["websocket"] }));
    const next = (event: string) => new Promise((resolve) => listener.once(event, resolve));
    try {
      await until(() => speaker.connected && listener.connected);
      while ((await a.get(ChatGateway).server.fetchSockets()).length < 2) await new Promise(setImmediate);
      speaker.emit("say", "hello");
      expect(await next("said")).toBe("hello");
      expect(await Promise.all([next("disconnect"), close(b)])).toEqual(["transport close", undefined]);
    } finally {
      for (const client of [speaker, listener]) client.close();
    }
  });
});

it("a node gets no call before its providers are initialized", async () => {
  const [a, b] = [await shop("express"), await shop("express")];
  let open = () => {};
  b.get(Pool).opening = new Promise<void>((resolve) => {
    open = resolve;
  });
  const initialized = b.init();
  await a.init();
  await join(a, b);
  const { refs } = a.get(Carts);
  await Promise.all(Array.from({ length: 64 }, (_, at) => refs.get(`k${at}`).read())).finally(open);
  await initialized;
  const key = await keyOn(b, a);
  // The present owner keeps the key until the new one has taken its shard.
  while (b.get(Pool).events.length === 0) await refs.get(key).read();
  expect(b.get(Pool).events).toEqual([`read ${key}`]);
});

it("enableGracefulShutdown is refused after listen()", async () => {
  const app = await shop("express");
  await listen(app);
  expect(() => enableGracefulShutdown(app)).toThrow("before listen()");
});
