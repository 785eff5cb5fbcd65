import { ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { managementServer } from "@rollcall/management";
import { expect, it } from "vitest";
import { rollcall, startCluster } from "../support/live-node.js";

it("the commands do not count a client as a member when they ask that client", async () => {
  const { systems } = await startCluster(1);
  await using client = await ClusterSystem.start("orders", (settings) => {
    settings.client = true;
    settings.discovery = inMemoryDiscovery([systems[0].cluster.self.address]);
  });
  await client.cluster.joined();
  const { url } = await managementServer(client, { port: 0 });
  expect((await rollcall(["members", "--url", url])).out).toContain("orders has 1 member.");
  expect((await rollcall(["explain", "--url", url])).out).toContain("is a client and knows 1 member.");
  expect((await rollcall(["members", "--wait", "2", "--timeout", "0", "--url", url])).out).toContain("Only 1 of 2");
});
