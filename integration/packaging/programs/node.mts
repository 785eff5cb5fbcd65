/**
 * One of several nodes that know the ports of all: `node.mts OWN OTHER …`. Prints a line with the answers of the actors
 * on all nodes, in the order of the ports, and leaves on SIGTERM.
 */
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, receptionKey } from "@rollcall/cluster/actors";
import { staticDiscovery } from "@rollcall/static";

const ports = process.argv.slice(2).map(Number);

class Greeter extends DistributedActor.with("greet") {
  greet(name: string): string {
    return `${name}, this is ${ports[0]}`;
  }
}
const greeters = receptionKey<Greeter>("greeters");

const system = await ClusterSystem.start("runtimes", (settings) => {
  settings.node.port = ports[0] ?? 0;
  settings.discovery = staticDiscovery(ports.map((port) => `127.0.0.1:${port}`));
});
process.once("SIGTERM", () => void system.shutdown());
system.receptionist.register(greeters, system.spawn(Greeter));
await system.cluster.waitFor({ atLeast: ports.length, timeoutMs: 60_000 });
while (system.receptionist.lookup(greeters).length < ports.length)
  await new Promise((resolve) => setTimeout(resolve, 20));
const answers = await Promise.all([...system.receptionist.lookup(greeters)].map((greeter) => greeter.greet("hello")));
console.log(answers.sort().join("; "));
