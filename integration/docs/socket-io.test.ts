import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { ClusterSystem } from "@rollcall/cluster";
import { io } from "socket.io-client";
import { expect, it, onTestFinished } from "vitest";
import { exampleModule } from "./support/example-module.ts";
import { startNodes } from "./support/start-nodes.ts";

const { chatServer } = (await import(exampleModule("recipes/socket-io", "chatServer(system: ClusterSystem)"))) as {
  readonly chatServer: (system: ClusterSystem) => Server;
};

it("the members of a chat room see what is said, whichever process they are connected to", async () => {
  const systems = await startNodes(3, onTestFinished);
  const clients = await Promise.all(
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
  const members: number[] = [];
  for (const client of clients) members.push((await client.emitWithAck("join", "garden")) as number);
  expect(members).toEqual([1, 2, 3]);
  const said = Promise.all(clients.map((client) => new Promise((resolve) => client.once("said", resolve))));
  clients[0]?.emit("say", "garden", "hello");
  expect(await said).toEqual(["hello", "hello", "hello"]);
});
