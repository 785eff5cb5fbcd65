import type { ClusterSystem } from "@rollcall/cluster";
import { actorsOf } from "@rollcall/cluster/internal";
import { Server } from "socket.io";
import { describe, expect, it, vi } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { type RollcallAdapterOptions, rollcallAdapter } from "../src/index.js";

/** A Socket.IO server without a port. */
function serve(system: ClusterSystem, options?: RollcallAdapterOptions): Server {
  const io = new Server();
  io.adapter(rollcallAdapter(system, options));
  return io;
}

const countOf = (io: Server) => io.of("/").adapter.serverCount();

/** Lets a server answer the question `name` of others, and counts them. */
function answering(io: Server, answer: string): { questions: number } {
  const asked = { questions: 0 };
  io.on(
    "name" as never,
    ((reply: (answer: string) => void) => {
      asked.questions++;
      reply(answer);
    }) as never,
  );
  return asked;
}

describe("servers of a cluster", () => {
  it("know each other, whether they start before their node joins or long after", async () => {
    await using simulation = new Simulation();
    const [a, b, c] = await simulation.startMany(3);
    const early = [serve(a), serve(b)];
    expect(await countOf(early[0] as Server)).toBe(1);
    await simulation.join([b, c], a);
    await simulation.united([a, b, c]);
    await simulation.clock.advance(1_000);
    expect(await countOf(early[0] as Server)).toBe(2);
    const late = serve(c);
    await simulation.clock.advance(100);
    for (const io of [...early, late]) expect(await countOf(io)).toBe(3);
  });

  it("ask each other again after their connection has broken", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const io = serve(a);
    answering(serve(b), "b");
    await simulation.clock.advance(100);
    simulation.network.breakConnections(a.cluster.self.host, b.cluster.self.host);
    await simulation.clock.advance(1_000);
    expect(await simulation.clock.settle(io.serverSideEmitWithAck("name"))).toEqual(["b"]);
  });

  it("do not wait for a node that is down", async () => {
    await using simulation = new Simulation();
    const [a, b, c] = await simulation.form(3);
    const io = serve(a, { timeoutMs: 3_600_000 });
    answering(serve(b), "b");
    serve(c);
    await simulation.clock.advance(100);
    const begun = simulation.clock.now();
    const answers = io.serverSideEmitWithAck("name");
    await simulation.clock.advance(100);
    simulation.kill(c);
    expect(await simulation.clock.settle(answers)).toEqual(["b"]);
    expect(simulation.clock.now() - begun).toBeLessThan(60_000);
  });

  it("say which nodes have not answered in time", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const io = serve(a, { timeoutMs: 200 });
    serve(b);
    await simulation.clock.advance(100);
    const heal = simulation.network.cut([a.cluster.self.host], [b.cluster.self.host]);
    const late = { code: "TIMED_OUT", message: expect.stringContaining(b.cluster.self.id) };
    await expect(simulation.clock.settle(io.fetchSockets())).rejects.toMatchObject(late);
    await expect(simulation.clock.settle(io.serverSideEmitWithAck("name"))).rejects.toMatchObject(late);
    heal();
  });

  it("end a request in time if its timeout is a numeric string", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const io = serve(a);
    serve(b);
    await simulation.clock.advance(100);
    const heal = simulation.network.cut([a.cluster.self.host], [b.cluster.self.host]);
    const begun = simulation.clock.now();
    const sockets = io.timeout("200" as never).fetchSockets();
    await expect(simulation.clock.settle(sockets)).rejects.toMatchObject({ code: "TIMED_OUT" });
    expect(simulation.clock.now() - begun).toBeCloseTo(200, 0);
    heal();
  });

  it("refuse a huge sparse array without visiting its holes", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const io = serve(a);
    serve(b);
    await simulation.clock.advance(100);
    let reads = 0;
    const items = new Proxy(Object.assign([], { [2 ** 32 - 2]: "x" }), {
      get(array, key) {
        if (++reads > 1_000) throw new Error("the holes are being visited");
        return Reflect.get(array, key);
      },
    });
    io.emit("order", { items });
    io.timeout(100).emit("order", { items }, () => {});
    await expect(io.serverSideEmitWithAck("order", { items })).rejects.toMatchObject({ code: "TOO_LARGE" });
    expect(reads).toBeLessThan(100);
  });

  it("send nothing but a greeting to nodes without a Socket.IO server", async () => {
    await using simulation = new Simulation();
    const [a, b, c] = await simulation.form(3);
    const { mock } = vi.spyOn(actorsOf(a) as unknown as { post(to: { id: string }): unknown }, "post");
    const io = serve(a);
    answering(serve(b), "b");
    await simulation.clock.advance(100);
    io.emit("news");
    io.socketsJoin("red");
    expect(await simulation.clock.settle(io.serverSideEmitWithAck("name"))).toEqual(["b"]);
    expect(mock.calls.filter(([to]) => to.id === c.cluster.self.id)).toHaveLength(1);
  });

  it("get each message once if the program has set the adapter twice", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const [io, other] = [serve(a), serve(b)];
    const asked = answering(other, "b");
    other.adapter(rollcallAdapter(b));
    await simulation.clock.advance(100);
    expect(await simulation.clock.settle(io.serverSideEmitWithAck("name"))).toEqual(["b"]);
    expect(asked.questions).toBe(1);
  });

  it("are listed in explain()", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    for (const system of [a, b]) serve(system);
    await simulation.clock.advance(100);
    expect(a.cluster.explain().actors?.extensions?.["socket.io"]).toEqual({
      nodes: [b.cluster.self.id],
      namespaces: ["/"],
      requests: 0,
      unsent: 0,
      unconfirmed: 0,
    });
  });
});

describe("the options of the adapter", () => {
  it.each([[{ timeoutMs: 0 }], [{ name: 7 }], [{ key: "chat" }]])("%o is refused", async (options) => {
    await using simulation = new Simulation();
    const [system] = await simulation.startMany(1);
    const [name = ""] = Object.keys(options);
    expect(() => rollcallAdapter(system, options as object)).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(name) }),
    );
  });
});
