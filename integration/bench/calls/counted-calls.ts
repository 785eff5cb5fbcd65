/** `counted-calls.ts KIND CALLS ROUNDS`: one node calls another over TCP, both in this process. It imports only packages. */
import { loadavg } from "node:os";
import { SECRET } from "../lib/secret.ts";

const KEYS = 10_000;
const IN_FLIGHT = 64;
/** About the time of a call without Valgrind. */
const CALL_NS = 3_000;
const [kind, calls, rounds] = [process.argv[2], Number(process.argv[3]), Number(process.argv[4])];
let id = 0;

// Under Valgrind, a node would find each call slow, and take the path for slow calls. So once all keys run, the clock
// follows the number of calls. The packages keep the function that they find when they load.
const { hrtime } = process;
let started = hrtime();
const countedTime = (): [number, number] => {
  if (id < 2 * KEYS) started = hrtime();
  const nanoseconds = started[1] + id * CALL_NS;
  return [started[0] + Math.floor(nanoseconds / 1e9), nanoseconds % 1e9];
};
process.hrtime = Object.assign(countedTime, { bigint: hrtime.bigint });
const { ClusterSystem, noDowning } = await import("@rollcall/cluster");
const { DistributedActor } = await import("@rollcall/cluster/actors");
const { inMemoryDiscovery } = await import("@rollcall/core");
const { entities } = await import("@rollcall/entities");

class Desk extends DistributedActor.with("place") {
  async place(order: { id: number; item: string }): Promise<number> {
    return order.id;
  }
}

const discovery = inMemoryDiscovery();
const start = () =>
  ClusterSystem.start("bench", (settings) => {
    settings.node.port = 0;
    settings.secret = SECRET;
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
const call = async () => {
  while (id++ < calls * rounds) {
    // Valgrind writes the count of a round when it sees this function.
    if (id % calls === 0) loadavg();
    await (desks?.get(`desk-${id % KEYS}`) ?? desk).place({ id, item: "tea" });
  }
};
await Promise.all(Array.from({ length: IN_FLIGHT }, call));
process.exit();
