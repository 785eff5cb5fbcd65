/**
 * The first program of a new user: two nodes form a cluster, and one calls an actor of the other. Prints the number
 * of members that are up, and the answer.
 */
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";

class Greeter extends DistributedActor.with("greet") {
  greet(name: string): string {
    return `Hello, ${name}`;
  }
}

const start = () =>
  ClusterSystem.start("packed", (settings) => {
    settings.node.port = 0;
  });

// The oldest supported Node.js does not have `await using`.
const systems = [await start(), await start()] as const;
try {
  const [{ cluster }, other] = systems;
  await other.cluster.join(cluster.self, { maxAttempts: 10 });
  const members = await cluster.waitFor({ atLeast: 2, timeoutMs: 10_000 });
  console.log(`${members.length} up`);
  const greeter = other.resolve(Greeter, String(systems[0].spawn(Greeter)));
  console.log(await greeter.greet("you"));
} finally {
  await Promise.all(systems.map((system) => system.shutdown()));
}
