import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { describe, expect, it, onTestFinished } from "vitest";
import { FOURTH_RELEASE } from "./releases.ts";
import { eachSeesAll, startCluster, startNode } from "./support/released-node.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

const release = await findRelease(FOURTH_RELEASE);

function startClient(contact: string): Promise<ClusterSystem> {
  return ClusterSystem.start("orders", (settings) => {
    settings.client = true;
    settings.discovery = inMemoryDiscovery([contact]);
    settings.logger = quietLogger;
  });
}

describe("a client", () => {
  it("refuses a cluster of released nodes, and says why", async () => {
    const nodes = await startCluster([release, release], {}, onTestFinished);
    await using client = await startClient(nodes[0].address);
    await expect.poll(() => client.cluster.situation.message).toContain("runs an older release");
    await eachSeesAll(nodes);
  });

  it("lets a released node join, and is up again when that node has left", async () => {
    const nodes = await startCluster([TODAY, TODAY], {}, onTestFinished);
    await using client = await startClient(nodes[0].address);
    await client.cluster.joined();
    const older = await startNode(release, { contacts: [nodes[0].address] }, onTestFinished);
    await eachSeesAll([...nodes, older]);
    await expect.poll(() => client.cluster.situation.message).toContain(`${older.address} runs an older release`);
    expect(await older.leave()).toEqual([]);
    await expect.poll(() => client.cluster.situation.code).toBe("UP");
  });
});
