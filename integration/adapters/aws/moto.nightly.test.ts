import { EC2 } from "@aws-sdk/client-ec2";
import { ECS } from "@aws-sdk/client-ecs";
import { ServiceDiscovery } from "@aws-sdk/client-servicediscovery";
import { cloudMapDiscovery, ec2Discovery, ecsDiscovery } from "@rollcall/aws";
import { afterAll, describe, expect, it } from "vitest";
import { FAKE_KEY, leaveAws } from "../../../adapters/aws/test/support/aws-server.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findMoto, startMoto } from "../../harness/servers/http/moto.ts";

leaveAws();
const moto = await findServer("moto", findMoto);
const server = moto && (await startMoto(moto));
afterAll(() => server?.process[Symbol.asyncDispose]());

// moto is a second reading of the references. It ignores `serviceName` in ListTasks, and has no port mappings.
describe.skipIf(!server)("with moto", () => {
  const access = { url: server?.url ?? "http://127.0.0.1:1", region: "eu-west-1", credentials: FAKE_KEY };
  const config = { endpoint: access.url, region: access.region, credentials: { ...FAKE_KEY } };
  const ec2 = new EC2(config);

  it("ec2Discovery lists the tagged instances, without those that are stopped or terminated", async () => {
    const launch = async (Value: string, count: number) => {
      const TagSpecifications = [{ ResourceType: "instance" as const, Tags: [{ Key: "cluster", Value }] }];
      const input = { ImageId: "ami-12345678", MinCount: count, MaxCount: count, TagSpecifications };
      return (await ec2.runInstances(input)).Instances ?? [];
    };
    expect(await ec2Discovery({ ...access, tags: { cluster: "none" } }).lookup()).toEqual([]);
    const [running, stopped, terminated] = await launch("orders-1", 3);
    await launch("billing", 1);
    await ec2.stopInstances({ InstanceIds: [String(stopped?.InstanceId)] });
    await ec2.terminateInstances({ InstanceIds: [String(terminated?.InstanceId)] });
    await using discovery = ec2Discovery({ ...access, tags: { cluster: "orders-*" } });
    const metadata = { zone: running?.Placement?.AvailabilityZone, "tag:cluster": "orders-1" };
    expect(await discovery.lookup()).toEqual([
      { id: running?.InstanceId, host: running?.PrivateIpAddress, port: 7337, metadata },
    ]);
    const filters = { "private-ip-address": String(running?.PrivateIpAddress) };
    expect(await ec2Discovery({ ...access, filters }).lookup()).toMatchObject([{ id: running?.InstanceId }]);
  });

  it("ecsDiscovery lists the Fargate tasks of a family until they are stopped", async () => {
    const [ecs, cluster, family] = [new ECS(config), "shop", "orders"];
    await ecs.createCluster({ clusterName: cluster });
    const containerDefinitions = [{ name: "orders", image: "orders", memory: 512 }];
    await ecs.registerTaskDefinition({ family, networkMode: "awsvpc", containerDefinitions });
    const VpcId = (await ec2.createVpc({ CidrBlock: "10.0.0.0/16" })).Vpc?.VpcId;
    await ec2.modifyVpcAttribute({ VpcId, EnableDnsHostnames: { Value: true } });
    const { Subnet } = await ec2.createSubnet({ VpcId, CidrBlock: "10.0.1.0/24" });
    const networkConfiguration = { awsvpcConfiguration: { subnets: [String(Subnet?.SubnetId)] } };
    const input = { cluster, taskDefinition: family, launchType: "FARGATE" as const, count: 2, networkConfiguration };
    const { tasks = [] } = await ecs.runTask(input);
    await using discovery = ecsDiscovery({ ...access, cluster, family });
    const { NetworkInterfaces = [] } = await ec2.describeNetworkInterfaces({
      Filters: [{ Name: "vpc-id", Values: [String(VpcId)] }],
    });
    const hosts = NetworkInterfaces.map(({ PrivateIpAddress }) => PrivateIpAddress);
    expect((await discovery.lookup()).map(({ host }) => host).sort()).toEqual(hosts.sort());
    await ecs.stopTask({ cluster, task: tasks[0]?.taskArn });
    expect((await discovery.lookup()).map(({ id }) => id)).toEqual([tasks[1]?.taskArn?.split("/").at(-1)]);
    await expect(ecsDiscovery({ ...access, cluster: "unknown", family }).lookup()).rejects.toThrow("ClusterNotFound");
  });

  it("cloudMapDiscovery lists a service in a namespace without DNS, as Service Connect creates it", async () => {
    const cloudMap = new ServiceDiscovery(config);
    await cloudMap.createHttpNamespace({ Name: "shop" });
    const NamespaceId = (await cloudMap.listNamespaces({})).Namespaces?.[0]?.Id;
    const { Service } = await cloudMap.createService({ Name: "orders", NamespaceId });
    const Attributes = { AWS_INSTANCE_IPV4: "10.0.0.7", AWS_INSTANCE_PORT: "7000", stage: "live" };
    await cloudMap.registerInstance({ ServiceId: Service?.Id, InstanceId: "a", Attributes });
    await using discovery = cloudMapDiscovery({ ...access, namespace: "shop", service: "orders" });
    expect(await discovery.lookup()).toEqual([{ id: "a", host: "10.0.0.7", port: 7000, metadata: { stage: "live" } }]);
  });
});
