import { canAnnounce } from "@rollcall/core/adapter";
import { describe, expect, it } from "vitest";
import { type DnsDiscoveryOptions, dnsDiscovery } from "../src/index.js";
import { checkOptions } from "../src/options.js";

describe("options", () => {
  it.each([
    ["name", ""],
    ["name", undefined],
    ["name", "a..b"],
    ["name", "10.0.0.7"],
    ["port", 0],
    ["port", "7337"],
    ["type", "SRV"],
    ["type", "toString"],
    ["url", []],
    ["url", "ns.example"],
    ["url", ["ns.example"]],
    ["url", ["10.0.0.53:0"]],
    ["url", [53]],
    ["searchDomains", "example"],
    ["searchDomains", [""]],
    ["ndots", -1],
    ["ndots", 1.5],
    ["resolvConf", ""],
    ["preferTcp", "yes"],
    ["retransmitMs", 0],
    ["timeoutMs", Number.NaN],
    ["minPollMs", -1],
    ["minPollMs", 40_000],
    ["maxPollMs", Number.POSITIVE_INFINITY],
    ["pollMs", "5000"],
  ])("the option %s rejects %j by name", (name, value) => {
    const options = { name: "orders.example", [name]: value } as unknown as DnsDiscoveryOptions;
    expect(() => dnsDiscovery(options)).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(name) }),
    );
  });

  it("the options are required", () => {
    expect(() => dnsDiscovery(undefined as never)).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
  });

  it("an undefined option has its default", () => {
    expect(() => dnsDiscovery({ name: "orders.example", timeoutMs: undefined } as never)).not.toThrow();
  });

  it("the options determine the name of the discovery: the queried name, and the port for addresses", () => {
    expect(dnsDiscovery({ name: "_rollcall._tcp.orders.example" }).name).toBe("dns(_rollcall._tcp.orders.example)");
    expect(dnsDiscovery({ name: "orders.example", port: 7337 }).name).toBe("dns(orders.example:7337)");
    expect(dnsDiscovery({ name: "orders.example", port: 7337 }).name).toBe("dns(orders.example:7337)");
  });

  it("frozen options are accepted, and the discovery cannot announce", () => {
    const discovery = dnsDiscovery(Object.freeze({ name: "orders.example", url: Object.freeze(["[::1]:53"]) }));
    expect(canAnnounce(discovery)).toBe(false);
  });
});

it.each([{ url: "10.0.0.53" }, { url: ["dns://10.0.0.53:53"] }, { url: ["10.0.0.53"] }])(
  "the options %o name the same server",
  (option) => {
    expect(checkOptions({ name: "orders.example", ...option }).servers).toEqual([{ host: "10.0.0.53", port: 53 }]);
  },
);

it.each([
  [{ name: "10.0.0.7" }, /dnsDiscovery: name .*@rollcall\/static/],
  [{ url: ["10.0.0.53", "ns.example"] }, /url .*an IP address/],
  [{ url: "10.0.0.dns://53" }, /url .*an IP address/],
  [{ searchDomains: ["a.example", "a..b"] }, /searchDomains .*list of domains/],
  [{ ndots: "1" }, /ndots .*whole number/],
  [{ resolvConf: 7 }, /resolvConf .*path/],
  [{ minPollMs: 2001, maxPollMs: 2000 }, /dnsDiscovery: minPollMs .*maxPollMs \(2000\)/],
])("the error for the options %j says what is allowed", (options, advice) => {
  expect(() => dnsDiscovery({ name: "orders.example", ...options } as DnsDiscoveryOptions)).toThrow(advice);
});

it("options at their limits are accepted, and an empty list turns the search domains off", () => {
  const limits = { ndots: 0, minPollMs: 2000, maxPollMs: 2000, retransmitMs: 0.5, searchDomains: [] };
  expect(dnsDiscovery({ name: "orders", ...limits }).describeQuery?.()).toContain("search domains: none");
});

it.each([
  [{ port: 7337 }, 9500],
  [{}, 18_500],
])("a lookup with %j gets the time for its own timeout, which names the silent server", (options, timeoutMs) => {
  expect(dnsDiscovery({ name: "orders", timeoutMs: 9000, ...options }).timeoutMs).toBe(timeoutMs);
});
