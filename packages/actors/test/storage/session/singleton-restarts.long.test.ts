import { AsyncResource } from "node:async_hooks";
import { keepOldest } from "@rollcall/cluster";
import type { ActorRef, KeyedActorContext } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { addMany, Box, hostsOf, type Script, type StoredNode, StoredWorld } from "../../support/stored-world.js";

const outside = AsyncResource.bind((work: () => unknown) => work());

/** Each of these ends the instance of a singleton, although no other node is to run it. */
const ENDINGS: Record<string, (world: StoredWorld) => Script> = {
  "stops itself": () => (_, context) => void context.stop(),
  "throws after other code has read its write": () => (storage) => {
    storage.set("count", 7);
    outside(() => storage.get("count"));
    throw new Error("sold out");
  },
  "cannot commit": (world) => async (storage) => {
    await world.store.connect().claim([{ collection: "simulated/singleton/one", key: "one" }]);
    storage.set("count", 7);
  },
};
const stop = ENDINGS["stops itself"] as (typeof ENDINGS)[string];

function worldWith(restartDelayMs: number, downing?: ReturnType<typeof keepOldest>): StoredWorld {
  return new StoredWorld(
    {},
    {
      configure: (settings) => {
        settings.singletons.restartDelayMs = restartDelayMs;
        if (downing !== undefined) settings.downing = downing;
      },
    },
  );
}

/** @returns the hosts on which the singleton starts from now on */
function watchStarts(world: StoredWorld): string[] {
  const hosts: string[] = [];
  world.onActivate = (_, { id }) => hosts.push(id.node.host);
  return hosts;
}

const hostOne = (world: StoredWorld, { system }: Pick<StoredNode, "system">) =>
  system.singleton.host("one", { actor: Box, handsOverCache: true, store: world.storeOf(system) }, "one", world);

describe.for([
  { size: 2, restartDelayMs: 1_000 },
  { size: 1, restartDelayMs: 10_000 },
])("in a cluster of $size, beside a second cluster of 1", (setup) => {
  it.for(Object.entries(ENDINGS))("a singleton that %s restarts in its own cluster", async ([, ending]) => {
    await using world = worldWith(setup.restartDelayMs);
    // Nodes that begin to host together all claim the singleton, and the owner grants these old claims when it restarts.
    const one = (await addMany(world, setup.size)).map((node) => hostOne(world, node))[0] as ActorRef<Box>;
    await world.clock.advance(10_000);
    await world.outcome(one.add());
    hostOne(world, { system: await world.start() });
    const starts = watchStarts(world);
    // The other cluster asks at intervals, so the restarts begin at different points of an interval.
    for (let round = 0; round < 8; round++) {
      await world.run(one, ending(world));
      await world.clock.advance(setup.restartDelayMs + 3_130);
    }
    expect(starts).toEqual(Array.from({ length: 8 }, () => "10.0.0.1"));
    expect(await world.outcome(one.add())).toBe(2);
  });
});

describe("a singleton that waits for its restart does not keep its lock", () => {
  const PAUSE_MS = 25_000;

  it("from a node that is chosen meanwhile", async () => {
    await using world = worldWith(PAUSE_MS);
    const [oldest, newest] = [await world.add(), await world.add()];
    await world.run(hostOne(world, newest), stop(world));
    const starts = watchStarts(world);
    hostOne(world, oldest);
    await world.clock.advance(1_000);
    expect(starts).toEqual(["10.0.0.1"]);
  });

  it.for([
    ["throws", () => Promise.reject(new Error("the broker is away"))],
    ["stops it", (context: KeyedActorContext) => void context.stop()],
  ] as const)("from an equal cluster, if its next onActivate %s", async ([, fail]) => {
    await using world = worldWith(1_000);
    const one = hostOne(world, await world.add());
    await world.outcome(one.add());
    const other = hostOne(world, { system: await world.start() });
    world.onActivate = (_, context) => (context.id.node.host === "10.0.0.1" ? fail(context) : undefined);
    await world.run(one, stop(world));
    await world.clock.advance(10_000);
    expect(await world.outcome(other.add())).toBe(2);
  });

  it("from a larger cluster", async () => {
    await using world = worldWith(PAUSE_MS);
    const small = await world.start();
    const large = [await world.start(), await world.start()] as const;
    await world.join([large[1]], large[0]);
    await world.run(hostOne(world, { system: small }), stop(world));
    const other = hostOne(world, { system: large[0] });
    expect(await world.outcome(other.add())).toBe(1);
  });

  it("while its node is suspended, because the side that continues may be smaller", async () => {
    await using world = worldWith(PAUSE_MS, keepOldest({ downIfAlone: false }));
    const nodes = [await world.add(), await world.add(), await world.add()] as const;
    await world.run(hostOne(world, nodes[1]), stop(world));
    world.network.partition(hostsOf(nodes.slice(0, 1)), hostsOf(nodes.slice(1)));
    await world.clock.advance(6_000);
    expect(nodes[1].system.cluster.explain().actors?.storage?.stores[0]?.tenure).toBe("none");
  });
});
