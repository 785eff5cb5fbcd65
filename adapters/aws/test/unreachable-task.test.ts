import { expect, it, vi } from "vitest";
import { ecsDiscovery } from "../src/index.js";
import { CLUSTER_ARN, taskArn } from "./support/account.js";
import { AwsServer } from "./support/aws-server.js";

it.each([
  ["this task runs on ECS Anywhere", "mi-1"],
  ["no container of this task maps TCP port 7337", "i-1"],
])("a node gets no address if %s", async (why, machine) => {
  await using server = await AwsServer.start();
  vi.stubEnv("ECS_CONTAINER_METADATA_URI_V4", `${server.access.url}/v4/own`);
  server.metadata.set("/v4/own", { Networks: [{ NetworkMode: "bridge", IPv4Addresses: ["172.17.0.2"] }] });
  server.metadata.set("/v4/own/task", { Cluster: CLUSTER_ARN, TaskARN: taskArn("own"), Family: "orders" });
  server.account.launch({ id: "i-1", address: "10.0.0.1" });
  server.account.run({ id: "own", service: "orders", machine });
  await using discovery = ecsDiscovery({ ...server.access, cluster: "shop", service: "orders" });
  const hints = discovery.addressHints?.({ port: 7337, signal: new AbortController().signal });
  await expect(hints).rejects.toMatchObject({ code: "MISCONFIGURED", message: expect.stringContaining(why) });
});
