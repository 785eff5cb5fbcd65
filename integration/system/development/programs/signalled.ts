/** `signalled.ts [other-listener]`: sends itself the signal of nodemon, and prints how its node has ended. */
import { ClusterSystem } from "@rollcall/cluster";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";

const signal = () => process.kill(process.pid, "SIGUSR2");
// As signal-exit does.
if (process.argv[2]) process.once("SIGUSR2", () => process.listenerCount("SIGUSR2") === 0 && signal());

const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.port = 0;
});
const { finished } = gracefulShutdown(system, { graceMs: 600_000 });
signal();
console.log((await finished).reason);
