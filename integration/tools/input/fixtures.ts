/** What the paths share. Each world gets a fixture when a path first asks for it. */
import type { Subscription, TopicEvent } from "@rollcall/topics";
import type { Node, World } from "./world.ts";

/** @returns a function that creates the fixture once for each world */
export function fixture<Fixture>(create: (world: World) => Fixture): (world: World) => Fixture {
  const created = new WeakMap<World, Fixture>();
  return (world) => {
    if (!created.has(world)) created.set(world, create(world));
    return created.get(world) as Fixture;
  };
}

/** Entities of the owner that hand their value over, as the caller sees them. */
export const holders = fixture((world) => {
  world.onOwner(({ entities, system, Holder }) => entities(system).host("holder", { actor: Holder }));
  return world.caller.entities(world.caller.system).proxy("holder", world.caller.Holder);
});

/** Stored entities of the owner, as the caller sees them. */
export const ledgers = fixture((world) => {
  world.onOwner(({ entities, system, Ledger }) => entities(system).host("ledger", { actor: Ledger, store: true }));
  return world.caller.entities(world.caller.system).proxy("ledger", world.caller.Ledger);
});

/** Stored entities of the caller, to which the owner's entities can send. */
export const receivers = fixture((world) => {
  const { entities, system, Ledger } = world.caller;
  world.onOwner((node) => node.entities(node.system).proxy("receiver", node.Ledger));
  return entities(system).host("receiver", { actor: Ledger, store: true });
});

/** Spawns an actor on a node. @returns the caller's reference to it */
export function holderOn({ system, Holder }: Node, { caller }: World) {
  return caller.system.resolve(caller.Holder, String(system.spawn(Holder)));
}

/** In the place of the messages that a subscriber has missed. */
export const GAP = "a gap";

/** @returns an array that gets the values of a subscription from now on */
export async function collect<Value>(subscription: Subscription<Value>): Promise<(Value | typeof GAP)[]> {
  const values: (Value | typeof GAP)[] = [];
  const add = (event: TopicEvent<Value>) => values.push(event.kind === "gap" ? GAP : event.value);
  // The loop ends with its node. If it ends earlier, the path notices that values are missing.
  (async () => {
    for await (const event of subscription) add(event);
  })().catch(() => {});
  await subscription.ready;
  return values;
}

/** @throws Error if there is no such value, so that a loss can be told from a change */
export function present<Value>(value: Value | undefined | typeof GAP): Value {
  if (value === undefined || value === GAP) throw new Error("nothing has arrived");
  return value;
}

/** The first value of a stream. */
export async function first<Value>(stream: AsyncIterable<Value>): Promise<Value> {
  for await (const value of stream) return value;
  throw new Error("nothing has arrived");
}

export async function all<Value>(stream: AsyncIterable<Value>): Promise<Value[]> {
  const values: Value[] = [];
  for await (const value of stream) values.push(value);
  return values;
}
