import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { nestedJson, next, startCluster, startPair } from "./support/server-pair.ts";

/** Deeper than any stack, and smaller than the limit of Socket.IO for a message. */
const TOO_DEEP = nestedJson(200_000);
const PROTO_JSON = '{"__proto__":{"isAdmin":true}}';

describe("a client that sends a value which is nested more deeply than any stack", async () => {
  const { adapters, warnings } = await startCluster(afterAll);
  const [here, there] = await startPair(adapters, afterAll);

  it("does not end a process that broadcasts the value", async () => {
    const [sender, other] = [await here.connect(), await there.connect()];
    sender.socket.on("say", (value) => here.io.emit("said", value));
    sender.client.io.engine.write(`2["say",${TOO_DEEP}]`);
    sender.client.emit("say", "hello");
    expect(await next(other.client, "said")).toEqual(["hello"]);
    expect(warnings).toContain("dropped a Socket.IO event that is nested too deeply or contains itself");
  });

  it("does not end a process that passes the value to other servers", async () => {
    const { client, socket } = await here.connect();
    socket.on("say", (value) => here.io.serverSideEmit("said", "ann", value));
    client.io.engine.write(`2["say",${TOO_DEEP}]`);
    const [name, value] = await next(there.io, "said");
    expect([name, JSON.stringify(value) === TOO_DEEP]).toEqual(["ann", true]);
  });

  // With `toJSON`, `JSON.stringify` needs the stack.
  it("does not end a process that passes it on in an object with toJSON", async () => {
    const { client, socket } = await here.connect();
    socket.on("say", (value) => here.io.serverSideEmit("said", "ann", { toJSON: () => value }));
    client.io.engine.write(`2["say",${TOO_DEEP}]`);
    expect((await next(there.io, "said"))[0]).toBe("ann");
    expect(warnings).toContain("omitted a value that Socket.IO servers of other nodes cannot get");
  });

  it("does not hide the acknowledgements of other clients", async () => {
    const [odd, other] = [await there.connect(), await there.connect()];
    odd.client.io.engine.on("message", (text) =>
      odd.client.io.engine.write(`3${/^2(\d+)/.exec(text)?.[1]}[${TOO_DEEP}]`),
    );
    other.client.on("ask", (done) => done("yes"));
    expect(await here.io.timeout(30_000).emitWithAck("ask")).toContain("yes");
  });

  it("does not change what fetchSockets() says about other clients", async () => {
    const [odd, other] = [await there.connect(), await there.connect()];
    odd.socket.data = JSON.parse(TOO_DEEP);
    other.socket.data = { since: new Date(0), bytes: Buffer.from([1]), seen: new Set(["a"]) };
    const found = await here.io.fetchSockets();
    expect(found).toHaveLength(2);
    expect(found.find(({ id }) => id === other.socket.id)?.data).toEqual(other.socket.data);
  });

  it("does not end a process that takes the value for a room", async () => {
    const { client } = await there.connect();
    here.io.to([JSON.parse(TOO_DEEP), JSON.parse(PROTO_JSON)]).emit("news", "private");
    here.io.emit("news", "public");
    expect(await next(client, "news")).toEqual(["public"]);
  });
});

describe("with connection state recovery", async () => {
  const { adapters } = await startCluster(afterAll);
  const [here, there] = await startPair(adapters, afterAll, { options: { connectionStateRecovery: {} } });

  it("a socket gets the acknowledgement of its client", async () => {
    const { client, socket } = await here.connect();
    client.on("ask", (done) => done("yes"));
    expect(await socket.timeout(5_000).emitWithAck("ask")).toBe("yes");
  });

  it("a client recovers on another server although it has missed an event with a key __proto__", async () => {
    const { client, socket } = await here.connect("/", { reconnection: false });
    here.io.emit("first");
    await next(client, "first");
    client.io.engine.close();
    await next(socket, "disconnect");
    here.io.emit("missed", JSON.parse(PROTO_JSON));
    Object.assign(client.io, { uri: there.url });
    const [missed] = await next(client.connect(), "missed");
    expect(JSON.stringify(missed)).toBe(PROTO_JSON);
  });

  it("an event for the children of a dynamic namespace has one offset in each", async () => {
    const parent = here.io.of(/^\/team-\d$/);
    const ends = [await here.connect("/team-1"), await here.connect("/team-2")];
    parent.except("none").emit("news");
    const got = await Promise.all(ends.map(({ client }) => next(client, "news")));
    expect(got).toEqual([[expect.any(String)], [expect.any(String)]]);
  });
});

describe("what a disconnect handler emits reaches the clients of other servers", async () => {
  const { adapters } = await startCluster(afterAll);

  it("after the last client of a dynamic namespace has left", async () => {
    const [here, there] = await startPair(adapters, onTestFinished, { options: { cleanupEmptyChildNamespaces: true } });
    for (const { io } of [here, there]) io.of(/^\/team-\d$/);
    const [leaver, colleague] = [await here.connect("/team-1"), await there.connect("/team-1")];
    leaver.socket.on("disconnect", () => leaver.socket.nsp.emit("left", "ann"));
    leaver.client.disconnect();
    expect(await next(colleague.client, "left")).toEqual(["ann"]);
  });

  it.each([3, 600_000])("after io.close(), with %i characters", async (length) => {
    const [here, there] = await startPair(adapters, onTestFinished);
    const { client } = await there.connect();
    await here.io.close();
    here.io.emit("left", "a".repeat(length));
    expect((await next(client, "left"))[0]).toHaveLength(length);
  });
});
