import type { DiscoveryError } from "@rollcall/core";
import { removed } from "@rollcall/core/adapter";
import { describe, expect, it } from "vitest";
import { Collection } from "../src/discovery/collection.js";
import { checkOptions, type KubernetesDiscoveryOptions } from "../src/options.js";
import { endpointSlices } from "../src/resources/endpoint-slices.js";
import type { EndpointSlice, Pod, SliceEndpoint, SlicePort } from "../src/resources/kubernetes-objects.js";
import { podsByLabel } from "../src/resources/pods.js";
import type { Resource } from "../src/resources/resource.js";

type Options = Partial<KubernetesDiscoveryOptions>;

function read(
  kind: typeof endpointSlices | typeof podsByLabel,
  given: readonly (EndpointSlice | Pod)[],
  more: Options = {},
) {
  const options = checkOptions({ service: "orders", ...more });
  const problems: DiscoveryError[] = [];
  const collection = new Collection("k8s", kind("orders", options) as Resource, options, (each) => problems.push(each));
  const objects = given.map((object, index) => ({ ...object, metadata: { name: `o${index}`, ...object.metadata } }));
  collection.replace({ objects, resourceVersion: "1" });
  return { collection, objects, problems };
}

const ofSlices = (slices: readonly EndpointSlice[], more?: Options) =>
  read(endpointSlices, slices, more).collection.instances();
const sliceOf = (...endpoints: SliceEndpoint[]): EndpointSlice => ({ endpoints, ports: [{ port: 7337 }] });
const endpoint = (host: string, conditions: SliceEndpoint["conditions"] = null): SliceEndpoint => ({
  addresses: [host],
  conditions,
  targetRef: { uid: "u1" },
});
const instance = (host: string, ready = "true") => ({ host, port: 7337, id: "u1", metadata: { ready } });
const unusable = (problem: RegExp) =>
  expect.objectContaining({
    code: "MISCONFIGURED",
    adapter: "k8s",
    retryable: true,
    message: expect.stringMatching(problem),
  });

describe("the listing of EndpointSlices", () => {
  it("has the pod, node and zone of an endpoint, and leaves out empty fields", () => {
    const whole = {
      addresses: ["10.0.0.1", "10.0.0.9"],
      nodeName: "n1",
      zone: "z1",
      targetRef: { name: "p1", uid: "u1" },
    };
    const empty = { addresses: ["10.0.0.2"], nodeName: "", zone: "", targetRef: { name: "", uid: "" } };
    expect(
      ofSlices([sliceOf(whole, empty, { addresses: ["10.0.0.3"] }, { addresses: null }, { addresses: [] })]),
    ).toStrictEqual([
      { host: "10.0.0.1", port: 7337, id: "u1", metadata: { pod: "p1", node: "n1", zone: "z1", ready: "true" } },
      { host: "10.0.0.2", port: 7337, metadata: { ready: "true" } },
      { host: "10.0.0.3", port: 7337, metadata: { ready: "true" } },
    ]);
  });

  const [ready, notReady] = [instance("10.0.0.1"), instance("10.0.0.1", "false")];
  it.each<[SliceEndpoint["conditions"][], Options, unknown]>([
    [[{ ready: null }], { includeNotReady: false }, ready],
    [[{ ready: false, serving: true }], {}, notReady],
    [[{ ready: false }], { includeNotReady: false }, removed(notReady)],
    [[{ terminating: true, ready: true, serving: false }], {}, removed(notReady)],
    [[{ terminating: true, ready: false }], {}, removed(ready, { isServing: true })],
    [[{ ready: false }, { ready: true }], {}, ready],
    [[{ terminating: true, serving: true }, { ready: false }], {}, notReady],
  ])("has one entry for a pod with the conditions %j and the options %j", (conditions, options, expected) => {
    expect(
      ofSlices(
        conditions.map((each) => sliceOf(endpoint("10.0.0.1", each))),
        options,
      ),
    ).toEqual([expected]);
  });

  it.each<[string[], Options, string]>([
    [["1::1", "9.0.0.1"], {}, "9.0.0.1"],
    [["1::1", "9.0.0.1"], { addressFamily: "IPv4" }, "9.0.0.1"],
    [["1::1", "9.0.0.1"], { addressFamily: "IPv6" }, "1::1"],
    [["10.0.0.1", "10.0.0.2"], {}, "10.0.0.1"],
  ])("chooses the same of the addresses %j in any order, with the options %j", (hosts, options, host) => {
    const slices = hosts.map((each) => sliceOf(endpoint(each)));
    expect([ofSlices(slices, options), ofSlices(slices.toReversed(), options)]).toEqual([
      [instance(host)],
      [instance(host)],
    ]);
  });

  it("fails if no pod has an address of the family, unless all pods are terminating", () => {
    const options = { addressFamily: "IPv6" } as const;
    expect(() => ofSlices([sliceOf(endpoint("10.0.0.1"))], options)).toThrow(
      unusable(/IPv6 address; correct addressFamily/),
    );
    expect(ofSlices([sliceOf(endpoint("10.0.0.1", { terminating: true }))], options)).toEqual([]);
  });

  it.each<EndpointSlice>([
    {},
    { endpoints: null, ports: null },
    { endpoints: [endpoint("10.0.0.1", { terminating: true })] },
  ])("is empty for the slice %j, whose missing port does not matter", (slice) => {
    const { collection, problems } = read(endpointSlices, [slice]);
    expect([collection.instances(), problems]).toEqual([[], []]);
  });

  const [http, cluster] = [
    { name: "http", port: 80, protocol: "TCP" },
    { name: "cluster", port: 7337 },
  ];
  const udp = { name: "cluster", port: 53, protocol: "UDP" };
  it.each<[SlicePort[], Options, number]>([
    [[udp, http], {}, 80],
    [[udp, http, cluster], { portName: "cluster" }, 7337],
    [[http, cluster], { port: 9 }, 9],
    [[], { port: 9 }, 9],
  ])("takes from the ports %j and the options %j the port %i", (ports, options, port) => {
    expect(ofSlices([{ endpoints: [endpoint("10.0.0.1")], ports }], options)).toMatchObject([{ port }]);
  });

  it.each<[SlicePort[] | null, Options, RegExp]>([
    [null, {}, /no TCP port.*set port/],
    [[udp], { portName: "cluster" }, /no TCP port/],
    [[{ port: null }], {}, /no number; set port/],
    [[http, { name: "", port: 81 }, udp], {}, /several ports \("http", 81\).*portName/],
    [[http], { portName: "cluster" }, /port "cluster", but "http".*portName/],
  ])("fails with the ports %j and the options %j, and reports the slice once", (ports, options, problem) => {
    const endpoints = [endpoint("10.0.0.1"), endpoint("10.0.0.2", { terminating: true })];
    const { collection, objects, problems } = read(endpointSlices, [{}, { endpoints, ports }], options);
    collection.replace({ objects, resourceVersion: "2" });
    expect(() => collection.instances()).toThrow(unusable(problem));
    const message = expect.stringMatching(`o1 of endpointslices: .*${problem.source}`);
    expect(problems).toMatchObject([{ code: "MALFORMED_RECORD", adapter: "k8s", message }]);
  });
});

