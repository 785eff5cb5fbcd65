/** One node with three workers. The worker "1" throws in a timer, or with the argument `rejection` in a promise. */
import { once } from "node:events";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { workers } from "@rollcall/entities";

function fail(): never {
  throw new Error("a bug");
}

class Consumer extends DistributedActor {
  async run(signal: AbortSignal): Promise<void> {
    if (this.context.key === "1") setTimeout(process.argv[2] === "rejection" ? async () => fail() : fail);
    await once(signal, "abort");
  }
}

const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.port = 0;
  settings.leadership.minimumMembers = 1;
});
workers(system).host("consumer", { actor: Consumer, count: 3 });
