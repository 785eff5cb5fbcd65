import { rollcallAdapter, rollcallEmitter } from "@rollcall/socket.io";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { next, startCluster, startPair, TestServer, VERSIONS } from "./support/server-pair.ts";

describe.each(VERSIONS)("an emitter for Socket.IO $version", async ({ Server }) => {
  const { systems } = await startCluster(afterAll);
  const server = await TestServer.start({ adapter: rollcallAdapter(systems[0]) }, afterAll, Server);
  const emitter = rollcallEmitter(systems[1]);

  it("reaches the selected clients of its group and namespace", async () => {
    server.io.of("/admin");
    const { client, socket } = await server.connect("/admin");
    await socket.join("red");
    const admin = emitter.of("admin");
    emitter.emit("news", "another namespace");
    rollcallEmitter(systems[1], { name: "shop" }).of("/admin").emit("news", "another group");
    admin.except("red").emit("news", "excepted");
    admin.to("blue").emit("news", "another room");
    admin.to(undefined as never).emit("news", "an absent user");
    admin
      .in("blue")
      .to(["red"])
      .compress(false)
      .emit("news", new Date(0), Buffer.from([1]), { can: () => true });
    expect(await next(client, "news")).toEqual([new Date(0).toJSON(), Buffer.from([1]), {}]);
  });

  it.each([0, 1] as const)("sends a large event from node %i, where node 0 has the server", async (at) => {
    const { client } = await server.connect();
    rollcallEmitter(systems[at]).emit("news", "a".repeat(2_000_000));
    expect((await next(client, "news"))[0]).toHaveLength(2_000_000);
  });

  it("lets clients join, leave and disconnect, and reaches servers", async () => {
    const { client, socket } = await server.connect();
    emitter.socketsJoin(["red", "blue"]);
    emitter.in("red").socketsLeave("blue");
    emitter.serverSideEmit("done", 1);
    expect(await next(server.io, "done")).toEqual([1]);
    expect(socket.rooms).toEqual(new Set([socket.id, "red"]));
    expect(await server.io.of("/").adapter.serverCount()).toBe(1);
    emitter.in("red").disconnectSockets();
    expect((await next(client, "disconnect"))[0]).toBe("io server disconnect");
  });

  it("refuses reserved events and acknowledgements", () => {
    expect(() => emitter.emit("disconnect")).toThrow("reserved");
    expect(() => emitter.emit("ask", () => {})).toThrow("acknowledgements");
  });
});

it("a client that recovers its connection gets the events of an emitter that it has missed", async () => {
  const { adapters, systems } = await startCluster(onTestFinished);
  const [here, there] = await startPair(adapters, onTestFinished, { options: { connectionStateRecovery: {} } });
  const { client, socket } = await here.connect("/", { reconnection: false });
  const emitter = rollcallEmitter(systems[1]);
  emitter.emit("first");
  await next(client, "first");
  client.io.engine.close();
  await next(socket, "disconnect");
  emitter.emit("missed", 1);
  Object.assign(client.io, { uri: there.url });
  expect(await next(client.connect(), "missed")).toEqual([1, expect.any(String)]);
});
