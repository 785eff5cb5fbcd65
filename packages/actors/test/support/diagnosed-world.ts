import { type ActorError, type ActorSettings, receptionKey } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { Box, StoredWorld } from "./stored-world.js";

export const LAYOUTS = ["one node", "two nodes"] as const;

class PlainBox extends Box {
  readonly #world: StoredWorld;

  constructor(world: StoredWorld) {
    super("", world);
    this.#world = world;
  }

  override run(script: number): unknown {
    return this.#world.scripts[script]?.(undefined as never, this.context);
  }

  override async *follow(): AsyncGenerator<number> {
    yield (await this.run(this.#world.scripts.length - 1)) as number;
  }

  override onStop(): void {}
}

/** One actor of each kind on the node `owner`, with the references of the node `caller`. Streams run the latest script. */
export async function diagnosedWorld(layout: (typeof LAYOUTS)[number], settings: Partial<ActorSettings> = {}) {
  const world = new StoredWorld({}, { configure: ({ actors }) => void Object.assign(actors, settings) });
  const { boxes, system: owner } = await world.add({ placement: undefined });
  const caller = layout === "two nodes" ? await world.start() : owner;
  if (caller !== owner) await world.join([caller], owner);
  const key = receptionKey<Box>("boxes");
  const a = owner.spawn({ actor: PlainBox, name: "a" }, world);
  const b = caller.spawn({ actor: PlainBox, name: "b" }, world);
  owner.receptionist.register(key, a);
  owner.singleton.host("single", { actor: Box, store: false }, "single", world);
  const refs = {
    actor: caller.resolve(PlainBox, String(a)),
    entity: entities(caller).proxy("box", Box).get("ada"),
    singleton: caller.singleton.proxy("single", Box),
    pool: caller.pool(key),
  };
  await world.clock.advance(2_000);
  world.logged.length = 0;
  const failure = (call: Promise<unknown>) => world.clock.settle(call.catch((error) => error)) as Promise<ActorError>;
  return Object.assign(world, { boxes, refs, failure, b, bOfOwner: owner.resolve(PlainBox, String(b)) });
}
