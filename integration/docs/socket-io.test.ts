import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { ClusterSystem } from "@rollcall/cluster";
import { io, type Socket } from "socket.io-client";
import { expect, it, onTestFinished } from "vitest";
import { exampleModule } from "./support/example-module.ts";
import { startNodes } from "./support/start-nodes.ts";

const { chatServer } = (await import(exampleModule("recipes/socket-io", "chatServer(system: ClusterSystem)"))) as {
  readonly chatServer: (system: ClusterSystem) => Server;
};

/** A client of each of several processes. */
async function connect(count: number) {
  const systems = await startNodes(count, onTestFinished);
  return await Promise.all(
    systems.map(async (system) => {
      const server = chatServer(system).listen(0, "127.0.0.1");
      await once(server, "listening");
      const client = io(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
      onTestFinished(() => {
        client.disconnect();
        server.close();
        server.closeAllConnections();
      });
      return client;
    }),
  );
}

it("the members of a chat room see what is said, whichever process they are connected to", async () => {
  const clients = await connect(3);
  const members: number[] = [];
  for (const client of clients) members.push((await client.emitWithAck("join", "garden")) as number);
  expect(members).toEqual([1, 2, 3]);
  const said = Promise.all(clients.map((client) => new Promise((resolve) => client.once("said", resolve))));
  clients[0]?.emit("say", "garden", "hello");
  expect(await said).toEqual(["hello", "hello", "hello"]);
});

it("a client cannot join the private room of another client, a room with a bad name, or more than 20 rooms", async () => {
  const [ada, eve] = (await connect(2)) as [Socket, Socket];
  await ada.emitWithAck("join", "garden");
  expect.soft(await eve.emitWithAck("join", ada.id)).toBe(1);
  expect.soft(await eve.emitWithAck("join", "r".repeat(65))).toHaveProperty("error");
  for (let room = 2; room <= 20; room++) expect(await eve.emitWithAck("join", `${room}`)).toBe(1);
  expect(await eve.emitWithAck("join", "21")).toHaveProperty("error");
});

it("a room gets neither a long message nor one of a client that has not joined it", async () => {
  const [ada, eve] = (await connect(2)) as [Socket, Socket];
  await ada.emitWithAck("join", "garden");
  const heard: string[] = [];
  ada.on("said", (text: string) => heard.push(text.slice(0, 10)));
  eve.emit("say", "garden", "outside");
  await eve.emitWithAck("join", "garden");
  for (const text of ["x".repeat(2_001), { text: "object" }, "hello"]) eve.emit("say", "garden", text);
  await expect.poll(() => heard).toContain("hello");
  expect(heard).toEqual(["hello"]);
});
