import { actorsOf } from "@rollcall/cluster/internal";
import { expect, it, vi } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import { HostDirectory } from "../../src/kinds/entities/shards/host-directory.js";
import { OwnerTables } from "../../src/kinds/entities/shards/owner-table.js";
import { rendezvous } from "../../src/kinds/entities/shards/placement.js";

// Otherwise the node ends its move by keeping the shard, and begins it by ceasing to keep it, in an endless loop.
it("the next owner of a shard that another node keeps does not depend on whether this node keeps it", async () => {
  await using world = new Simulation();
  const systems = await world.form(2);
  const [here, there] = systems.map(
    (system) => new HostDirectory(actorsOf(system), "box", rendezvous(), new OwnerTables(), () => {}),
  );
  here?.host({ capacity: 1, zone: undefined }, () => {});
  for (const directory of [there, here]) {
    directory?.keep(new Set([0]));
    await world.clock.advance(1_000);
    expect(here?.nextOwnerOf(0)?.id).toBe(systems[1].cluster.self.id);
  }
});

it("a node advertises the shards that it keeps once in a turn of the event loop", async () => {
  await using world = new Simulation();
  const services = actorsOf(await world.start());
  const directory = new HostDirectory(services, "box", rendezvous(), new OwnerTables(), () => {});
  const advertise = vi.spyOn(services, "advertise");
  for (let shard = 0; shard < 100; shard++) await Promise.resolve(directory.keep(new Set([shard])));
  await world.clock.advance(1);
  expect(advertise.mock.calls.filter(([key]) => key.endsWith("/kept"))).toHaveLength(1);
});
