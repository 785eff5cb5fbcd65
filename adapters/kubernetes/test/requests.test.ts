import type { VersionedValues } from "@rollcall/core/lease";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { VirtualClock } from "../../../packages/testkit/src/virtual-clock.js";
import { ApiRequests, textOf } from "../src/api/api-requests.js";
import { kubernetesDiscovery, kubernetesLease } from "../src/index.js";
import { LEASES } from "../src/lease/lease-objects.js";
import { type Received, scriptedServer } from "./support/scripted-server.js";

type Script = Parameters<typeof scriptedServer>;

const list = (metadata: object = {}) =>
  [200, { metadata: { resourceVersion: "7", ...metadata }, items: null }] as const;
const until = (holds: () => boolean) => vi.waitUntil(holds, { interval: 1, timeout: 60_000 });

describe("a discovery", () => {
  async function open(...script: Script) {
    const { kubeconfig, received, url } = await scriptedServer(...script);
    const clock = new VirtualClock();
    const discovery = kubernetesDiscovery({ labelSelector: "a", kubeconfig, clock, random: () => 0.5 });
    onTestFinished(() => discovery[Symbol.asyncDispose]());
    return { clock, discovery, received, url };
  }
  const PODS = "GET /api/v1/namespaces/shop/pods?labelSelector=a";

  it("lists pages in the namespace of the context, which its description then names", async () => {
    const { clock, discovery, received, url } = await open(list({ continue: "next" }), list({ continue: "" }));
    expect(await discovery.lookup()).toEqual([]);
    expect(received.map(({ line }) => line)).toEqual([`${PODS}&limit=500`, `${PODS}&limit=500&continue=next`]);
    expect(discovery.describeQuery?.()).toMatch(new RegExp(`${url}.* in the namespace shop`));
    expect(clock.pending).toBe(0);
  });

  it("fails if the pages expire twice", async () => {
    const { discovery } = await open([410], [410, { message: "too old" }]);
    const message = expect.stringMatching(/read to the end.*too old/);
    await expect(discovery.lookup()).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message,
      cause: { message: "too old" },
    });
  });

  it("checks the server between two watches, whose duration random shortens", async () => {
    const bookmark = { type: "BOOKMARK", object: { metadata: { resourceVersion: "8" } } };
    const { discovery, received } = await open(list(), [200, bookmark], list(), [403]);
    await expect(Array.fromAsync(discovery.subscribe())).rejects.toThrow("to watch pods");
    const watch = (version: number) =>
      `${PODS}&watch=true&allowWatchBookmarks=true&resourceVersion=${version}&timeoutSeconds=19`;
    const probe = `${PODS}&limit=1&fieldSelector=metadata.name%3Drollcall-probe`;
    expect(received.slice(1).map(({ line }) => line)).toEqual([watch(7), probe, watch(8)]);
  });

  it.each<[Script[number], string]>([
    [[200, "[-]etcd failed"], "UNAVAILABLE"],
    [[200, "[+]etcd ok"], "TIMED_OUT"],
    [undefined, "TIMED_OUT"],
  ])("whose list times out asks whether the server has lost etcd, and takes %j for %s", async (readiness, code) => {
    const { clock, discovery, received } = await open(undefined, readiness);
    const outcome = discovery.lookup().catch((error) => error);
    await until(() => received.length === 1);
    await clock.advance(10_000);
    await until(() => received.length === 2);
    if (readiness === undefined) await clock.advance(3_000);
    expect(await outcome).toMatchObject({ code, adapter: "kubernetes(a)" });
    expect(received[1]?.line).toBe("GET /readyz?exclude=etcd-readiness");
  });

  it("fails if the version of a new listing has expired, too, unless a watch has worked in between", async () => {
    const bookmark = { type: "BOOKMARK", object: { metadata: { resourceVersion: "8" } } };
    const { discovery, received } = await open(list(), [410], list(), [200, bookmark], list(), [410], list(), [410]);
    await expect(Array.fromAsync(discovery.subscribe())).rejects.toThrow("before it could be watched");
    expect(received).toHaveLength(8);
  });

  it.each([{ object: {} }, { type: "ADDED" }])("fails on the event %j, and quotes it", async (event) => {
    const { discovery } = await open(list(), [200, event]);
    const message = expect.stringContaining(`watch pods: ${JSON.stringify(JSON.stringify(event))}`);
    await expect(Array.fromAsync(discovery.subscribe())).rejects.toMatchObject({ code: "INVALID_RESPONSE", message });
  });

  it("sends no request during a long Retry-After, and says how long that lasts", async () => {
    const { clock, discovery, received } = await open([429, {}, { "retry-after": "60" }]);
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await clock.advance(500);
    await expect(discovery.lookup()).rejects.toThrow(/429.*retry in 60 s/);
    expect(received).toHaveLength(1);
  });
});

