import { ecsDiscovery } from "@rollcall/aws";
import { ClusterSystem } from "@rollcall/cluster";
import { faultProxy } from "@rollcall/conformance";
import { expect, it, onTestFinished } from "vitest";
import { CLUSTER_ARN, taskArn } from "../../../adapters/aws/test/support/account.ts";
import { AwsServer } from "../../../adapters/aws/test/support/aws-server.ts";
import { freePort } from "../../harness/ports.ts";

it("three tasks in bridge mode advertise their mapped ports, and form a cluster", async () => {
  const server = await AwsServer.start();
  onTestFinished(() => server[Symbol.asyncDispose]());
  server.account.launch({ id: "i-1", address: "127.0.0.1" });
  const systems: ClusterSystem[] = [];
  const mapped: number[] = [];
  for (const id of ["a", "b", "c"]) {
    const port = await freePort();
    const mapping = await faultProxy({ port });
    onTestFinished(() => mapping[Symbol.asyncDispose]());
    mapped.push(mapping.port);
    server.account.run({ id, family: "orders", machine: "i-1", hostPort: mapping.port });
    const Ports = [{ ContainerPort: port, HostPort: mapping.port }];
    server.metadata.set(`/${id}`, { Networks: [{ NetworkMode: "bridge", IPv4Addresses: ["172.17.0.2"] }], Ports });
    server.metadata.set(`/${id}/task`, { Cluster: CLUSTER_ARN, TaskARN: taskArn(id), Family: "orders" });
    process.env.ECS_CONTAINER_METADATA_URI_V4 = `${server.access.url}/${id}`;
    const system = await ClusterSystem.start("orders", (settings) => {
      settings.node.host = "auto";
      settings.node.port = port;
      settings.node.bindHost = "127.0.0.1";
      settings.secret = "a secret of this test, and of nothing else";
      settings.discovery = ecsDiscovery(server.access);
    });
    onTestFinished(() => system[Symbol.asyncDispose]());
    systems.push(system);
  }
  const views = () =>
    systems.map(({ cluster }) =>
      cluster.membership
        .withStatus("up")
        .map(({ node }) => node.port)
        .sort(),
    );
  await expect.poll(views).toEqual(systems.map(() => mapped.toSorted()));
});
