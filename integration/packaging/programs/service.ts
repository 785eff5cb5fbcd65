/** A service as CommonJS projects, Jest and bundles contain it: without `import.meta` and top-level `await`. */
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { managementServer } from "@rollcall/management";
import { staticDiscovery } from "@rollcall/static";
import { SimulatedCluster } from "@rollcall/testkit";

class Greeter extends DistributedActor.with("greet") {
  greet(name: string): string {
    // A bundler renames a class that refers to itself.
    return `Hello, ${name}, from ${Greeter.name} in a ${ClusterSystem.name}`;
  }
}

function start(other?: ClusterSystem): Promise<ClusterSystem> {
  return ClusterSystem.start("service", (settings) => {
    settings.node.port = 0;
    // The code for secrets is loaded on demand.
    settings.secret = "0123456789abcdef0123456789abcdef";
    if (other) settings.discovery = staticDiscovery([`${other.cluster.self.host}:${other.cluster.self.port}`]);
  });
}

/** Calls an actor of a second node, reads the management page, and simulates a cluster. */
export async function exercise(): Promise<object> {
  const first = await start();
  const second = await start(first);
  try {
    await first.cluster.waitFor({ atLeast: 2, timeoutMs: 60_000 });
    const greeting = await second.resolve(Greeter, String(first.spawn(Greeter))).greet("you");
    const server = await managementServer(first, { port: 0 });
    const get = async (path: string) => (await fetch(server.url + path, { headers: { accept: "text/html" } })).text();
    const hasPage = (await get("/")).includes("<script>");
    const version = /"rollcall": ?"(.+?)"/.exec(await get("/nodes"))?.[1];
    await server[Symbol.asyncDispose]();
    return { greeting, hasPage, version, simulated: await simulate() };
  } finally {
    await Promise.all([first.shutdown(), second.shutdown()]);
  }
}

async function simulate(): Promise<number> {
  const world = new SimulatedCluster({ seed: 7, discovery: true });
  const [, system] = [await world.start(), await world.start()];
  const members = await world.clock.settle(system.cluster.waitFor({ atLeast: 2 }));
  await world[Symbol.asyncDispose]();
  return members.length;
}
