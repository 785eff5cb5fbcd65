import { wallTime } from "@rollcall/core/adapter";
import { VirtualClock } from "@rollcall/testkit";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { sendEndlessBody } from "../../../packages/core/test/support/endless-body.js";
import { type AwsOptions, cloudMapDiscovery, ec2Discovery, ecsDiscovery } from "../src/index.js";
import { CLUSTER_ARN, refusal, taskArn } from "./support/account.js";
import { AwsServer } from "./support/aws-server.js";

let server: AwsServer;
beforeEach(async () => {
  server = await AwsServer.start();
});
afterEach(() => server[Symbol.asyncDispose]());

const PAGE = "<html><body>This site is blocked<br></body></html>";

describe.each([
  ["ecsDiscovery", ecsDiscovery, { cluster: "shop", family: "a" }],
  ["ec2Discovery", ec2Discovery, { tags: { cluster: "a" } }],
  ["cloudMapDiscovery", cloudMapDiscovery, { namespace: "shop.local", service: "a" }],
])("%s", (_name, factory, selector) => {
  const create = (options: AwsOptions = {}) => factory({ ...server.access, ...selector, ...options } as never);

  // AwsSdkSigV4Signer of the SDK takes the offset from the header Date, and keeps it in the client.
  it("works on a machine whose clock is ten minutes behind", async () => {
    const now = () => Date.now() + 600_000;
    let requests = 0;
    server.intercept = ({ headers }, response) => {
      requests++;
      response.setHeader("date", new Date(now()).toUTCString());
      const signedAt = Date.parse(String(headers["x-amz-date"]).replace(/(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:"));
      server.authorize = (_token, isEc2) => {
        if (now() - signedAt > 300_000) throw refusal(isEc2 ? "RequestExpired" : "InvalidSignatureException");
      };
    };
    const discovery = create();
    for (const _ of [1, 2]) expect(await discovery.lookup()).toEqual([]);
    expect(requests).toBe(3);
  });

  // TaskARN is on the page task-metadata-endpoint-v4-response of the developer guide.
  it("takes the region from the ARN of its task, unless the SDK has one", async () => {
    vi.stubEnv("ECS_CONTAINER_METADATA_URI_V4", `${server.access.url}/v4`);
    server.metadata.set("/v4/task", { Cluster: CLUSTER_ARN, TaskARN: taskArn("own"), Family: "a" });
    const regions: unknown[] = [];
    server.intercept = ({ headers }) => void regions.push(headers.authorization?.split("/")[2]);
    await create({ region: undefined }).lookup();
    vi.stubEnv("AWS_REGION", "us-east-2");
    await create({ region: undefined }).lookup();
    expect(regions).toEqual(["eu-west-1", "us-east-2"]);
  });

  it.each([
    [403, PAGE, "MISCONFIGURED"],
    [407, "", "MISCONFIGURED"],
    [404, '{"error":"no route"}', "MISCONFIGURED"],
    [502, PAGE, "UNAVAILABLE"],
  ])("names the status %i of a response that is not from AWS", async (status, body, code) => {
    server.intercept = (_request, response) => void response.writeHead(status).end(body);
    const message = expect.stringContaining(`status ${status}: the response is not one of this API`);
    await expect(create().lookup()).rejects.toMatchObject({ code, message });
  });

  it("stops reading an endless response", async () => {
    server.intercept = (_request, response) => sendEndlessBody(response);
    const message = expect.stringContaining("more than 128 MiB");
    await expect(create().lookup()).rejects.toMatchObject({ code: "INVALID_RESPONSE", message });
  });

  it.each([
    [429, "a page", () => "120"],
    [503, "a page", (now: number) => new Date(now + 120_000).toUTCString()],
    [503, "cut off", () => "120"],
  ])("waits for Retry-After of the status %i, although the body is %s", async (status, body, retryAfter) => {
    const clock = new VirtualClock();
    server.intercept = (_request, response) => {
      server.intercept = () => {};
      response.writeHead(status, { "retry-after": retryAfter(wallTime(clock)) });
      if (body === "a page") response.end(PAGE);
      else response.write("<html>", () => response.destroy());
    };
    const discovery = create({ clock });
    const failure = { code: "UNAVAILABLE", message: expect.stringMatching(`status ${status}.*Retry-After`) };
    await expect(discovery.lookup()).rejects.toMatchObject(failure);
    await clock.advance(90_000);
    await expect(discovery.lookup()).rejects.toMatchObject(failure);
    await clock.advance(30_000);
    expect(await discovery.lookup()).toEqual([]);
  });
});
