import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type ClusterSettings, ClusterSystem, quietLogger } from "@rollcall/cluster";
import type { ServiceDiscovery } from "@rollcall/core";
import { canAnnounce } from "@rollcall/core/adapter";
import { assert, type TestContext } from "vitest";
import { BUSY_MACHINE_MS } from "../timeouts.ts";

/** Announces an HTTP server through `other`, and expects a node of the system "orders" to warn of that server alone. */
export async function expectSharedService(
  other: ServiceDiscovery,
  own: Partial<ClusterSettings>,
  { expect }: TestContext,
): Promise<void> {
  await using server = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  assert(canAnnounce(other));
  await using _announcement = await other.announce({ host: "127.0.0.1", port });

  const warnings: object[] = [];
  const warn = (details: object, message: string) =>
    void (message.startsWith("other programs") && warnings.push(details));
  await using system = await ClusterSystem.start("orders", (settings) => {
    Object.assign(settings, own, { logger: { ...quietLogger, warn } });
    Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
  });
  const expected = [{ others: [`127.0.0.1:${port}`] }];
  await expect.poll(() => warnings, { timeout: 25_000 + BUSY_MACHINE_MS }).toMatchObject(expected);
  expect(system.cluster.explain().announcement.sharedServices).toMatchObject(expected);
}
