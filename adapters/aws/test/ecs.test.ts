import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EC2Client } from "@aws-sdk/client-ec2";
import { ECSClient } from "@aws-sdk/client-ecs";
import { type DiscoveryError, formatEndpoint, type ServiceDiscovery } from "@rollcall/core";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { cloudMapDiscovery, type EcsDiscoveryOptions, ecsDiscovery } from "../src/index.js";
import { type Account, CLUSTER_ARN, taskArn } from "./support/account.js";
import { AwsServer } from "./support/aws-server.js";

let server: AwsServer;
let account: Account;
beforeEach(async () => {
  server = await AwsServer.start();
  ({ account } = server);
});
afterEach(() => server[Symbol.asyncDispose]());

const service = "orders";
const ecs = (options: EcsDiscoveryOptions = { service }) =>
  ecsDiscovery({ ...server.access, cluster: "shop", ...options });
const listed = async (discovery: ServiceDiscovery) => (await discovery.lookup()).map(formatEndpoint).sort();
const actions = () => account.requests.splice(0).map(({ action }) => action);

describe("ecsDiscovery", () => {
  it("reads all pages, and describes 100 tasks with a request", async () => {
    for (let n = 1; n <= 250; n++) account.run({ id: `t${n}`, service, address: `10.0.0.${n}` });
    const discovery = ecs();
    expect(await listed(discovery)).toHaveLength(250);
    expect(actions().filter((action) => action === "DescribeTasks")).toHaveLength(3);
    account.tasks.delete("t1");
    expect(await listed(discovery)).not.toContain("10.0.0.1:7337");
  });

  it("lists several services and the tasks without a service, each task once", async () => {
    account.run(
      { id: "a", service: "blue", family: "job", address: "10.0.0.1" },
      { id: "b", service: "green", address: "fd00::2" },
      { id: "c", family: "job", address: "10.0.0.3" },
      { id: "d", service: "other", address: "10.0.0.4" },
    );
    const discovery = ecs({ service: ["blue", "green"], family: "job", port: 9 });
    expect(await listed(discovery)).toEqual(["10.0.0.1:9", "10.0.0.3:9", "[fd00::2]:9"]);
  });

  it("reports a deleted service once and lists the others, and fails if nothing is left", async () => {
    account.run({ id: "a", service: "green", address: "10.0.0.1" });
    account.deleted.add("blue");
    const [discovery, report] = [ecs({ service: ["blue", "green"] }), vi.fn<(problem: DiscoveryError) => void>()];
    for (const _ of [1, 2]) expect(await discovery.lookup({ report })).toHaveLength(1);
    expect(report.mock.calls).toMatchObject([[{ message: expect.stringContaining("no service blue") }]]);
    await expect(ecs({ service: "blue" }).lookup()).rejects.toMatchObject({ code: "MISCONFIGURED", retryable: true });
  });

  // The states are those of the page task-lifecycle-explanation of the developer guide. API_HealthCheck: a task
  // without a health check is UNKNOWN for ever.
  it("lists a task while it can run, as ready unless it is starting, unhealthy or stopping", async () => {
    const discovery = ecs();
    const at = async (task: object) => {
      account.run({ id: "a", service, address: "10.0.0.1", machine: "i-1", ...task });
      return (await discovery.lookup()).map(({ metadata }) => metadata?.ready);
    };
    account.launch({ id: "i-1", address: "10.0.9.9" });
    expect(await at({ lastStatus: "PROVISIONING", address: "" })).toEqual([]);
    expect(await at({ lastStatus: "PENDING" })).toEqual(["false"]);
    expect(await at({})).toEqual(["true"]);
    expect(await at({ healthStatus: "UNHEALTHY" })).toEqual(["false"]);
    expect(await at({ healthStatus: "HEALTHY" })).toEqual(["true"]);
    for (const lastStatus of ["RUNNING", "DEACTIVATING", "STOPPING"]) {
      expect(await at({ desiredStatus: "STOPPED", lastStatus })).toEqual(["false"]);
    }
    expect(await at({ desiredStatus: "STOPPED", lastStatus: "DEPROVISIONING" })).toEqual([]);
    actions();
    await discovery.lookup();
    expect(actions()).toEqual(["ListTasks"]);
  });

  it("lists the availability zone of a task as zone", async () => {
    account.run({ id: "a", service, address: "10.0.0.1", zone: "eu-west-1b" });
    expect(await ecs().lookup()).toMatchObject([{ metadata: { zone: "eu-west-1b" } }]);
  });

  it.each([
    [{ machine: "mi-1", hostPort: 1 }, "task b runs on ECS Anywhere"],
    [{ machine: "i-gone", hostPort: 1 }, "task b runs on an instance that EC2 does not list"],
    [{ address: "" }, "task b has no address"],
  ])("reports the running task %j, and fails if no other is left", async (task, reason) => {
    account.run({ id: "a", service, address: "10.0.0.1" }, { id: "b", service, ...task });
    const [message, report] = [expect.stringContaining(reason), vi.fn()];
    expect(await ecs().lookup({ report })).toHaveLength(1);
    expect(report.mock.calls).toMatchObject([[{ code: "MALFORMED_RECORD", message }]]);
    account.tasks.delete("a");
    await expect(ecs().lookup()).rejects.toMatchObject({ code: "INVALID_RESPONSE", message });
  });

  it("leaves out tasks that stop or vanish between the list and the description", async () => {
    account.run(...[1, 2, 3].map((n) => ({ id: `t${n}`, service, address: `10.0.0.${n}` })));
    account.before = (action) => {
      if (action !== "DescribeTasks") return;
      account.tasks.delete("t1");
      account.run({ id: "t2", address: "10.0.0.2", desiredStatus: "STOPPED", lastStatus: "STOPPED" });
    };
    expect(await listed(ecs())).toEqual(["10.0.0.3:7337"]);
  });

  it("lists the instance and the mapped port in bridge mode, although another instance is gone", async () => {
    account.launch({ id: "i-1", address: "10.0.0.1" });
    account.run(
      { id: "a", service, machine: "i-1", hostPort: 32_768 },
      { id: "b", service, machine: "i-1", lastStatus: "PENDING" },
      { id: "c", service, machine: "i-gone", hostPort: 32_768 },
    );
    const discovery = ecs();
    expect(await listed(discovery)).toEqual(["10.0.0.1:32768"]);
    account.tasks.delete("c");
    account.run({ id: "b", service, machine: "i-1", hostPort: 32_769 });
    actions();
    expect(await listed(discovery)).toEqual(["10.0.0.1:32768", "10.0.0.1:32769"]);
    expect(actions()).toEqual(["ListTasks", "DescribeTasks"]);
  });

  it("finds the port in a mapped range", async () => {
    account.launch({ id: "i-1", address: "10.0.0.1" });
    account.run({ id: "a", service, machine: "i-1", hostPortRange: "41000-41010" });
    expect(await listed(ecs())).toEqual(["10.0.0.1:41007"]);
  });

  it("names the port that no task maps, or the task that does not map it", async () => {
    account.launch({ id: "i-1", address: "10.0.0.1" });
    account.run({ id: "a", service, machine: "i-1" });
    await expect(ecs().lookup()).rejects.toThrow("no task maps TCP port 7337");
    account.run({ id: "b", service, machine: "i-1", hostPort: 1 });
    const report = vi.fn();
    await ecs().lookup({ report });
    const message = expect.stringContaining("task a does not map TCP port 7337. Add it to portMappings");
    expect(report.mock.calls).toMatchObject([[{ code: "MALFORMED_RECORD", message }]]);
  });

  it("uses the clients of the program, and creates none beside them", async () => {
    account.launch({ id: "i-1", address: "10.0.0.1" });
    account.run({ id: "a", service, machine: "i-1", hostPort: 1 });
    const { url: endpoint, ...config } = server.access;
    const [client, ec2Client] = [new ECSClient({ endpoint, ...config }), new EC2Client({ endpoint, ...config })];
    const destroy = vi.spyOn(client, "destroy");
    const discovery = ecsDiscovery({ client, ec2Client, cluster: "shop", service });
    expect(await listed(discovery)).toEqual(["10.0.0.1:1"]);
    await discovery[Symbol.asyncDispose]();
    expect(destroy).not.toHaveBeenCalled();
    await expect(ecsDiscovery({ client, cluster: "shop", service }).lookup()).rejects.toThrow("Set ec2Client");
  });
});

