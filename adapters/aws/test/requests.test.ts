import { formatEndpoint } from "@rollcall/core";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type AwsOptions, cloudMapDiscovery, ec2Discovery, ecsDiscovery } from "../src/index.js";
import { refusal } from "./support/account.js";
import { AwsServer, FAKE_KEY } from "./support/aws-server.js";

let server: AwsServer;
beforeEach(async () => {
  server = await AwsServer.start();
});
afterEach(() => server[Symbol.asyncDispose]());

const ecs = (options: AwsOptions = {}) => ecsDiscovery({ ...server.access, cluster: "shop", family: "a", ...options });

it("ec2Discovery lists the instances with all tags that are not stopping, from all pages", async () => {
  // API_InstanceState
  const states = ["pending", "running", "shutting-down", "terminated", "stopping", "stopped"];
  const tags = { cluster: "orders", stage: "live" };
  server.account.launch(
    ...states.map((state, n) => ({ id: `i-${n}`, address: `10.0.0.${n + 1}`, state, tags })),
    { id: "i-6", address: "fd00::6", tags: { ...tags, stage: "canary" } },
    { id: "i-7", address: "10.0.0.8", tags: { cluster: "orders" } },
  );
  server.account.pageSize = 1;
  const listing = await ec2Discovery({ ...server.access, tags: { ...tags, stage: ["live", "canary"] } }).lookup();
  expect(listing.map(formatEndpoint).sort()).toEqual(["10.0.0.1:7337", "10.0.0.2:7337", "[fd00::6]:7337"]);
});

it("what AWS lists without an address, or does not list, is reported by its name", async () => {
  const problems: string[] = [];
  const report = ({ message }: Error) => void problems.push(message);
  const tags = { cluster: "orders" };
  server.account.launch({ id: "i-1", address: "10.0.0.1", tags }, { id: "i-2", address: "", tags });
  for (let n = 0; n <= 1_000; n++) {
    const Attributes = n === 0 ? {} : { AWS_INSTANCE_CNAME: `node-${n}.example` };
    server.account.instances.set(`${n}`, { service: "a", InstanceId: `task-${n}`, Attributes });
  }
  await ec2Discovery({ ...server.access, tags }).lookup({ report });
  await cloudMapDiscovery({ ...server.access, namespace: "shop.local", service: "a" }).lookup({ report });
  const expected = ["i-2 has no private address", "a may have more instances", "task-0 has no attribute"];
  expect(problems).toEqual(expected.map((text) => expect.stringContaining(text)));
});

it("cloudMapDiscovery lists instances of two services that have the same id", async () => {
  for (const [at, service] of ["a", "b"].entries()) {
    server.account.instances.set(service, {
      service,
      InstanceId: "1",
      Attributes: { AWS_INSTANCE_IPV4: `10.0.0.${at}` },
    });
  }
  const listing = await cloudMapDiscovery({ ...server.access, namespace: "shop.local", service: ["a", "b"] }).lookup();
  expect(listing.map(({ id }) => id)).toEqual(["a/1", "b/1"]);
});

// The attributes are those of API_RegisterInstance.
it("cloudMapDiscovery lists more than 100 instances, also unhealthy ones, and port replaces theirs", async () => {
  for (let n = 1; n <= 150; n++) {
    const Attributes = { AWS_INSTANCE_IPV4: `10.0.0.${n}`, AWS_INSTANCE_PORT: "8080", zone: "b", ready: "true" };
    server.account.instances.set(`${n}`, { service: "a", InstanceId: `${n}`, HealthStatus: "UNHEALTHY", Attributes });
  }
  const listing = await cloudMapDiscovery({
    ...server.access,
    namespace: "shop.local",
    service: "a",
    port: 9,
  }).lookup();
  expect(listing).toHaveLength(150);
  expect(listing).toContainEqual({ id: "1", host: "10.0.0.1", port: 9, metadata: { zone: "b", ready: "false" } });
});

it("cloudMapDiscovery uses defaultPort only for instances without a port", async () => {
  for (const [n, own] of [{ AWS_INSTANCE_PORT: "8080" }, {}].entries()) {
    const Attributes = { AWS_INSTANCE_IPV4: `10.0.0.${n}`, ...own };
    server.account.instances.set(`${n}`, { service: "a", InstanceId: `${n}`, HealthStatus: "HEALTHY", Attributes });
  }
  const discovery = cloudMapDiscovery({ ...server.access, namespace: "shop.local", service: "a", defaultPort: 9 });
  expect(await discovery.lookup()).toMatchObject([{ port: 8080 }, { port: 9 }]);
});

it("credentials that the server calls expired are fetched again within the lookup", async () => {
  let sessionToken = "first";
  server.authorize = (token) => {
    if (token !== sessionToken) throw refusal("ExpiredTokenException");
  };
  const discovery = ecs({ credentials: () => ({ ...FAKE_KEY, sessionToken }) });
  await discovery.lookup();
  sessionToken = "second";
  expect(await discovery.lookup()).toEqual([]);
});

// The names are those of the page CommonErrors of ECS, and of API_ListTasks.
it.each([
  ["ExpiredTokenException", 400, "UNAUTHENTICATED", true, "Renew"],
  ["InvalidSignatureException", 400, "UNAUTHENTICATED", false, "clock"],
  ["AccessDeniedException", 400, "FORBIDDEN", false, "Allow ecs:ListTasks"],
  ["ClusterNotFoundException", 400, "MISCONFIGURED", true, "region"],
  ["ServerException", 500, "UNAVAILABLE", true, "ecs:ListTasks"],
  ["ThrottlingException", 400, "UNAVAILABLE", true, "rate limit"],
  ["ForeignBody", 200, "INVALID_RESPONSE", true, "has no taskArns"],
])("%s with status %i is %s", async (name, status, code, retryable, advice) => {
  server.account.before = () => {
    throw refusal(name, name, status);
  };
  const error = { code, retryable, message: expect.stringContaining(advice) };
  await expect(
    ecs({ timeoutMs: 120_000, ...(name.startsWith("Throttling") && frozen) }).lookup(),
  ).rejects.toMatchObject(error);
});

/** The first backoff is longer than the timeout, which never passes. */
const frozen = { timeoutMs: 100, clock: { now: () => 0, schedule: () => ({ cancel() {} }) } };

it("a missing region and missing credentials are errors that say what to set", async () => {
  await expect(ecs({ region: undefined }).lookup()).rejects.toThrow("Set region or AWS_REGION");
  await expect(ecs({ credentials: undefined }).lookup()).rejects.toThrow("Give the task or instance a role");
});

it.each([
  ["tags", () => ec2Discovery({ ...server.access, tags: {} })],
  ["tags", () => ec2Discovery({ ...server.access, tags: { cluster: undefined as never } })],
  ["service", () => ecsDiscovery({ ...server.access, service: [] })],
  ["region", () => ecs({ client: server.account.client })],
  ["ec2Client", () => ecsDiscovery({ ...server.access, ec2Client: server.account.client })],
  ["namespace", () => cloudMapDiscovery({ ...server.access, service: "a" } as never)],
])("a wrong option %s is refused at construction", (name, create) => {
  expect(create).toThrow(expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(name) }));
});
