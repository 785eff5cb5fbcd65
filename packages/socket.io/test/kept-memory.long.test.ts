import { createServer } from "node:http";
import { Server } from "socket.io";
import { expect, it } from "vitest";
import { keptKilobytesOfEach } from "../../core/test/support/collect-garbage.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { rollcallAdapter } from "../src/index.js";

it.each([
  ["a string", () => "hello"],
  ["a small buffer", () => Buffer.from("hello")],
])("an event with %s that is kept for recovery keeps no shared block of 64 KiB alive", async (_, make) => {
  await using world = new Simulation();
  const [system] = await world.form(2);
  const io = new Server(createServer(), { connectionStateRecovery: {}, adapter: rollcallAdapter(system) });
  expect(await keptKilobytesOfEach(200, () => io.to("lobby").emit("chat", make()))).toBeLessThan(32);
});
