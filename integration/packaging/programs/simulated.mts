/** Stores values in a simulated cluster, and prints them before and after the crash of their node. */
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";

class Booking extends DistributedActor.with("save", "load") {
  save(values: object[]): void {
    this.context.storage.set("values", values);
  }

  load(): object[] {
    return this.context.storage.get<object[]>("values") ?? [];
  }
}

await using world = new SimulatedCluster({ seed: 7, backend: true });
const [first, second] = [await world.start(), await world.start()];
await world.clock.settle(second.cluster.waitFor({ atLeast: 2 }));
entities(first).host("booking", { actor: Booking, store: true });
const booking = entities(second).proxy("booking", Booking).get("ada");
const at = Temporal.ZonedDateTime.from("2030-10-27T02:30+01:00[Europe/Berlin]");
await world.clock.settle(booking.save([at, Temporal.Duration.from({ milliseconds: 1_500 }), Float16Array.of(1.5)]));
console.log((await world.clock.settle(booking.load())).join(" "));

world.kill(first);
await world.clock.until(() => second.cluster.membership.size === 1, 60_000, "that the dead node is removed");
const moved = entities(second).host("booking", { actor: Booking, store: true }).get("ada");
console.log((await world.clock.settle(moved.load())).join(" "));
