import { parseDiscoveryUrl } from "@rollcall/core/internal";
import { expect, it, vi } from "vitest";
import { describeQuery } from "../src/discovery/query-description.js";
import {
  type KubernetesBackendOptions,
  kubernetesAdapter,
  kubernetesBackend,
  kubernetesDiscovery,
} from "../src/index.js";
import { checkLeaseOptions } from "../src/lease/options.js";
import { checkOptions, type KubernetesDiscoveryOptions } from "../src/options.js";

const LOADED = { url: "https://api.test", namespace: "loaded" };

it.each<[KubernetesDiscoveryOptions, typeof LOADED | undefined, RegExp]>([
  [
    { service: "orders" },
    undefined,
    /Kubernetes for the pods of the service orders in its own namespace, with their only TCP port/,
  ],
  [
    { service: "orders", port: 9, context: "eu" },
    LOADED,
    /at https:\/\/api\.test\/? \(context: eu\) for .* namespace loaded, with the port 9$/,
  ],
  [
    { labelSelector: "a=b", namespace: "shop", includeNotReady: false, addressFamily: "IPv6", portName: "http" },
    LOADED,
    /the ready pods with the labels a=b in the namespace shop, with their IPv6 address and their port http$/,
  ],
  [{ service: "orders", kubeconfig: "/kube", context: "eu" }, undefined, /\(kubeconfig: \/kube; context: eu\)/],
  [{ service: "orders", kubeconfig: "me:sesame@host" }, undefined, /Kubernetes for /],
])("the description of the query names the options %j", (options, destination, description) => {
  expect(describeQuery(checkOptions(options), destination)).toMatch(description);
});

it("the API server of a pod is the hint for the node's own address", async () => {
  vi.stubEnv("KUBERNETES_SERVICE_HOST", "api.test");
  await using discovery = kubernetesDiscovery({ service: "orders" });
  const request = { port: 1, signal: new AbortController().signal };
  expect(await discovery.addressHints?.(request)).toEqual({ registryHosts: ["api.test"] });
});

const UNSET = { kubeconfig: "/from/variable", context: "(current)", namespace: "(of the context)" };

it.each([
  ["k8s:orders", { ...UNSET, service: "orders" }],
  [
    "k8s:shop/orders?kubeconfig=/kube&context=eu",
    { kubeconfig: "/kube", context: "eu", namespace: "shop", service: "orders" },
  ],
  ["k8s:orders?kubeconfig=me:sesame@host", { ...UNSET, kubeconfig: undefined, service: "orders" }],
  ["k8s:shop?labelSelector=a=b", { ...UNSET, namespace: "shop", labels: "a=b" }],
  ["k8s:shop/?labelSelector.a=b", { ...UNSET, namespace: "shop", labels: '{"a":"b"}' }],
  ["k8s:shop/orders?labelSelector=a=b", { ...UNSET, namespace: "shop", labels: "a=b", service: "orders" }],
])("the source of %s is described", (url, source) => {
  vi.stubEnv("KUBECONFIG", "/from/variable");
  expect(kubernetesAdapter.source?.(parseDiscoveryUrl(url, kubernetesAdapter))).toEqual(source);
});

it.each<[KubernetesBackendOptions, string, string, string | undefined]>([
  [{}, "system", "system", undefined],
  [{ service: null as never, lease: false as never }, "system", "system", undefined],
  [{ service: "orders", namespace: "shop" }, "shop/orders", "shop/orders", undefined],
  [{ namespace: "shop", lease: { namespace: "locks" } }, "shop/system", "locks/system", undefined],
  [{ service: "orders", labelSelector: { b: "2", a: "1" } }, "b=2,a=1", "orders", "a=1,b=2"],
  [{ labelSelector: "t in (web,api), a=1" }, "t in (web,api), a=1", "system", "a=1,t in (web,api)"],
])("a backend with %j lists %s, and has the leases of %s", async (options, listed, leased, labelSelector) => {
  await using backend = kubernetesBackend(options).open({ system: "system" });
  expect([backend.discovery.name, backend.lease?.name, backend.selection]).toEqual([
    `kubernetes(${listed})`,
    `kubernetes(${leased})`,
    { labelSelector },
  ]);
});

it.each<[object, string]>([
  [{ service: "a".repeat(64) }, "service"],
  [{ service: "orders-" }, "service"],
  [{ port: 1, portName: "a" }, "portName"],
  [{ labelSelector: { a: "1", b: 2 } }, "labelSelector"],
  [{ lease: "yes" }, "lease"],
  [{ lease: { ttlMs: 999 } }, "lease: ttlMs"],
  [{ timeoutMs: "1000" }, "timeoutMs"],
])("a backend refuses %j before the system starts", (options, name) => {
  expect(() => kubernetesBackend(options)).toThrow(`kubernetesBackend: ${name} must be`);
});

it("the limits of the options are accepted, and the timeouts follow from them", async () => {
  const limits = { service: "a".repeat(63), namespace: "a", watchMs: 1_000, inactivityMs: 1, timeoutMs: 2 ** 31 - 1 };
  await using discovery = kubernetesDiscovery(limits);
  expect(discovery.timeoutMs).toBe(2 ** 31 - 1);
  expect([6_000, 60_000].map((ttlMs) => checkLeaseOptions({ service: "a", ttlMs }).timeoutMs)).toEqual([1_000, 2_500]);
});
