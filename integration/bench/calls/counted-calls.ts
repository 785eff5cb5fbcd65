/** `counted-calls.ts KIND CALLS`: one node calls another over TCP, both in this process. It imports only packages. */
import { ClusterSystem, noDowning } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";
import { entities } from "@rollcall/entities";

const KEYS = 10_000;
const IN_FLIGHT = 64;
const [kind, calls] = [process.argv[2], Number(process.argv[3])];

class Desk extends DistributedActor.with("place") {
  async place(order: { id: number; item: string }): Promise<number> {
    return order.id;
  }
}

const discovery = inMemoryDiscovery();
const start = () =>
  ClusterSystem.start("bench", (settings) => {
    settings.node.port = 0;
    settings.discovery = discovery;
    // The process runs many times slower while its instructions are counted.
    settings.downing = noDowning();
    settings.actors.callTimeoutMs = 600_000;
  });
const [server, caller] = [await start(), await start()];
if (kind === "key") entities(server).host("desk", { actor: Desk, idleMs: 3_600_000 });
await Promise.all([server.cluster.joined(), caller.cluster.joined()]);
const desk = caller.resolve(Desk, String(server.spawn(Desk)));
const desks = kind === "key" ? entities(caller).proxy("desk", Desk) : undefined;
let id = 0;
const call = async () => {
  while (id++ < calls) await (desks?.get(`desk-${id % KEYS}`) ?? desk).place({ id, item: "tea" });
};
await Promise.all(Array.from({ length: IN_FLIGHT }, call));
process.exit();
