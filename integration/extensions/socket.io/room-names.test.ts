import { expect, it, onTestFinished } from "vitest";
import { startCluster, startPair } from "./support/server-pair.ts";
import { eventsOf } from "./support/server-process.ts";

it("the name of a room that is cut within a character selects the same clients on another server", async () => {
  const { adapters } = await startCluster(onTestFinished);
  const [{ io }, other] = await startPair(adapters, onTestFinished);
  const { client } = await other.connect();
  const room = "お寿司🍣".slice(0, 4);
  const events = eventsOf(client);
  io.socketsJoin(room);
  io.to(room).emit("member");
  io.except(room).emit("outsider");
  io.to(room.toWellFormed()).emit("other room");
  io.emit("end");
  expect(await events).toEqual([["member"]]);
});
