/** One table of values and calls for this adapter and for the Redis adapter, with the oldest and newest Socket.IO. */
import { createClient } from "@redis/client";
import type { RollcallAdapter } from "@rollcall/socket.io";
import { createAdapter } from "@socket.io/redis-adapter";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { redis } from "../../adapters/redis/versions.ts";
import { RedisServer } from "../../harness/servers/redis.ts";
import {
  type AdapterOption,
  acknowledged,
  nestedJson,
  next,
  startCluster,
  startPair,
  type TestServer,
  VERSIONS,
} from "./support/server-pair.ts";

const TIMEOUT_MS = 30_000;

class User {
  readonly name = "ann";
  readonly greet = () => "hello";
}

/** Each arrives as JSON shows it. */
const VALUES: Readonly<Record<string, unknown>> = {
  "simple values": [null, true, 0, -1.5, 2 ** 53, "", "é😀\0", {}, []],
  "a date": { at: new Date(0) },
  "a function in an object": { id: 1, can: () => true },
  "an object of a class": new User(),
  "an object with toJSON": { price: { toJSON: () => "1.50" } },
  "a URL": new URL("https://example.com/a"),
  "an object without a prototype": Object.assign(Object.create(null), { a: 1 }),
  "a key __proto__": JSON.parse('{"text":"hello","__proto__":{"isAdmin":true}}'),
  "a key constructor": [{ constructor: null }, { constructor: "a" }, { constructor: { name: "Array" } }],
  "keys that are methods elsewhere": JSON.parse('{"toJSON":1,"then":1,"toString":1,"length":3,"":1}'),
  "keys that look escaped": { "\0json": "1", "\0__proto__": 2, can: () => true },
  "500 levels": JSON.parse(nestedJson(500)),
  "600 kB": "é".repeat(300_000),
};

type Path = (here: TestServer, there: TestServer, value: unknown) => Promise<unknown>;

/** The ways from one server to another. Each resolves with the value that has arrived. */
const PATHS: Readonly<Record<string, Path>> = {
  async "a broadcast"(here, there, value) {
    const { client } = await there.connect();
    here.io.emit("value", value);
    return (await next(client, "value"))[0];
  },
  async "a broadcast with an acknowledgement"(here, there, value) {
    const { client } = await there.connect();
    client.on("value", (got, done) => done(JSON.stringify(got)));
    const [json] = await acknowledged((done) => here.io.timeout(TIMEOUT_MS).emit("value", value, done));
    return JSON.parse(json as string);
  },
  async "the acknowledgement of a client"(here, there, value) {
    const { client } = await there.connect();
    client.on("ask", (done) => done(value));
    return (await acknowledged((done) => here.io.timeout(TIMEOUT_MS).emit("ask", done)))[0];
  },
  async "serverSideEmit()"(here, there, value) {
    here.io.serverSideEmit("value", value);
    return (await next(there.io, "value"))[0];
  },
  async "the acknowledgement of a server"(here, there, value) {
    there.io.once("ask", (done) => done(value));
    return (await acknowledged((done) => here.io.serverSideEmit("ask", done)))[0];
  },
  async "socket.data"(here, there, value) {
    const { socket } = await there.connect();
    socket.data = { value };
    return (await here.io.fetchSockets())[0]?.data.value;
  },
  async "the handshake"(here, there, value) {
    await there.connect("/", { auth: { value } });
    return (await here.io.fetchSockets())[0]?.handshake.auth.value;
  },
};

/** MessagePack of the Redis adapter makes this key the prototype. */
const NOT_WITH_REDIS = /^a key __proto__ in (a broadcast|the acknowledgement of a client)/;

async function redisAdapters(): Promise<AdapterOption[]> {
  if (redis.program === undefined) return [];
  const server = await RedisServer.start(redis.program);
  const connect = () => createClient({ url: server.url }).connect();
  const clients = await Promise.all([connect(), connect(), connect(), connect()]);
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await server[Symbol.asyncDispose]();
  });
  return [0, 2].map((at) => createAdapter(clients[at], clients[at + 1], { requestsTimeout: TIMEOUT_MS }));
}

const ADAPTERS = { Rollcall: async () => (await startCluster(afterAll)).adapters, Redis: redisAdapters };

for (const [name, startAdapters] of Object.entries(ADAPTERS)) {
  for (const { Server, version } of VERSIONS) {
    const isMissing = name === "Redis" && redis.program === undefined;
    describe.skipIf(isMissing)(`the adapter for ${name} with Socket.IO ${version}`, async () => {
      if (isMissing) return void it("needs Redis");
      const [here, there] = await startPair(await startAdapters(), afterAll, { Class: Server });

      for (const [what, value] of Object.entries(VALUES)) {
        for (const [where, path] of Object.entries(PATHS)) {
          const title = `${what} in ${where}`;
          if (name !== "Redis" || !NOT_WITH_REDIS.test(title))
            it(`carries ${title}`, async () => {
              expect(JSON.stringify(await path(here, there, value))).toBe(JSON.stringify(value));
            });
        }
      }

      it.each(["a broadcast", "the acknowledgement of a client"])("carries binary data in %s", async (where) => {
        const value = { bytes: Buffer.from([1, 2]) };
        expect(await PATHS[where]?.(here, there, value)).toEqual(value);
      });

      it("lists the rooms of all servers", async () => {
        const ends = [await here.connect(), await there.connect()];
        for (const [at, { socket }] of ends.entries()) await socket.join([`room ${at}`, "both"]);
        const rooms = await (here.io.of("/").adapter as RollcallAdapter).allRooms();
        expect(rooms).toEqual(new Set(["room 0", "room 1", "both", ...ends.map(({ socket }) => socket.id)]));
      });

      it("lets clients of another server join, leave and disconnect", async () => {
        const { client, socket } = await there.connect();
        here.io.in(socket.id).socketsJoin(["red", "blue"]);
        here.io.in("red").socketsLeave("blue");
        expect((await here.io.in("red").fetchSockets())[0]?.rooms).toEqual(new Set([socket.id, "red"]));
        here.io.in("red").disconnectSockets();
        expect((await next(client, "disconnect"))[0]).toBe("io server disconnect");
      });

      it.each(["websocket", "polling"] as const)("selects rooms for a client that uses %s", async (transport) => {
        const { client, socket } = await there.connect("/", { transports: [transport] });
        await socket.join("red");
        here.io.except("red").emit("news", "excepted");
        here.io.to("blue").emit("news", "elsewhere");
        here.io.local.emit("news", "local");
        here.io.to(["red", "blue"]).compress(false).emit("news", "selected");
        expect(await next(client, "news")).toEqual(["selected"]);
      });

      it.each([
        ["connection", "packetCreate"],
        ["connection", "flush"],
        ["connection", "drain"],
        ["server", "flush"],
        ["server", "drain"],
      ])("lets the %s of Engine.IO emit %s for a broadcast", async (source, event) => {
        const { client, socket } = await there.connect();
        const emitter: NodeJS.EventEmitter = source === "server" ? there.io.engine : socket.conn;
        let calls = 0;
        const count = () => calls++;
        emitter.on(event, count);
        onTestFinished(() => void emitter.off(event, count));
        here.io.emit("news");
        await next(client, "news");
        expect(calls).toBeGreaterThan(0);
      });
    });
  }
}
