/**
 * One node in a test's network: `networked.ts HOST PORT [ENDPOINT…]`. Prints a line when it listens, and the result
 * of joining each endpoint. Leaves on SIGTERM.
 */
import { ClusterSystem } from "@rollcall/cluster";

const [host = "", port, ...endpoints] = process.argv.slice(2);

const system = await ClusterSystem.start("orders", (settings) => {
  Object.assign(settings.node, { host, port: Number(port) });
  settings.insecure = true;
});
process.once("SIGTERM", () => void system.shutdown());
console.log("listening");
for (const endpoint of endpoints) {
  const joining = system.cluster.join(endpoint, { maxAttempts: 1 });
  console.log(
    await joining.then(
      () => "joined",
      (error: Error) => error.message,
    ),
  );
}
