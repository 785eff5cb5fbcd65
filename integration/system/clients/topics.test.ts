import type { ClusterSystem } from "@rollcall/cluster";
import { presence, topic } from "@rollcall/topics";
import { expect, it } from "vitest";
import { World } from "./world.ts";

async function listen(world: World, system: ClusterSystem, keepLast = false): Promise<unknown[]> {
  const heard: unknown[] = [];
  const subscription = topic(system, "news", { keepLast }).subscribe();
  void (async () => {
    for await (const event of subscription) heard.push(event.kind === "message" ? event.value : event.kind);
  })();
  expect(await world.timed(subscription.ready)).toBeLessThan(100);
  return heard;
}

it("the messages of a client reach servers and clients in order, and its death is no gap", async () => {
  await using world = new World();
  const servers = await world.servers(2);
  const publisher = await world.client();
  const heard = [];
  for (const system of [...servers, await world.client(), publisher]) heard.push(await listen(world, system));
  await world.clock.settle(Promise.all([1, 2, 3].map((value) => topic(publisher, "news").publish(value))));
  await world.clock.advance(100);
  world.kill(publisher);
  await world.clock.advance(1_000);
  expect(heard).toEqual(Array(4).fill([1, 2, 3]));
});

it("a client that has lost its connection is told of the gap, and no server has waited for it", async () => {
  await using world = new World();
  const [server] = await world.servers(1);
  const client = await world.client();
  const heard = await listen(world, client);
  const publish = (value: number) => world.timed(topic(server, "news").publish(value, { confirmed: true }));
  world.pause(client, 60_000);
  await listen(world, server);
  expect(await publish(1)).toBeLessThan(10);
  await world.clock.advance(50_000);
  await publish(2);
  await world.clock.advance(15_000);
  await publish(3);
  await world.clock.advance(100);
  expect(heard.slice(-2)).toEqual(["gap", 3]);
});

it("a last value outlives the client that has published it, and a client reads presence", async () => {
  await using world = new World();
  const [server] = await world.servers(1);
  presence(server, "room").track("ada", {});
  const script = await world.startClient();
  await world.clock.settle(topic(script, "news", { keepLast: true }).publish("last"));
  world.kill(script);
  const client = await world.client();
  const heard = await listen(world, client, true);
  expect(await world.clock.settle(presence(client, "room").list())).toHaveLength(1);
  expect(heard).toEqual(["last"]);
});

it("no message between clients is lost while their server is replaced", async () => {
  await using world = new World();
  const [server] = await world.servers(1);
  const news = topic(await world.client(), "news");
  const heard = await listen(world, await world.client());
  const sent = [news.publish(0)];
  await world.servers(1);
  while (sent.length < 200) {
    if (sent.push(news.publish(sent.length)) === 10) void server.shutdown();
    await world.clock.advance(1);
  }
  await world.clock.settle(Promise.all(sent));
  await world.clock.advance(3_000);
  expect(heard).toEqual([...sent.keys()]);
});

it("a client cannot publish until a server uses topics, and says so", async () => {
  await using world = new World();
  const server = await world.start();
  const news = topic(await world.client(), "news");
  await expect(world.clock.settle(news.publish(1))).rejects.toThrow("no reachable server uses topics");
  topic(server, "news");
  expect(await world.clock.settle(news.publish(2))).toEqual({ nodes: 0 });
});

it("a client that has lost its session does not take that for an empty presence", async () => {
  await using world = new World();
  const [server] = await world.servers(1);
  presence(server, "room").track("ada", {});
  const client = await world.client();
  const room = presence(client, "room");
  await world.clock.settle(room.subscribe().ready);
  const outcomes = new Set<unknown>();
  const read = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 500) {
      room.count().then(
        (count) => outcomes.add(count),
        ({ code }) => outcomes.add(code),
      );
      await world.clock.advance(500);
    }
  };
  await read(1_000);
  const heal = world.network.partition([client.cluster.self.host], [server.cluster.self.host]);
  await read(90_000);
  heal();
  await read(30_000);
  expect(outcomes).toEqual(new Set([1, "TIMED_OUT"]));
  expect(await room.count()).toBe(1);
});
