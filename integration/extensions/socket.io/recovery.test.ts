import { describe, expect, it, onTestFinished } from "vitest";
import { next, startCluster, startPair } from "./support/server-pair.ts";
import { eventsOf, ServerProcess } from "./support/server-process.ts";

/** Resolves when no client of the namespace is left at the server. */
const isEmpty = (server: ServerProcess) =>
  server.run(async ({ io }) => {
    while (io.sockets.sockets.size > 0) await new Promise((look) => setTimeout(look, 5));
  });

it("a client that comes back gets what it has missed, at the same server or another one that runs", async () => {
  const [first, second, third] = (await ServerProcess.startAll(3, onTestFinished, { recovery: true })) as [
    ServerProcess,
    ServerProcess,
    ServerProcess,
  ];
  const client = await first.connect();
  const { id } = client;
  await first.run(({ io }) => {
    io.socketsJoin("red");
    for (const socket of io.sockets.sockets.values()) socket.data = { user: "ann" };
  });
  const before = new Promise((resolve) => client.once("before", resolve));
  await second.run(({ io }) => {
    io.emit("before", Buffer.from([0]));
  });
  await before;

  const comeBack = async (server: ServerProcess, at: number) => {
    client.io.engine.close();
    await isEmpty(first);
    await isEmpty(second);
    await second.run(({ io }, number) => {
      io.to("red").emit("red", number, Buffer.from([number]));
      io.to("blue").emit("blue");
      io.except("red").emit("others");
      io.volatile.emit("volatile");
    }, at);
    await third.run(({ io }) => io.emit("third"));
    const events = eventsOf(client);
    Object.assign(client.io, { uri: server.url });
    client.connect();
    await new Promise((resolve) => client.once("connect", () => resolve(undefined)));
    expect([client.recovered, client.id]).toEqual([true, id]);
    await server.run(({ io }) => io.emit("end"));
    // The last argument is the offset, which Socket.IO adds.
    expect((await events).map((event) => event.slice(0, -1)).toSorted()).toEqual([
      ["red", at, Buffer.from([at])],
      ["third"],
    ]);
    const [socket] = await third.run(async ({ io }) =>
      (await io.in("red").fetchSockets()).map(({ data, id }) => ({ data, id })),
    );
    expect(socket).toEqual({ id, data: { user: "ann" } });
    client.offAny();
  };
  await comeBack(first, 1);
  await comeBack(second, 2);
});

it("a client that comes back also gets what is emitted while a middleware checks it", async () => {
  const { adapters } = await startCluster(onTestFinished);
  const options = { connectionStateRecovery: { skipMiddlewares: false } };
  const [first, second] = await startPair(adapters, onTestFinished, { options });
  const { client, socket } = await first.connect("/", { reconnection: false });
  first.io.emit("before");
  await next(client, "before");
  client.io.engine.close();
  await next(socket, "disconnect");
  first.io.emit("away");
  // biome-ignore lint/nursery/noMisusedPromises: applications write their middleware like this
  second.io.use(async (_, accept) => {
    first.io.emit("checking");
    first.io.to("other room").emit("foreign");
    await first.io.fetchSockets();
    accept();
  });
  second.io.on("connection", (back) => back.emit("end"));
  const events = eventsOf(client);
  Object.assign(client.io, { uri: second.url });
  client.connect();
  expect((await events).map(([name]) => name)).toEqual(["away", "checking"]);
  expect(client.recovered).toBe(true);
});

describe.each(["socketsLeave", "disconnectSockets"] as const)("a client that %s has removed", (method) => {
  /** A client of the first server that is in the room `board`, and has lost its connection. */
  async function away(recovery: object) {
    const { adapters } = await startCluster(onTestFinished);
    const servers = await startPair(adapters, onTestFinished, { options: { connectionStateRecovery: recovery } });
    const { client, socket } = await servers[0].connect("/", { reconnection: false });
    await socket.join(["board", "user:eve"]);
    servers[0].io.to("board").emit("welcome");
    await next(client, "welcome");
    client.io.engine.close();
    await next(socket, "disconnect");
    const heard: unknown[] = [];
    client.onAny((name) => heard.push(name));
    const ban = async (at: 0 | 1) => {
      const { io } = servers[at];
      if (method === "socketsLeave") io.in("user:eve").socketsLeave("board");
      else io.in("user:eve").disconnectSockets();
      io.to("board").emit("secret");
      // The other server has handled both when it responds to this.
      await io.fetchSockets();
    };
    return { ban, client, heard, io: servers[0].io };
  }

  it.each([0, 1] as const)("on server %i while it was away connects anew, without its rooms", async (at) => {
    const { ban, client, heard, io } = await away({});
    await ban(at);
    io.on("connection", (back) => back.emit("end"));
    client.connect();
    await next(client, "end");
    expect([client.recovered, heard, await io.in("board").fetchSockets()]).toEqual([false, ["end"], []]);
  });

  it("while a middleware checks it is treated as if it were connected, and hears nothing of that room", async () => {
    const { ban, client, heard, io } = await away({ skipMiddlewares: false });
    io.use((_, accept) => void ban(1).then(() => accept()));
    io.on("connection", () => {
      io.to("board").emit("secret");
      io.to("user:eve").emit("end");
    });
    client.connect();
    const stays = method === "socketsLeave";
    await next(client, stays ? "end" : "disconnect");
    expect([heard, await io.in("board").fetchSockets()]).toEqual([stays ? ["end"] : [], []]);
  });
});
