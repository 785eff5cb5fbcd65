/** Closes clients in several states, and has to end by itself: `closing-client.ts oldest|newest`. */
import { defineDiscovery } from "@rollcall/core";
import { registerResolver } from "@rollcall/grpc";
import { ask, startEcho, VERSIONS } from "../support/echo.ts";

const grpc = VERSIONS[process.argv[2] as keyof typeof VERSIONS];
const { server, host, port } = await startEcho("a");
// These discoveries poll or retry, so each open subscription has a timer.
const services = {
  listed: defineDiscovery({ name: "listed", lookup: async () => [{ host, port }] }),
  empty: defineDiscovery({ name: "empty", lookup: async () => [] }),
  down: defineDiscovery({ name: "down", lookup: () => Promise.reject(new Error("refused")) }),
};
registerResolver(grpc, services, { report: () => {} });
const connect = (name: string) => new grpc.Client(`rollcall:///${name}`, grpc.credentials.createInsecure());

for (const name of Object.keys(services)) {
  const client = connect(name);
  console.log(await ask(client).catch((error: { code: number }) => grpc.status[error.code]));
  client.close();
}
const waiting = connect("empty");
waiting.waitForReady(Date.now() + 100, () => server.forceShutdown());
waiting.close();
