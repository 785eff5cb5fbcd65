import { type ActorStorage, DistributedActor } from "@rollcall/cluster/actors";
import { systemClock } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { type RollcallAdapter, rollcallAdapter, rollcallEmitter } from "@rollcall/socket.io";
import { SimulatedStore } from "@rollcall/testkit";
import type { ServerOptions } from "socket.io";
import type { Socket as Client } from "socket.io-client";
import { describe, expect, it, onTestFinished } from "vitest";
import { acknowledged, next, startCluster, startPair, TestServer, VERSIONS } from "./support/server-pair.ts";

type Script = (storage: ActorStorage) => unknown;

class Game extends DistributedActor.with("play") {
  readonly #scripts: Script[];

  constructor(_key: string, scripts: Script[]) {
    super();
    this.#scripts = scripts;
  }

  play(): unknown {
    this.context.storage.set("moved", true);
    return this.#scripts.shift()?.(this.context.storage);
  }
}

class Score {
  points = 1;
}

function record(client: Client): unknown[][] {
  const events: unknown[][] = [];
  client.onAny((...event: unknown[]) => event[0] === "ping" || events.push(event));
  return events;
}

describe.each(VERSIONS)("an actor with a storage, and Socket.IO $version", ({ Server, version }) => {
  /** Two servers with a client each. The actor runs beside the first one. */
  async function start(options: Partial<ServerOptions> = {}) {
    const { adapters, systems, warnings } = await startCluster(onTestFinished);
    const [here, there] = await startPair(adapters, onTestFinished, { Class: Server, options });
    const [near, far] = [await here.connect(), await there.connect()];
    const database = new SimulatedStore({ clock: systemClock });
    const scripts: Script[] = [];
    const game = entities(systems[0]).host("game", { actor: Game, store: database.connect() }, scripts).get("a");
    const play = (script: Script) => {
      scripts.push(script);
      return game.play();
    };
    await play(() => {});
    /** Resolves when both clients have all that was sent before. */
    const drained = async () => {
      const pings = [near, far].map(({ client }) => next(client, "ping"));
      here.io.emit("ping");
      await Promise.all(pings);
    };
    /** Runs a script whose commit lasts until `database.recover()`. */
    const stalled = async (script: Script) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      database.stall();
      const result = play((storage) => {
        resolve();
        return script(storage);
      });
      await promise;
      await drained();
      return { result };
    };
    const got = [record(near.client), record(far.client)];
    return { database, drained, far, got, io: here.io, near, play, stalled, systems, there, warnings };
  }

  it("sends events after the commit, in order, and with the values of the call", async () => {
    const { database, drained, got, io, stalled, systems, there } = await start();
    const reports: unknown[] = [];
    there.io.on("report", (report: unknown) => reports.push(report));
    const emitter = rollcallEmitter(systems[0]);
    const { result } = await stalled(() => {
      const [score, bytes] = [new Score(), Buffer.from([1])];
      io.socketsJoin("red");
      io.to("red").emit("score", score, bytes);
      io.socketsLeave("red");
      io.to("red").emit("for no client");
      emitter.emit("emitted", score);
      io.serverSideEmit("report", score);
      emitter.serverSideEmit("report", bytes);
      score.points = bytes[0] = 2;
    });
    expect([got, reports, io.of("/").adapter.rooms.has("red")]).toEqual([[[], []], [], false]);
    database.recover();
    await result;
    await drained();
    const events = [
      ["score", { points: 1 }, Buffer.from([1])],
      ["emitted", { points: 1 }],
    ];
    expect(got).toEqual([events, events]);
    expect(reports).toEqual([{ points: 1 }, Buffer.from([1])]);
  });

  it("disconnects clients after the commit, and after their last event", async () => {
    const { database, far, got, io, near, stalled } = await start();
    const ends = [near, far].map(({ client }) => next(client, "disconnect"));
    await stalled(() => {
      io.emit("over");
      io.disconnectSockets();
    });
    database.recover();
    await Promise.all(ends);
    expect(got).toEqual([[["over"]], [["over"]]]);
  });

  it("finds the sockets that it has just added to a room", async () => {
    const { io, play } = await start();
    const found = await play(async (storage) => {
      io.socketsJoin("red");
      const { length } = await io.in("red").fetchSockets();
      storage.set("again", true);
      io.socketsJoin("blue");
      return [length, (await (io.of("/").adapter as RollcallAdapter).allRooms()).has("blue")];
    });
    expect(found).toEqual([2, true]);
  });

  it("gets all acknowledgements, also if a server starts during the commit", async () => {
    const { database, far, got, io, near, stalled, systems } = await start();
    const { result } = await stalled(() => acknowledged((done) => io.timeout(30_000).emit("ready?", done)));
    expect(got).toEqual([[], []]);
    const late = await (await TestServer.start({ adapter: rollcallAdapter(systems[0]) }, onTestFinished)).connect();
    for (const { client } of [near, far, late]) client.on("ready?", (reply) => reply("yes"));
    database.recover();
    expect(await result).toEqual(["yes", "yes", "yes"]);
  });

  it("holds what the callback of an acknowledgement sends", async () => {
    const { database, drained, far, got, io, near, play } = await start();
    for (const { client } of [near, far]) client.on("ready?", (reply) => reply());
    const called = Promise.withResolvers<void>();
    await play((storage) => {
      io.timeout(30_000).emit("ready?", () => {
        database.stall();
        storage.set("begun", true);
        io.emit("begun");
        called.resolve();
      });
    });
    await called.promise;
    await drained();
    expect(got.flat().map(([name]) => name)).toEqual(["ready?", "ready?"]);
    database.recover();
    await next(far.client, "begun");
  });

  it.each(["the commit fails", "the method throws"])("sends nothing and reports that if %s", async (cause) => {
    const { database, drained, got, io, play, systems, warnings } = await start();
    let outcomes: Promise<unknown[]> | undefined;
    if (cause === "the commit fails") database.fail();
    const result = play(() => {
      io.emit("won");
      io.disconnectSockets();
      rollcallEmitter(systems[0]).emit("won");
      outcomes = Promise.allSettled([
        acknowledged((done) => io.timeout(200).emit("won", done)),
        acknowledged((done) => io.serverSideEmit("won", done)),
      ]);
      if (cause === "the method throws") throw new Error("no");
    });
    await expect(result).rejects.toThrow();
    expect(await outcomes).toMatchObject([{ status: "rejected" }, { reason: { code: "NOT_CONFIRMED" } }]);
    await drained();
    expect(got).toEqual([[], []]);
    expect(systems[0].cluster.explain().actors?.extensions?.["socket.io"]).toMatchObject({ unsent: 5 });
    expect(warnings).toContain("the clients of a Socket.IO server missed events");
  });

  it("gets the error for a value that cannot be sent at once", async () => {
    const { io, play, systems } = await start();
    const cycle: Record<string, unknown> = {};
    cycle.self = cycle;
    const refusal = expect.objectContaining({ code: "NOT_SENDABLE" });
    await play(async () => {
      expect(() => io.emit("news", 1n)).toThrow(TypeError);
      expect(() => io.to(cycle as never).emit("news")).toThrow(refusal);
      expect(() => io.serverSideEmit("news", cycle)).toThrow(refusal);
      expect(() => rollcallEmitter(systems[0]).emit("news", cycle)).toThrow(refusal);
      await expect(acknowledged((done) => io.serverSideEmit("news", cycle, done))).rejects.toEqual(refusal);
    });
  });

  if (version !== "4.5.0")
    it("numbers events for recovery when they leave, and holds socket.emit()", async () => {
      const { database, drained, got, io, near, stalled } = await start({ connectionStateRecovery: {} });
      const { result } = await stalled(() => void near.socket.emit("held"));
      io.emit("passing");
      database.recover();
      await result;
      await drained();
      expect(got[0]).toEqual([
        ["passing", expect.stringMatching(/\.2$/)],
        ["held", expect.stringMatching(/\.3$/)],
      ]);
    });
});
