import { staticDiscovery } from "@rollcall/static";
import { startNode } from "../lib/start-node.ts";

const SYSTEMS = 50;

/**
 * Measures fifty systems in this process, on loopback, with one contact point: the time until all are up with one
 * leader.
 */
export async function measureOneProcess(): Promise<void> {
  const begun = performance.now();
  const contact = await startNode();
  const discovery = staticDiscovery([contact.cluster.self.address]);
  const others = Array.from({ length: SYSTEMS - 1 }, () =>
    startNode([], (settings) => {
      settings.discovery = discovery;
    }),
  );
  const systems = [contact, ...(await Promise.all(others))];
  await Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: SYSTEMS, timeoutMs: 60_000 })));
  const upMs = performance.now() - begun;
  const leaders = new Set(systems.map(({ cluster }) => cluster.leader?.node.id));
  console.log(`\n${SYSTEMS} systems in one process: all up after ${upMs.toFixed(0)} ms, ${leaders.size} leader(s)`);
  const stopping = performance.now();
  await Promise.all(systems.map((system) => system.shutdown()));
  console.log(`  all shut down after ${(performance.now() - stopping).toFixed(0)} ms`);
  if (leaders.size !== 1) throw new Error(`${SYSTEMS} systems see ${leaders.size} leaders instead of one.`);
}