it("a request has the headers of its connection, and is repeated once with renewed credentials", async () => {
  const { received, url } = await scriptedServer([401], [401]);
  const renew = async () => ({ url, source: "", auth: "me:sesame" });
  const load = async () => ({ url, source: "", token: "old", headers: { "impersonate-user": ["you"] }, renew });
  const clock = new VirtualClock();
  using requests = new ApiRequests({ name: "k8s", load, resource: LEASES, clock, timeoutMs: 1_000, maxDelayMs: 0 });
  const asked = await requests.asking("update");
  const { status, body } = await requests.send(
    asked,
    { method: "PUT", object: "a", body: { b: "ä" } },
    new AbortController().signal,
  );
  await textOf(body, asked);
  const common = { line: "PUT /apis/coordination.k8s.io/v1/namespaces/default/leases/a", body: { b: "ä" } };
  const types = { accept: "application/json", "content-type": "application/json" };
  expect([status, clock.pending]).toEqual([401, 0]);
  expect(received).toMatchObject([
    { ...common, headers: { ...types, authorization: "Bearer old", "impersonate-user": "you" } },
    { ...common, headers: { ...types, authorization: `Basic ${btoa("me:sesame")}` } },
  ]);
});

describe("a lease", () => {
  async function open(...script: Script) {
    const { kubeconfig, received } = await scriptedServer(...script);
    const lease = kubernetesLease({ service: "orders", kubeconfig, clock: new VirtualClock() });
    onTestFinished(() => lease[Symbol.asyncDispose]());
    const lines = () => received.map(({ line }) => line.replace("/apis/coordination.k8s.io/v1/namespaces/shop/", ""));
    return { lease, lines, received, values: lease.values as VersionedValues };
  }
  const MISSING = [404, { details: { name: "orders.list" } }] as const;
  const echo = ({ body }: Received) => [201, body] as const;
  const stored = (version: string, resourceVersion = "1") => {
    const annotations = { other: "kept", "rollcall/value": "old", "rollcall/version": version };
    return [200, { metadata: { name: "orders.list", resourceVersion, annotations }, spec: {} }] as const;
  };

  it("checks each permission with a dry run", async () => {
    const { lease, lines, received } = await open([404], [409], [404], [404], echo, [403]);
    await lease.check?.();
    expect(lines()).toEqual([
      "GET leases/orders.check",
      "POST leases?dryRun=All",
      "PUT leases/orders.check?dryRun=All",
    ]);
    const body = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name: "orders.check" } };
    expect(received[1]?.body).toEqual(body);
    await expect(lease.check?.()).rejects.toThrow("to update leases");
  });

  it("reads a value, and takes only the API server's 404 for a missing one", async () => {
    const { values } = await open(stored("v1"), MISSING, [200, { metadata: {} }], [404, "no route"]);
    expect(await values.read("list")).toEqual({ value: "old", version: "v1" });
    expect([await values.read("list"), await values.read("list")]).toEqual([undefined, undefined]);
    await expect(values.read("list")).rejects.toMatchObject({ code: "INVALID_RESPONSE" });
  });

  it("creates a value, and writes none whose version has changed", async () => {
    const { lines, received, values } = await open(MISSING, echo, stored("v2"));
    const version = await values.replace("list", "new", { version: undefined });
    const annotations = { "rollcall/key": "list", "rollcall/value": "new", "rollcall/version": version };
    expect(received[1]?.body?.metadata).toEqual({ name: "orders.list", annotations });
    expect(await values.replace("list", "new", { version: "v1" })).toBeUndefined();
    expect(lines()).toEqual(["GET leases/orders.list", "POST leases", "GET leases/orders.list"]);
  });

  it("writes a value again if another program has changed only the rest of its object", async () => {
    const { received, values } = await open(stored("v1"), [409], stored("v1", "2"), echo);
    const version = await values.replace("list", "new", { version: "v1" });
    const annotations = { other: "kept", "rollcall/value": "new", "rollcall/version": version };
    expect(received[3]?.body).toMatchObject({ metadata: { resourceVersion: "2", annotations }, spec: {} });
  });

  it("recognizes its own write of a value after a conflict", async () => {
    const { received, values } = await open(stored("v1"), [409], () => [200, received[1]?.body]);
    const version = await values.replace("list", "new", { version: "v1" });
    expect(version).toBe(received[1]?.body?.metadata.annotations?.["rollcall/version"]);
  });

  it("takes a key that is long overdue at once only if the lease is advisory", async () => {
    const time = "2001-01-01T00:00:00Z";
    const spec = { holderIdentity: "b", leaseDurationSeconds: 15, renewTime: time };
    const overdue = [
      200,
      { metadata: { name: "orders.list", resourceVersion: "1", managedFields: [{ time }] }, spec },
    ] as const;
    const { lease } = await open(overdue, overdue, echo, echo);
    expect(await lease.acquire("list", { owner: "a" })).toBeUndefined();
    expect(await lease.acquire("list", { owner: "a", isAdvisory: true, ignoresToken: true })).toMatchObject({
      owner: "a",
    });
  });

  it("sends no request after an abort, or after it is disposed", async () => {
    const { lease, received, values } = await open();
    await expect(values.read("list", { signal: AbortSignal.abort(new Error("unwanted")) })).rejects.toThrow("unwanted");
    await lease[Symbol.asyncDispose]();
    await expect(lease.acquire("list", { owner: "a" })).rejects.toMatchObject({ code: "DISPOSED" });
    expect(received).toEqual([]);
  });
});
