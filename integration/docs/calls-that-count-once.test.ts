import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { exampleModule } from "./support/example-module.ts";

const { hostWallets } = await import(exampleModule("storage/counted-once", "class Wallet"));
const { Room } = await import(exampleModule("storage/values", "class Room"));

it("the wallets of the guide keep up with transfers in rings, and a crash fails and doubles none", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const { clock } = world;
  const nodes = [await world.start(), await world.start(), await world.start()] as const;
  const [{ transfer, wallets }] = nodes.map((node) => hostWallets(node));
  await clock.advance(5_000);
  const expected = Array.from({ length: 10 }, () => 1_000);
  await clock.settle(
    Promise.all([...expected.map((cents, at) => wallets.get(`w${at}`).credit(cents)), wallets.get("w9").close()]),
  );
  const calls: Promise<void>[] = [];
  for (let id = 0; id < 300; id++) {
    const [from, to] = [Math.floor(world.random() * 10), Math.floor(world.random() * 10)];
    calls.push(transfer(`t${id}`, `w${from}`, `w${to}`, 1), transfer(`t${id}`, `w${from}`, `w${to}`, 1));
    if (to !== 9) expected[from] = (expected[from] as number) - 1;
    if (to !== 9) expected[to] = (expected[to] as number) + 1;
    if (id === 150) world.kill(nodes[2]);
    await clock.advance(2);
  }
  await clock.settle(Promise.all(calls));
  await clock.advance(3_000);
  expect(await clock.settle(Promise.all(expected.map((_, at) => wallets.get(`w${at}`).balance())))).toEqual(expected);
});

it("the room of the guide returns its latest messages, and those from a position on", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const room = Object(
    entities(await world.start())
      .host("room", { actor: Room, store: true })
      .get("lobby"),
  );
  const messages = Array.from({ length: 200 }, (_, at) => ({ author: "ada", text: `${at}` }));
  await world.clock.settle(Promise.all(messages.map((message) => room.say(message))));
  expect(await world.clock.settle(room.latest())).toEqual(messages.slice(-50));
  expect(await world.clock.settle(room.since(7).next())).toMatchObject({ value: [7, messages[7]] });
});
