import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { postgresBackend, postgresStore } from "@rollcall/postgres";

class Counter extends DistributedActor.with("add") {
  add() {
    this.context.storage.set("count", (this.context.storage.get("count") ?? 0) + 1);
  }
}

const [url, setup] = process.argv.slice(2);
const hasBackend = setup === "backend";
const system = await ClusterSystem.start(setup, (settings) => {
  settings.node.host = "127.0.0.1";
  settings.node.port = 0;
  if (hasBackend) settings.backend = postgresBackend({ url });
  else settings.leadership.minimumMembers = 1;
});
const counters = entities(system).host("counter", { actor: Counter, store: hasBackend || postgresStore({ url }) });
await counters.get("first").add();
console.log("written");
await system.shutdown();
