import { once } from "node:events";
import type { AddressInfo, Server } from "node:net";
import { ClusterSystem, type Configure, quietLogger } from "@rollcall/cluster";
import { gracefulShutdown, type ShutdownOptions } from "@rollcall/cluster/shutdown";
import { onTestFinished } from "vitest";

/** Far more than any step needs on a busy machine. */
const AMPLE_MS = 600_000;

/** A node that is up alone, with the errors that it logs. */
export async function node(configure: Configure = () => {}) {
  const errors: { readonly message: string }[] = [];
  const system = await ClusterSystem.start("shop", async (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
    settings.logger = { ...quietLogger, error: (details, message) => void errors.push({ ...details, message }) };
    await configure(settings);
  });
  onTestFinished(() => system.shutdown());
  await system.cluster.joined();
  return { system, errors };
}

/** A shutdown that leaves the process of the tests alone. */
export function shutdownOf(system: ClusterSystem | Promise<ClusterSystem>, options: ShutdownOptions = {}) {
  return gracefulShutdown(system, { graceMs: AMPLE_MS, drainMs: 0, signals: [], exit: false, ...options });
}

/** @returns `host:port` */
export async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