// The documents are those of the pages task-metadata-endpoint-v4-response and container-metadata of the developer guide.
describe("in a task", () => {
  const hintsOf = (discovery: ServiceDiscovery) =>
    discovery.addressHints?.({ port: 7337, signal: new AbortController().signal });
  const cloudMap = () => cloudMapDiscovery({ ...server.access, namespace: "shop.local", service });
  const Ports = [{ ContainerPort: 7337, Protocol: "tcp", HostPort: 32_768 }];

  function enter(NetworkMode: string, more: object = {}): void {
    vi.stubEnv("ECS_CONTAINER_METADATA_URI_V4", `${server.access.url}/v4/own`);
    server.metadata.set("/v4/own", { Networks: [{ NetworkMode, IPv4Addresses: ["172.17.0.2"] }], ...more });
    server.metadata.set("/v4/own/task", { Cluster: CLUSTER_ARN, TaskARN: taskArn("own"), Family: "orders" });
    account.launch({ id: "i-1", address: "10.0.0.1" });
  }

  it("the cluster and the family are those of the task, and outside one the error names the option", async () => {
    account.run({ id: "a", family: "orders", address: "10.0.0.1" }, { id: "b", family: "x", address: "10.0.0.2" });
    await expect(ecsDiscovery(server.access).lookup()).rejects.toThrow("not in an ECS task. Set cluster.");
    await expect(ecs({}).lookup()).rejects.toThrow("Set service or family.");
    expect(await hintsOf(ecs())).toEqual({});
    enter("awsvpc");
    expect(await listed(ecsDiscovery(server.access))).toEqual(["10.0.0.1:7337"]);
  });

  it("the node has the address of the task's interface, without a request to the API", async () => {
    enter("awsvpc");
    for (const discovery of [ecs(), cloudMap()]) expect(await hintsOf(discovery)).toEqual({ host: "172.17.0.2" });
    expect(actions()).toEqual([]);
  });

  it.each([
    ["bridge", { Ports }, {}, 32_768],
    ["bridge", {}, { hostPort: 32_769 }, 32_769],
    ["host", {}, {}, 7337],
  ])("the node has the address of the instance in the mode %s with %j", async (mode, container, task, port) => {
    enter(mode, container);
    await expect(hintsOf(ecs())).rejects.toMatchObject({ code: "UNAVAILABLE" });
    account.run({ id: "own", machine: "i-1", lastStatus: "PENDING", ...task });
    expect(await hintsOf(ecs())).toEqual({ host: "10.0.0.1", port });
  });

  it("cloudMapDiscovery waits for the container metadata file in bridge mode", async () => {
    enter("bridge", { Ports });
    await expect(hintsOf(cloudMap())).rejects.toThrow("ECS_ENABLE_CONTAINER_METADATA=true");
    const folder = mkdtempSync(join(tmpdir(), "rollcall-aws-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, "metadata.json");
    vi.stubEnv("ECS_CONTAINER_METADATA_FILE", file);
    writeFileSync(file, JSON.stringify({ HostPrivateIPv4Address: "10.0.0.1" }));
    await expect(hintsOf(cloudMap())).rejects.toThrow("no mapping for port 7337");
    writeFileSync(file, JSON.stringify({ HostPrivateIPv4Address: "10.0.0.1", PortMappings: Ports }));
    expect(await hintsOf(cloudMap())).toEqual({ host: "10.0.0.1", port: 32_768 });
  });

  it("an endpoint that fails gives an error, not another address", async () => {
    enter("awsvpc");
    server.metadata.clear();
    await expect(hintsOf(ecs())).rejects.toThrow(/task metadata.*status 404/);
  });
});
