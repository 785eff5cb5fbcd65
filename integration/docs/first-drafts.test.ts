import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, type WireType } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { ZodError, z } from "zod";
import { exampleModule } from "./support/example-module.ts";

declare class Draft extends DistributedActor.with("type", "text") {
  type(text: string): void;
  text(): string;
}
declare class Digest extends DistributedActor.with("subscribe") {
  constructor(key: string, send: (user: string, dueAt: number) => Promise<void>);
  subscribe(timezone: string): void;
}
type Refs<Actor> = (system: ClusterSystem, ...args: unknown[]) => { get(key: string): Actor };
type Cart = { add(item: string): Promise<number>; items(): AsyncIterable<string> };

const example = async <Module>(page: string, marker: string) => (await import(exampleModule(page, marker))) as Module;

it("the delayed save of the page on entities outlasts a move before its alarm, and a crash after it", async () => {
  const page = await example<{ Draft: typeof Draft }>("actors/entities", "class Draft");
  await using world = new SimulatedCluster({ backend: true });
  const start = async () => {
    const system = await world.start();
    return { system, draft: entities(system).host("draft", { actor: page.Draft, store: true }).get("d1") };
  };
  const first = await start();
  await world.clock.settle(first.draft.type("he").then(() => first.draft.type("hello")));
  await world.clock.settle(first.system.shutdown());
  const second = await start();
  expect(await world.clock.settle(second.draft.text())).toBe("hello");
  await world.clock.settle(second.draft.type("hello, world"));
  await world.clock.advance(4_000);
  world.kill(second.system);
  const third = await start();
  await world.clock.advance(30_000);
  expect(await world.clock.settle(third.draft.text())).toBe("hello, world");
});

it("the daily alarm of the page on alarms keeps its local time when summer time begins", async () => {
  const page = await example<{ Digest: typeof Digest }>("storage/alarms-and-tasks", "class Digest");
  await using world = new SimulatedCluster({ backend: true, startsAt: new Date("2030-03-29T12:00Z") });
  const sent: string[] = [];
  const send = async (user: string, at: number) => void sent.push(`${user} ${new Date(at).toISOString()}`);
  const digests = entities(await world.start()).host("digest", { actor: page.Digest, store: true }, send);
  await world.clock.settle(digests.get("ada").subscribe("Europe/Berlin"));
  await expect(world.clock.settle(digests.get("bob").subscribe("Europe/Atlantis"))).rejects.toThrow(/Atlantis/);
  for (let day = 0; day < 2; day++) await world.clock.skip(86_400_000).then(() => world.clock.advance(1_000));
  expect(sent).toEqual(["ada 2030-03-30T07:00:00.000Z", "ada 2030-03-31T06:00:00.000Z"]);
});

it("the web tier of the page on clients calls a cart and reads its stream with the contract alone", async () => {
  exampleModule("actors/clients", "abstract class CartApi");
  const { hostCarts } = await example<{ hostCarts: Refs<Cart> }>("actors/clients", "const hostCarts");
  const { cartsOf } = await example<{ cartsOf: Refs<Cart> }>("actors/clients", "const cartsOf");
  await using world = new SimulatedCluster({ backend: true });
  hostCarts(await world.start());
  const web = await world.start({ configure: (settings) => void Object.assign(settings, { client: true }) });
  const cart = cartsOf(web).get("ada");
  expect(await world.clock.settle(cart.add("tea"))).toBe(1);
  expect(await world.clock.settle(Array.fromAsync(cart.items()))).toEqual(["tea"]);
});

it("an entity of the page on actors gets its key and the database client of its node", async () => {
  const { hostCustomers } = await example<{ hostCustomers: Refs<{ name(): Promise<string> }> }>(
    "actors/basics",
    "class Customer",
  );
  await using world = new SimulatedCluster({ backend: true });
  const db = { query: async (_: string, [id]: string[]) => ({ rows: [{ name: `customer ${id}` }] }) };
  const customers = hostCustomers(await world.start(), db);
  expect(await world.clock.settle(customers.get("7").name())).toBe("customer 7");
});

it("with the type of the page on calls, another node catches a ZodError with its issues", async () => {
  const { zodErrorType } = await example<{ zodErrorType: WireType }>("actors/calls", "zodErrorType");
  class Form extends DistributedActor.with("submit") {
    submit(input: unknown): number {
      return z.number().parse(input);
    }
  }
  const configure = ({ actors }: { actors: object }) => void Object.assign(actors, { types: [zodErrorType] });
  await using world = new SimulatedCluster({ discovery: true, configure });
  const [server, web] = [await world.start(), await world.start()];
  await world.clock.settle(web.cluster.waitFor({ atLeast: 2 }));
  const form = web.resolve(Form, String(server.spawn(Form)));
  const error: unknown = await world.clock.settle(form.submit("x").catch((thrown: unknown) => thrown));
  expect(error instanceof ZodError && error.issues).toMatchObject([{ code: "invalid_type" }]);
});