describe("the listing of pods", () => {
  const ofPods = (pod: Pod, more?: Options) => read(podsByLabel, [pod], more).collection.instances();
  const spec = { containers: [{}, { ports: [{ containerPort: 7337 }] }] };
  const status = { podIP: "10.0.0.1" };

  it("has the name, node and zone of a pod, and its primary address unless addressFamily asks for the other", () => {
    const pod = {
      metadata: { name: "p1", uid: "u1", labels: { "topology.kubernetes.io/zone": "z1" } },
      spec: { ...spec, nodeName: "n1" },
      status: {
        podIP: "fd00::1",
        podIPs: [{ ip: "fd00::1" }, { ip: "10.0.0.1" }],
        conditions: [{ type: "Ready", status: "True" }],
      },
    };
    const listed = { port: 7337, id: "u1", metadata: { pod: "p1", node: "n1", zone: "z1", ready: "true" } };
    expect(ofPods(pod)).toEqual([{ ...listed, host: "fd00::1" }]);
    expect(ofPods(pod, { addressFamily: "IPv4" })).toEqual([{ ...listed, host: "10.0.0.1" }]);
  });

  it.each([
    [null, "false"],
    [
      [
        { type: "Initialized", status: "True" },
        { type: "Ready", status: "False" },
      ],
      "false",
    ],
    [
      [
        { type: "Other", status: "False" },
        { type: "Ready", status: "True" },
      ],
      "true",
    ],
  ])("takes from the conditions %j the readiness %s", (conditions, ready) => {
    const metadata = { pod: "o0", ready };
    expect(ofPods({ spec, status: { ...status, conditions } })).toStrictEqual([
      { host: "10.0.0.1", port: 7337, metadata },
    ]);
  });

  it("counts the ports of sidecars, and not those of other init containers", () => {
    const initContainers = [
      { ports: [{ containerPort: 1 }] },
      { restartPolicy: "Always", ports: [{ containerPort: 2 }] },
    ];
    expect(ofPods({ spec: { initContainers }, status })).toMatchObject([{ port: 2 }]);
    expect(() => ofPods({ status })).toThrow(unusable(/none of the pods is usable: it has no TCP port/));
  });

  it.each<[string, Pod]>([
    ["has no status", {}],
    ["has no address yet", { status: { podIP: "", podIPs: [{}] } }],
    ["has succeeded", { spec, status: { ...status, phase: "Succeeded" } }],
    ["has failed", { spec, status: { ...status, phase: "Failed" } }],
    ["is terminating and has no port", { metadata: { deletionTimestamp: "2030-01-01T00:00:00Z" }, status }],
  ])("leaves out a pod that %s", (_, pod) => {
    expect(ofPods(pod)).toEqual([]);
  });
});
