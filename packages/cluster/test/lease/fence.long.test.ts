import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorRef, DistributedActor, isActorError } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";

/** Returns its fence, and the one that it had when it became active. */
class Fenced extends DistributedActor.with("fence") {
  #first: number | undefined;

  onActivate(): void {
    this.#first = this.context.fence;
  }

  fence(): [now: number, first: number | undefined] {
    return [this.context.fence, this.#first];
  }
}

/** Reads its fence only when it is asked to. */
class Lazy extends DistributedActor.with("fence") {
  fence(): number {
    return this.context.fence;
  }
}

const codeOf = (error: unknown) => (isActorError(error) ? (error.remote?.code ?? error.code) : error);

async function fenceOf(world: Simulation, ref: ActorRef<Fenced>): Promise<number> {
  const [now, first] = await world.clock.settle(ref.fence());
  expect(first).toBe(now);
  return now;
}

describe("the fence of a singleton", () => {
  const host = (system: ClusterSystem) => system.singleton.host("numbers", Fenced);

  it("grows with every owner, after planned moves, crashes and a restart of the whole cluster", async () => {
    await using world = new Simulation({ leases: true });
    const fences: number[] = [];
    const note = async (ref: ActorRef<Fenced>) => fences.push(await fenceOf(world, ref));
    const [a, b, c] = await world.form(3);
    const [, ofB, ofC] = [a, b, c].map(host) as [ActorRef<Fenced>, ActorRef<Fenced>, ActorRef<Fenced>];
    await note(ofB);
    await note(ofB);
    expect(new Set(fences).size).toBe(1);
    await world.clock.settle(a.shutdown());
    await note(ofC);
    world.kill(b);
    await world.united([c], 30_000);
    await note(ofC);
    await world.clock.settle(c.shutdown());
    const [d] = await world.form(2);
    await note(host(d));
    const [, ...owners] = fences;
    expect(owners).toEqual([...new Set(owners)].sort((x, y) => x - y));
    expect(owners.every(Number.isSafeInteger)).toBe(true);
  });

  it("is different on the two sides of a partition that both go on", async () => {
    await using world = new Simulation({ leases: true });
    const [a, b] = await world.form(2);
    const [ofA, ofB] = [host(a), host(b)];
    const before = await fenceOf(world, ofB);
    world.network.partition(["10.0.0.1"], ["10.0.0.2"]);
    await world.clock.advance(20_000);
    expect(await fenceOf(world, ofA)).toBe(before);
    expect(await fenceOf(world, ofB)).toBeGreaterThan(before);
  });

  it("is above that of the other side after an instance has stopped itself", async () => {
    await using world = new Simulation({ leases: true });
    const [a, b] = await world.form(2);
    const [ofA, ofB] = [host(a), host(b)];
    await fenceOf(world, ofB);
    world.network.partition(["10.0.0.1"], ["10.0.0.2"]);
    await world.clock.advance(20_000);
    const beyond = await fenceOf(world, ofB);
    expect(await fenceOf(world, ofA)).toBeLessThan(beyond);
    await world.clock.settle(a.stopActor(a.resolve(Fenced, { node: a.cluster.self, name: "$singleton.numbers" })));
    await world.clock.advance(2_000);
    expect(await fenceOf(world, ofA)).toBeGreaterThan(beyond);
  });

  it("a planned move needs no registry", async () => {
    await using world = new Simulation({ leases: true });
    const [a, b] = await world.form(2);
    const [, ofB] = [host(a), host(b)];
    const before = await fenceOf(world, ofB);
    world.leases.stall();
    await world.clock.settle(a.shutdown());
    expect(await fenceOf(world, ofB)).toBeGreaterThan(before);
    world.leases.recover();
    await world.clock.advance(10_000);
  });

  it("after a crash while the registry is away, the instance works, and has a fence when the registry is back", async () => {
    await using world = new Simulation({ leases: true });
    const [a, b] = await world.form(2);
    for (const system of [a, b]) system.singleton.host("lazy", Lazy);
    const lazy = b.singleton.proxy("lazy", Lazy);
    const before = await world.clock.settle(lazy.fence());
    world.leases.stall();
    world.kill(a);
    await world.united([b], 30_000);
    await world.clock.advance(10_000);
    expect(await world.clock.settle(lazy.fence().catch(codeOf))).toBe("NO_FENCE");
    world.leases.recover();
    await world.clock.advance(10_000);
    expect(await world.clock.settle(lazy.fence())).toBeGreaterThan(before);
  });
});

describe("the fence of an entity", () => {
  it("grows when its key moves", async () => {
    await using world = new Simulation({ leases: true });
    const [a, b] = await world.form(2);
    const [, ofB] = [a, b].map((system) => entities(system).host("room", Fenced)) as never as [
      unknown,
      { get(key: string): ActorRef<Fenced> },
    ];
    await world.clock.advance(5_000);
    const keys = ["1", "2", "3", "4", "5", "6"];
    const fences = () => Promise.all(keys.map((key) => fenceOf(world, ofB.get(key))));
    const before = await fences();
    await world.clock.settle(a.shutdown());
    const after = await fences();
    const moved = after.filter((fence, at) => fence !== before[at]);
    expect(moved.length).toBeGreaterThan(0);
    expect(after.every((fence, at) => fence >= (before[at] as number))).toBe(true);
  });
});

describe("actors without a fence", () => {
  it("an actor that can have several instances, and a system without settings.lease, fail with NO_FENCE", async () => {
    await using world = new Simulation();
    const system = await world.start({
      configure: ({ leadership }) => {
        leadership.minimumMembers = 1;
      },
    });
    expect(await world.clock.settle(system.spawn(Lazy).fence().catch(codeOf))).toBe("NO_FENCE");
    const singleton = system.singleton.host("lazy", Lazy);
    expect(await world.clock.settle(singleton.fence().catch(codeOf))).toBe("NO_FENCE");
  });
});
