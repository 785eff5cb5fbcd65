import { discoveryFromUrl } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { type MdnsDiscoveryOptions, mdnsAdapter, mdnsDiscovery } from "../src/index.js";

describe("options", () => {
  it.each([
    ["service", ""],
    ["service", "order_service"],
    ["service", undefined],
    ["interfaces", []],
    ["interfaces", "eth0"],
    ["interfaces", [""]],
    ["port", 0],
    ["port", 70_000],
    ["instanceName", ""],
    ["hostTtlMs", 1000],
    ["hostTtlMs", 2500],
    ["hostTtlMs", Number.NaN],
    ["serviceTtlMs", 0],
    ["firstListingMs", 0],
    ["firstListingMs", 3000],
    ["settleMs", -1],
    ["interfacePollMs", 0],
    ["maxInstances", "many"],
  ])("the option %s rejects %j by name", (name, value) => {
    const options = { service: "orders", [name]: value } as unknown as MdnsDiscoveryOptions;
    expect(() => mdnsDiscovery(options)).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(name) }),
    );
  });

  it("an unknown option is rejected, so that a typing error cannot remove a restriction", () => {
    const options = { service: "orders", interface: ["127.0.0.1"] };
    expect(() => mdnsDiscovery(options)).toThrow(/mdnsDiscovery has no option interface; it has .*interfaces/);
    expect(() => (mdnsDiscovery as () => unknown)()).toThrow(/mdnsDiscovery: service must be .*, not undefined/);
  });

  it("an undefined option has its default", () => {
    const options = { service: "orders", port: undefined } as unknown as MdnsDiscoveryOptions;
    expect(mdnsDiscovery(options).name).toBe("mdns(orders)");
  });
});

it.each([
  ["hostTtlMs", 2000, 86_400_000, 1000, "whole seconds"],
  ["serviceTtlMs", 2000, 86_400_000, 1000, "whole seconds"],
  ["firstListingMs", 1, 2999, 1, "2999"],
  ["settleMs", 0, 2999, 1, "2999"],
  ["interfacePollMs", 1, 86_400_000, 1, "86400000"],
  ["maxInstances", 1, 1_000_000, 1, "1000000"],
])("the option %s accepts %i to %i, and nothing beyond", (name, least, most, step, advice) => {
  const making = (value: number) => () => mdnsDiscovery({ service: "orders", [name]: value });
  for (const value of [least, most]) expect(making(value)).not.toThrow();
  for (const value of [least - step, most + step]) expect(making(value)).toThrow(new RegExp(`${name} .*${advice}`));
});

it.each([
  [{ service: "order_service" }, /service .*1 to 15 letters/],
  [{ interfaces: ["eth0", ""] }, /interfaces .*names or addresses/],
])("the error for the options %j says what is allowed", (options, advice) => {
  expect(() => mdnsDiscovery({ service: "orders", ...options })).toThrow(advice);
});

it.each([
  ["mdns:orders", /UDP port 5353 on all interfaces.* orders$/],
  ["mdns:orders?port=5454&interfaces=eth0,eth1&maxInstances=9", /UDP port 5454 on eth0, eth1.* orders$/],
])("the discovery of %s describes where it looks", (url, description) => {
  expect(discoveryFromUrl(url, [mdnsAdapter]).describeQuery?.()).toMatch(description);
});

it("the examples of the adapter are valid, and its hint for an empty listing names multicast", () => {
  expect(mdnsAdapter.examples.map((url) => discoveryFromUrl(url, [mdnsAdapter]).name)).toEqual(["mdns(orders)"]);
  expect(mdnsAdapter.whenEmpty).toContain("multicast");
});
