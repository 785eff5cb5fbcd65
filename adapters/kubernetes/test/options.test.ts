import { describe, expect, it } from "vitest";
import { kubernetesDiscovery } from "../src/index.js";
import { checkLeaseOptions } from "../src/lease/options.js";
import { checkOptions, KUBERNETES_DEFAULTS, type KubernetesDiscoveryOptions } from "../src/options.js";

describe("options", () => {
  it("the defaults apply", () => {
    expect(checkOptions({ service: "orders" })).toEqual({ service: "orders", ...KUBERNETES_DEFAULTS });
    expect(checkOptions({ service: "orders", watchMs: undefined as never }).watchMs).toBe(KUBERNETES_DEFAULTS.watchMs);
  });

  it("a label selector can be a string or an object", () => {
    expect(checkOptions({ labelSelector: { app: "orders", tier: "b" } }).labelSelector).toBe("app=orders,tier=b");
    expect(checkOptions({ labelSelector: " app in (a,b) " }).labelSelector).toBe("app in (a,b)");
  });

  it.each([
    [{ namspace: "shop" }, /no option namspace;.* Did you mean namespace\?/],
    [{ portname: "http" }, /no option portname;.* Did you mean portName\?/],
  ])("an unknown option is named with a suggestion: %j", (option, said) => {
    const options = { service: "orders", ...option } as unknown as KubernetesDiscoveryOptions;
    const error = { code: "INVALID_OPTION", message: expect.stringMatching(said) };
    expect(() => kubernetesDiscovery(options)).toThrow(expect.objectContaining(error));
  });

  it("the options determine the name of the discovery", () => {
    expect(kubernetesDiscovery({ service: "orders" }).name).toBe("kubernetes(orders)");
    expect(kubernetesDiscovery({ labelSelector: { app: "a" }, namespace: "shop" }).name).toBe("kubernetes(shop/app=a)");
  });

  it.each<[string, unknown]>([
    ["service", { service: "Orders" }],
    ["service", { service: 7 }],
    ["service", {}],
    ["labelSelector", { service: "orders", labelSelector: "a=b" }],
    ["labelSelector", { labelSelector: "" }],
    ["labelSelector", { labelSelector: {} }],
    ["labelSelector", { labelSelector: { app: undefined } }],
    ["labelSelector", null],
    ["namespace", { service: "orders", namespace: "a/b" }],
    ["portName", { service: "orders", portName: "" }],
    ["port", { service: "orders", port: 70_000 }],
    ["portName", { service: "orders", port: 1, portName: "a" }],
    ["includeNotReady", { service: "orders", includeNotReady: "yes" }],
    ["addressFamily", { service: "orders", addressFamily: "IPv5" }],
    ["kubeconfig", { service: "orders", kubeconfig: "" }],
    ["context", { service: "orders", context: 3 }],
    ["serviceAccountPath", { service: "orders", serviceAccountPath: "" }],
    ["watchMs", { service: "orders", watchMs: 999 }],
    ["inactivityMs", { service: "orders", inactivityMs: 0 }],
    ["timeoutMs", { service: "orders", timeoutMs: Number.POSITIVE_INFINITY }],
  ])("an invalid %s is named: %j", (option, options) => {
    expect(() => kubernetesDiscovery(options as KubernetesDiscoveryOptions)).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(option) }),
    );
  });
});

it("timeoutMs sets the timeout of a discovery and of a lease", () => {
  expect(checkOptions({ service: "orders", timeoutMs: 7 }).timeoutMs).toBe(7);
  expect(checkLeaseOptions({ service: "orders", timeoutMs: 7 }).timeoutMs).toBe(7);
  expect(() => checkLeaseOptions({ service: "orders", timeoutMs: 3_000 })).toThrow(
    ": timeoutMs must be at most a sixth",
  );
});
