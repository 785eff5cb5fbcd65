import type { Socket } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventsOf, ServerProcess } from "./support/server-process.ts";

let servers: ServerProcess[] = [];
let made = 0;

beforeAll(async () => {
  servers = await ServerProcess.startAll(3, afterAll);
});

/** A new namespace, with one client at each server, and the events that each gets. */
async function connectAll() {
  const nsp = `/dynamic-${++made}`;
  const clients = await Promise.all(servers.map((server) => server.connect(nsp)));
  const [first, second, third] = servers as [ServerProcess, ServerProcess, ServerProcess];
  return { nsp, clients, events: clients.map(eventsOf), first, second, third };
}

const ids = (clients: readonly { readonly id?: string | undefined }[]) => clients.map(({ id }) => id ?? "");

describe("a broadcast over three processes", () => {
  it("reaches all clients of its namespace, in the order of their other events", async () => {
    const { events, first, nsp } = await connectAll();
    await first.run(({ io }, name) => {
      io.of(name).emit("one", 1, "2", { 3: ["4"] });
      for (const socket of io.of(name).sockets.values()) socket.emit("own");
      io.of(name).emit("two");
      io.emit("elsewhere");
      io.of(name).emit("end");
    }, nsp);
    const both = [["one", 1, "2", { 3: ["4"] }], ["two"]];
    expect(await Promise.all(events)).toEqual([[both[0], ["own"], both[1]], both, both]);
  });

  it("keeps the order of events for a client that does not read for a while", async () => {
    const { clients, events, first, nsp } = await connectAll();
    const [client] = clients as [(typeof clients)[number]];
    const { transport } = client.io.engine as unknown as { transport: { ws: { _socket: Socket } } };
    transport.ws._socket.pause();
    await first.run(async ({ io }, name) => {
      const text = "x".repeat(50_000);
      for (let at = 0; at < 400; at += 4) {
        const [socket] = io.of(name).sockets.values();
        io.of(name).emit("event", at, text);
        io.of(name).emit("event", at + 1);
        socket?.emit("event", at + 2, Buffer.from(text));
        io.of(name).emit("event", at + 3, Buffer.from(text));
        await new Promise((turn) => setImmediate(turn));
      }
      io.of(name).emit("end");
    }, nsp);
    transport.ws._socket.resume();
    const seen = await events[0];
    expect(seen?.map(([, at]) => at)).toEqual(Array.from({ length: 400 }, (_, at) => at));
  });

  it("carries binary data and what JSON makes of other values", async () => {
    const { events, nsp, second } = await connectAll();
    await second.run(({ io }, name) => {
      const value = { bytes: Buffer.from([1, 2, 3]), list: [new Uint8Array([4])], at: new Date(0), none: undefined };
      io.of(name).emit(
        "mixed",
        value,
        Array.from({ length: 5 }, (_, at) => Buffer.from([at])),
      );
      io.of(name).emit("end");
    }, nsp);
    const many = Array.from({ length: 5 }, (_, at) => Buffer.from([at]));
    const value = { bytes: Buffer.from([1, 2, 3]), list: [Buffer.from([4])], at: "1970-01-01T00:00:00.000Z" };
    for (const seen of await Promise.all(events)) expect(seen).toEqual([["mixed", value, many]]);
  });

  it("can have any length", async () => {
    const { events, first, nsp } = await connectAll();
    // Around the lengths at which the header of a frame changes.
    const lengths = [0, 90, 110, 111, 112, 113, 114, 115, 116, 117, 65_515, 65_520, 65_525, 65_530, 65_540];
    await first.run(
      ({ io }, { all, name }) => {
        for (const length of all) io.of(name).emit("text", "x".repeat(length));
        io.of(name).emit("end");
      },
      { name: nsp, all: lengths },
    );
    for (const seen of await Promise.all(events))
      expect(seen.map(([, text]) => (text as string).length)).toEqual(lengths);
  });

  it("can be larger than a message between nodes", async () => {
    const { events, nsp, second } = await connectAll();
    await second.run(({ io }, name) => {
      io.of(name).emit("text", "é".repeat(3_000_000));
      io.of(name).emit("bytes", Buffer.alloc(5_000_000, 7));
      io.of(name).emit("end");
    }, nsp);
    for (const seen of await Promise.all(events)) {
      expect(seen.map(([name, value]) => [name, (value as string | Buffer).length])).toEqual([
        ["text", 3_000_000],
        ["bytes", 5_000_000],
      ]);
    }
  });

  it("reaches the members of rooms once, and not the excepted ones", async () => {
    const { clients, events, first, nsp } = await connectAll();
    await first.run(
      ({ io }, { all, name }) => {
        const [a, b, c] = all as [string, string, string];
        io.of(name).in([a, b]).socketsJoin(["red", "blue"]);
        io.of(name).in(c).socketsJoin("7");
        io.of(name).to("red").to("blue").emit("both");
        io.of(name).to(["red", "7"]).except(b).emit("some");
        io.of(name).except("red").emit("others");
        io.of(name).in("blue").socketsLeave("red");
        io.of(name).to("red").emit("nobody");
        io.of(name).local.emit("local");
        io.of(name).emit("end");
      },
      { name: nsp, all: ids(clients) },
    );
    expect(await Promise.all(events)).toEqual([[["both"], ["some"], ["local"]], [["both"]], [["some"], ["others"]]]);
  });

  it("reaches rooms that are numbers", async () => {
    const { events, first, nsp, third } = await connectAll();
    await third.run(({ io }, name) => {
      for (const socket of io.of(name).sockets.values()) void socket.join(123 as unknown as string);
    }, nsp);
    await first.run(({ io }, name) => {
      io.of(name)
        .to(123 as unknown as string)
        .emit("number");
      io.of(name).emit("end");
    }, nsp);
    expect(await Promise.all(events)).toEqual([[], [], [["number"]]]);
  });

  // As the in-memory adapter of socket.io-adapter does, whose `apply` looks at the number of rooms alone.
  it("reaches no client through a room that is undefined, null or empty, such as that of an absent user", async () => {
    const { clients, events, first, nsp } = await connectAll();
    const found = await first.run(
      async ({ io }, { last, name }) => {
        const sockets: unknown[] = [];
        for (const room of [undefined, null, "", 0] as unknown as string[]) {
          const absent = io.of(name).to(room);
          absent.emit("private");
          absent.to("empty room").emit("private");
          absent.to(last).emit("to the last");
          absent.socketsJoin("joined");
          absent.disconnectSockets();
          sockets.push(...(await absent.fetchSockets()), ...(await absent.timeout(60_000).emitWithAck("private")));
        }
        io.of(name).to("joined").emit("private");
        io.of(name).emit("end");
        return sockets.length;
      },
      { name: nsp, last: ids(clients)[2] ?? "" },
    );
    expect(await Promise.all(events)).toEqual([[], [], Array(4).fill(["to the last"])]);
    expect(found).toBe(0);
  });

  it("excludes the client that sends it", async () => {
    const { events, first, nsp } = await connectAll();
    await first.run(({ io }, name) => {
      for (const socket of io.of(name).sockets.values()) socket.broadcast.emit("to others");
      io.of(name).emit("end");
    }, nsp);
    expect(await Promise.all(events)).toEqual([[], [["to others"]], [["to others"]]]);
  });

  it("tells the listeners for outgoing events on every server", async () => {
    const { events, first, nsp, second } = await connectAll();
    await second.run(({ io }, name) => {
      for (const socket of io.of(name).sockets.values())
        socket.onAnyOutgoing((...event) => Object.assign(socket.data, { event }));
    }, nsp);
    await first.run(({ io }, name) => {
      io.of(name).emit("seen", Buffer.from([1]));
      io.of(name).emit("end");
    }, nsp);
    await Promise.all(events);
    const data = await second.run(
      ({ io }, name) => [...io.of(name).sockets.values()].map((socket) => socket.data),
      nsp,
    );
    expect(data).toEqual([{ event: ["end"] }]);
  });
});

