import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventsOf, ServerProcess } from "./support/server-process.ts";

let servers: ServerProcess[] = [];
let made = 0;

beforeAll(async () => {
  servers = await ServerProcess.startAll(3, afterAll);
});

/** A new namespace on three servers, with one client at each. */
async function connectAll() {
  const nsp = `/dynamic-${++made}`;
  const [first, second, third] = servers as [ServerProcess, ServerProcess, ServerProcess];
  const clients = [await first.connect(nsp), await second.connect(nsp), await third.connect(nsp)] as const;
  return { nsp, clients, first, second, third };
}

describe("fetchSockets() over three processes", () => {
  it("returns the clients of all servers, with their rooms, data and handshake", async () => {
    const { clients, first, nsp, second } = await connectAll();
    await second.run(({ io }, name) => {
      for (const socket of io.of(name).sockets.values()) {
        void socket.join("red");
        socket.data = { user: "ann", since: new Date(0), bytes: Buffer.from([1]) };
      }
    }, nsp);
    const [all, red, local, ids] = await first.run(async ({ io }, name) => {
      const describe = (sockets: Awaited<ReturnType<typeof io.fetchSockets>>) =>
        sockets.map(({ data, handshake, id, rooms }) => ({ id, data, rooms: [...rooms], url: handshake.url }));
      return [
        describe(await io.of(name).fetchSockets()),
        describe(await io.of(name).in("red").fetchSockets()),
        describe(await io.of(name).local.fetchSockets()),
        [...(await io.of(name).allSockets())],
      ] as const;
    }, nsp);
    const expected = clients.map(({ id }) => id as string);
    expect(all.map(({ id }) => id).toSorted()).toEqual(expected.toSorted());
    expect(ids.toSorted()).toEqual(expected.toSorted());
    expect(local.map(({ id }) => id)).toEqual([expected[0]]);
    const data = { user: "ann", since: new Date(0), bytes: Buffer.from([1]) };
    expect(red).toEqual([
      { id: expected[1], rooms: [expected[1], "red"], data, url: expect.stringContaining("/socket.io/") },
    ]);
  });

  it("returns clients whose data cannot be sent, without what is in the way", async () => {
    const { first, nsp, second } = await connectAll();
    await second.run(({ io }, name) => {
      for (const socket of io.of(name).sockets.values()) socket.data = { user: "ann", log: () => {} };
    }, nsp);
    const data = await first.run(
      async ({ io }, name) => (await io.of(name).fetchSockets()).map((socket) => socket.data),
      nsp,
    );
    expect(data).toEqual(expect.arrayContaining([{ user: "ann" }]));
    expect(data).toHaveLength(3);
  });

  it("returns sockets that can be used as if they were here", async () => {
    const { clients, first, nsp } = await connectAll();
    const events = eventsOf(clients[2]);
    clients[2].on("ask", (answer: (value: string) => void) => answer("yes"));
    const disconnected = new Promise((resolve) => clients[2].once("disconnect", resolve));
    const answer = await first.run(
      async ({ io }, { id, name }) => {
        const [socket] = await io.of(name).in(id).fetchSockets();
        if (socket === undefined) throw new Error("The socket is missing.");
        void socket.join("red");
        io.of(name).to("red").emit("in red");
        socket.leave("red");
        io.of(name).to("red").emit("in red again");
        const said = await socket.timeout(30_000).emitWithAck("ask");
        socket.emit("end");
        socket.disconnect();
        return said;
      },
      { name: nsp, id: clients[2].id as string },
    );
    expect(answer).toBe("yes");
    expect((await events).map(([event]) => event)).toEqual(["in red", "ask"]);
    expect(await disconnected).toBe("io server disconnect");
  });
});

describe("disconnectSockets() over three processes", () => {
  it("disconnects the clients of a room, and leaves the others", async () => {
    const { clients, first, nsp } = await connectAll();
    const disconnected = new Promise((resolve) => clients[1].once("disconnect", resolve));
    const events = eventsOf(clients[2]);
    await first.run(
      ({ io }, { id, name }) => {
        io.of(name).in(id).disconnectSockets();
        io.of(name).emit("end");
      },
      { name: nsp, id: clients[1].id as string },
    );
    expect(await disconnected).toBe("io server disconnect");
    expect(await events).toEqual([]);
    expect(clients.map(({ connected }) => connected)).toEqual([true, false, true]);
  });
});

describe("serverSideEmit() over three processes", () => {
  it("reaches the other servers, and collects their answers", async () => {
    const { first, nsp, second, third } = await connectAll();
    for (const [at, server] of [first, second, third].entries()) {
      await server.run(
        ({ io }, { index, name }) => {
          io.of(name).on(
            "sum" as never,
            ((a: number, b: Buffer, answer?: (value: unknown) => void) => {
              Object.assign(io, { called: [a, b] });
              answer?.([index, a + b.length]);
              answer?.("again");
            }) as never,
          );
        },
        { name: nsp, index: at },
      );
    }
    const answers = await first.run(
      ({ io }, name) => io.of(name).serverSideEmitWithAck("sum", 1, Buffer.alloc(2)),
      nsp,
    );
    expect(answers.toSorted()).toEqual([
      [1, 3],
      [2, 3],
    ]);
    await first.run(({ io }, name) => io.of(name).serverSideEmit("sum", 5, Buffer.from([6])), nsp);
    // The answer to a later question shows that the event has been handled.
    await first.run(
      ({ io }, name) =>
        io
          .of(name)
          .fetchSockets()
          .then(() => {}),
      nsp,
    );
    for (const [server, called] of [
      [first, undefined],
      [second, [5, Buffer.from([6])]],
    ] as const) {
      expect(await server.run(({ io }) => (io as unknown as { called: unknown }).called)).toEqual(called);
    }
  });

  it("fails at once if an argument contains itself", async () => {
    const { first, nsp } = await connectAll();
    const failure = first.run(({ io }, name) => {
      const cycle: unknown[] = [];
      cycle.push(cycle);
      io.of(name).serverSideEmit("log", cycle);
    }, nsp);
    await expect(failure).rejects.toThrow("contains itself");
  });
});
