import { describe, expect, it } from "vitest";
import { type MdnsDiscoveryOptions, mdnsDiscovery } from "../src/index.js";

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
