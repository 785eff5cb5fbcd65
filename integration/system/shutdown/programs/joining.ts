/** `joining.ts joined | waitFor | join ADDRESS | other | impatient`: a node that finds no cluster, in a program that does not catch its wait. */
import { ClusterSystem } from "@rollcall/cluster";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";

const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.port = 0;
  settings.leadership.minimumMembers = 2;
});
const shutdown = gracefulShutdown(system, { drainMs: 0, close: () => console.log("closed"), restart: () => {} });
const { cluster } = system;
const waits: Record<string, () => Promise<unknown>> = {
  joined: () => cluster.joined(),
  waitFor: () => cluster.waitFor({ atLeast: 2 }),
  join: () => cluster.join(String(process.argv[3])),
  other: () => cluster.joined().catch(() => Promise.reject(new Error("the program's own error"))),
  impatient() {
    setImmediate(shutdown.stop);
    return cluster.joined();
  },
};
const waiting = waits[String(process.argv[2])]?.();
console.log("waiting");
await waiting;
console.log("continued");
