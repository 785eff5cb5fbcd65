import { isDiscoveryError } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { Logins } from "../src/api/logins.js";
import { type EtcdDiscoveryOptions, etcdDiscovery } from "../src/index.js";
import { checkLeaseOptions, checkOptions, ETCD_DEFAULTS } from "../src/options.js";

const SECRET = "open-sesame";

describe("options", () => {
  it("omitted options have their defaults", () => {
    expect(checkOptions({ service: "orders", ttlMs: undefined } as never)).toEqual({
      service: "orders",
      folder: "rollcall/orders/",
      logins: expect.any(Logins),
      urls: [ETCD_DEFAULTS.url],
      ttlMs: ETCD_DEFAULTS.ttlMs,
      keepAliveMs: ETCD_DEFAULTS.keepAliveMs,
      progressMs: ETCD_DEFAULTS.progressMs,
      timeoutMs: ETCD_DEFAULTS.timeoutMs,
    });
  });

  it.each([
    [{ uri: "http://10.0.0.7:2379" }, /no option uri;.* Did you mean url\?/],
    [{ auth: { username: "a", password: SECRET, token: SECRET } }, /auth has no option token/],
    [{ url: "https://a", tls: { cafile: SECRET } }, /tls has no option cafile/],
  ])("an unknown option is named with a suggestion: %#", (option, said) => {
    const options = { service: "orders", ...option } as unknown as EtcdDiscoveryOptions;
    const error = { code: "INVALID_OPTION", message: expect.stringMatching(said) };
    expect(() => etcdDiscovery(options)).toThrow(expect.objectContaining(error));
    expect(() => etcdDiscovery(options)).not.toThrow(SECRET);
  });

  it("the options determine the name of the discovery", () => {
    expect(etcdDiscovery({ service: "orders" }).name).toBe("etcd(orders)");
  });

  it.each([
    ["service", {}],
    ["service", { service: "" }],
    ["service", { service: "a/b" }],
    ["url", { url: [] }],
    ["url", { url: "http://10.0.0.7:2379", tls: {} }],
    ["url", { url: "http://10.0.0.7:2379", srv: "example.com" }],
    ["url", { url: "http://10.0.0.7:2379", client: {} }],
    ["url", { url: [] }],
    ["url", { url: "10.0.0.7:2379" }],
    ["url", { url: ["http://10.0.0.7:2379/v3"] }],
    ["url", { url: `http://root:${SECRET}@10.0.0.7:2379` }],
    ["url", { url: 7 }],
    ["url", { url: "http://10.0.0.7:2379", tls: {} }],
    ["url", { url: "http://10.0.0.7:2379", srv: "example.com" }],
    ["url", { url: "http://10.0.0.7:2379", client: {} }],
    ["srv", { srv: "http://example.com" }],
    ["srv", { srv: "example.com", client: {} }],
    ["srvName", { srvName: "shop" }],
    ["auth", { auth: { username: "root", password: SECRET }, client: {} }],
    ["tls", { tls: { key: SECRET }, client: {} }],
    ["prefix", { prefix: "" }],
    ["prefix", { prefix: "a/" }],
    ["auth", { auth: { username: "root" } }],
    ["auth", { auth: { username: "", password: SECRET } }],
    ["tls", { tls: SECRET }],
    ["ttlMs", { ttlMs: 1000 }],
    ["ttlMs", { ttlMs: 2500 }],
    ["keepAliveMs", { keepAliveMs: 999 }],
    ["progressMs", { progressMs: "60000" }],
    ["timeoutMs", { timeoutMs: 0 }],
    ["timeoutMs", { timeoutMs: Number.NaN }],
  ])("an invalid option is named, and the error has no secret: %s", (option, given) => {
    const options = { ...(option === "service" ? {} : { service: "orders" }), ...given } as EtcdDiscoveryOptions;
    try {
      etcdDiscovery(options);
      expect.unreachable();
    } catch (error) {
      expect(isDiscoveryError(error) && error.code).toBe("INVALID_OPTION");
      expect((error as Error).message).toMatch(new RegExp(`^etcdDiscovery: ${option} must be `));
      expect((error as Error).message).not.toContain(SECRET);
    }
  });
});

describe.each([
  ["a discovery", checkOptions],
  ["a lease", checkLeaseOptions],
])("several URLs in one string, for %s", (_, check) => {
  const urlsOf = (url: string | string[]) => check({ service: "orders", url }).urls;

  it.each([
    ["http://a:1,http://b:2", ["http://a:1", "http://b:2"]],
    ["https://a/ , HTTPS://b, https://[::1]:3", ["https://a", "https://b", "https://[::1]:3"]],
    [
      ["http://a,http://b", "http://c"],
      ["http://a", "http://b", "http://c"],
    ],
  ])("the url %j names the servers %j", (url, urls) => {
    expect(urlsOf(url)).toEqual(urls);
  });

  it.each([
    "http://a:1,",
    "http://a:1,b:2",
    "http://a:1,http://b:2/v3",
    `http://root:12,http://${SECRET}@a:1`,
    `http://a:1/?token=${SECRET},http://b:2`,
  ])("the url %s is refused, and the error does not quote it", (url) => {
    expect(() => urlsOf(url)).toThrow("url must be");
    expect(() => urlsOf(url)).not.toThrow(SECRET);
  });

  it("with the option tls, each URL has to be an https URL", () => {
    expect(() => check({ service: "orders", url: "https://a,http://b", tls: {} })).toThrow("https URLs");
  });
});
