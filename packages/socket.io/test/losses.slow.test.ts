import type { ClusterSystem } from "@rollcall/cluster";
import { Server } from "socket.io";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { rollcallAdapter } from "../src/index.js";

const MIB = 1024 * 1024;

const explained = ({ cluster }: ClusterSystem) => cluster.explain().actors?.extensions?.["socket.io"];

/** Servers without ports. `delivered` has the events that the first one has passed to its own client. */
async function servers(count: number, maxMessageBytes = 64 * MIB) {
  const logged: object[] = [];
  const log = (details: object, message: string) => void logged.push({ ...details, message });
  const world = new Simulation({
    configure: (settings) => {
      settings.actors.maxMessageBytes = maxMessageBytes;
      settings.logger = { ...settings.logger, warn: log, error: log };
    },
  });
  const systems: ClusterSystem[] = count === 1 ? [await world.start()] : await world.form(count);
  const all = systems.map((system) => new Server({ adapter: rollcallAdapter(system) }));
  const [io, system] = [all[0] as Server, systems[0] as ClusterSystem];
  const delivered: unknown[] = [];
  const { adapter } = io.of("/");
  adapter.rooms.get = (room) => void delivered.push(room);
  await world.clock.advance(1_000);
  const reports = () => logged.filter((line) => "event" in line);
  const dispose = () => world[Symbol.asyncDispose]();
  return { world, systems, system, all, io, delivered, logged, reports, [Symbol.asyncDispose]: dispose };
}

describe("an event above the limit", () => {
  it.each([1, 3])("reaches no client of %i servers, and is reported once for many", async (count) => {
    await using scene = await servers(count, 100_000);
    const { delivered, io, logged, system, world } = scene;
    const emit = () => io.to("large").emit("photo", "x".repeat(100_000));
    for (let at = 0; at < 3; at++) emit();
    io.to("fitting").emit("photo", "x".repeat(99_000));
    await world.clock.advance(100);
    emit();
    await world.clock.advance(100);
    expect(delivered).toEqual(["fitting"]);
    expect(logged).toMatchObject([{ reason: "tooLarge", namespace: "/", event: "photo", count: 3, server: "all" }]);
    expect(JSON.stringify(logged)).not.toMatch(/actor/i);
    expect(explained(system)).toMatchObject({ unsent: 4 });
    await world.clock.advance(10_000);
    expect(scene.reports()).toMatchObject([{ count: 3 }, { count: 1 }]);
  });

  it("fails a request at once if it is the response", async () => {
    await using scene = await servers(2, 100_000);
    scene.all[1]?.on("photo", (respond: (photo: string) => void) => respond("x".repeat(100_000)));
    const failure = scene.io.serverSideEmitWithAck("photo").catch((error) => error);
    expect(await scene.world.clock.settle(failure, 100)).toMatchObject({
      code: "TOO_LARGE",
      message: expect.stringContaining(String(scene.systems[1]?.cluster.self)),
    });
  });

  it("fails a request at once", async () => {
    await using scene = await servers(2, 100_000);
    await expect(scene.io.serverSideEmitWithAck("photo", "x".repeat(100_000))).rejects.toMatchObject({
      code: "TOO_LARGE",
    });
  });
});

it("a burst is buffered up to the limit, and the events beyond it are counted exactly", async () => {
  await using scene = await servers(2);
  const { all, io, logged, systems, world } = scene;
  let arrived = 0;
  all[1]?.on("chunk", () => arrived++);
  const chunk = Buffer.alloc(4 * MIB);
  for (let at = 0; at < 70; at++) io.serverSideEmit("chunk", chunk);
  await world.clock.until(() => arrived === 64, 60_000);
  const server = systems[1]?.cluster.self.id;
  expect(logged).toMatchObject([{ reason: "congested", namespace: "/", event: "chunk", count: 6, server }]);
});

it("the events that a crashed server has not confirmed are reported by name", async () => {
  await using scene = await servers(3);
  const { io, reports, system, systems, world } = scene;
  const crashing = systems[2] as ClusterSystem;
  io.emit("confirmed");
  await world.clock.advance(1_000);
  world.kill(crashing);
  for (const event of ["price", "news", "price"]) io.of("/shop").emit(event);
  await world.clock.until(() => reports().length > 0, 60_000);
  const loss = { reason: "unconfirmed", namespace: "/shop", server: crashing.cluster.self.id };
  expect(reports()).toMatchObject([
    { ...loss, event: "price", count: 2 },
    { ...loss, event: "news", count: 1 },
  ]);
  expect(explained(system)).toMatchObject({ unsent: 0, unconfirmed: 3 });
});

it.each(["one after another", "at once"])("servers that emit all the time and leave %s log nothing", async (how) => {
  await using scene = await servers(4);
  const { all, logged, systems, world } = scene;
  const { clock } = world;
  const emit = () => {
    for (const io of all) io.emit("tick");
    timer = clock.schedule(2, emit);
  };
  let timer = clock.schedule(0, emit);
  const begun = clock.now();
  if (how === "at once") await clock.settle(Promise.all(systems.map((system) => system.shutdown())));
  else for (const system of systems) await clock.settle(system.shutdown());
  timer.cancel();
  expect(clock.now() - begun).toBeLessThan(1_000);
  await clock.advance(20_000);
  expect(logged).toEqual([]);
});