describe("acknowledgements over three processes", () => {
  it("are collected from all clients", async () => {
    const { clients, nsp, second } = await connectAll();
    for (const [at, client] of clients.entries())
      client.on("ask", (value: Buffer, answer: (value: unknown) => void) => answer([at, value]));
    const answers = await second.run(
      ({ io }, name) =>
        io
          .of(name)
          .timeout(30_000)
          .emitWithAck("ask", Buffer.from([9])),
      nsp,
    );
    expect(answers.toSorted()).toEqual([0, 1, 2].map((at) => [at, Buffer.from([9])]));
  });

  it("are complete at once if there are no clients, or only local ones are asked", async () => {
    const { clients, first, nsp } = await connectAll();
    for (const client of clients) client.on("ask", (answer: (value: unknown) => void) => answer(1));
    const [none, local] = await first.run(async ({ io }, name) => {
      const operator = io.of(name).timeout(30_000);
      return [await operator.to("empty").emitWithAck("ask"), await operator.local.emitWithAck("ask")];
    }, nsp);
    expect([none, local]).toEqual([[], [1]]);
  });

  it("that came in time are reported if others are missing", async () => {
    const { clients, first, nsp } = await connectAll();
    clients[1]?.on("ask", (answer: (value: unknown) => void) => answer("here"));
    const result = await first.run(
      ({ io }, name) =>
        io
          .of(name)
          .timeout(300)
          .emitWithAck("ask")
          .catch((error: Error & { responses: unknown }) => [error.message, error.responses]),
      nsp,
    );
    expect(result).toEqual(["operation has timed out", ["here"]]);
  });
});
