import { discoveryFromUrl } from "@rollcall/core";
import { expect, it } from "vitest";
import { dnsAdapter } from "../src/index.js";

it.each([
  ["dns:_a._tcp.test", /^the DNS servers of this machine for the SRV records of _a\._tcp\.test, .*option port/],
  ["dns:a.test:7000", /^the DNS servers of this machine for the addresses of a\.test, .* 7000$/],
  ["dns:a.test?port=7000&preferTcp=true", / addresses of a\.test, .* 7000$/],
  ["dns:a.test?resolvConf=/run/resolv.conf", /^the DNS servers in \/run\/resolv\.conf for /],
  ["dns://10.0.0.53/a.test", /^10\.0\.0\.53:53 for /],
  ["dns:a.test?url=10.0.0.53,10.0.0.54:5353", /^10\.0\.0\.53:53, 10\.0\.0\.54:5353 for /],
  [
    "dns:a?searchDomains=b.test,c.test&ndots=0&type=AAAA",
    / \(search domains: b\.test, c\.test; ndots: 0; type: AAAA\) /,
  ],
])("the discovery of %s describes what it queries", (url, description) => {
  expect(discoveryFromUrl(url, [dnsAdapter]).describeQuery?.()).toMatch(description);
});

it("the examples of the adapter are valid, and its hint for an empty listing names the cause", () => {
  const names = dnsAdapter.examples.map((url) => discoveryFromUrl(url, [dnsAdapter]).name);
  expect(names).toEqual(["dns(_rollcall._tcp.orders.example)", "dns(orders.example:7000)"]);
  expect(dnsAdapter.whenEmpty).toContain("does not exist");
});

it.each([
  [{}, "(of the system)"],
  [{ url: ["10.0.0.53"] }, ["10.0.0.53"]],
])("the source of a URL with the options %j is its server and its name, without the port", (options, server) => {
  const url = { scheme: "dns", servers: [], path: "a.test:7000", options };
  expect(dnsAdapter.source?.(url as never)).toEqual({ server, name: "a.test" });
});
