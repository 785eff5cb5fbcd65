import { inspect } from "node:util";
import { describe, expect, it } from "vitest";
import { type NatsClient, type NatsDiscoveryOptions, natsDiscovery } from "../src/index.js";
import { checkOptions } from "../src/setup/options.js";

const client = {} as NatsClient;

describe("options", () => {
  it.each([
    ["service", ""],
    ["service", "orders.>"],
    ["service", "two words"],
    ["service", "a..b"],
    ["service", undefined],
    ["prefix", "*"],
    ["url", []],
    ["url", ["ws://10.0.0.1", "10.0.0.2"]],
    ["url", []],
    ["url", ["10.0.0.1:0"]],
    ["url", ["ws://10.0.0.1", "10.0.0.2"]],
    ["url", "ws://10.0.0.1/?token=s3cret"],
    ["url", "https://10.0.0.1"],
    ["url", 4222],
    ["auth", {}],
    ["auth", { user: "u" }],
    ["auth", { token: "t", user: "u", pass: "p" }],
    ["auth", { token: "" }],
    ["auth", "token"],
    ["tls", true],
    ["tls", { caCert: "x" }],
    ["tls", { caFile: 7 }],
    ["ttlMs", 100],
    ["ttlMs", Number.NaN],
    ["ttlMs", "15s"],
    ["gatherMs", 0],
    ["gatherMs", 3000],
    ["settleMs", 0],
    ["timeoutMs", 0],
    ["timeoutMs", 0],
    ["maxInstances", 0],
  ])("the option %s rejects %j by name", (name, value) => {
    const options = { service: "orders", [name]: value } as unknown as NatsDiscoveryOptions;
    expect(() => natsDiscovery(options)).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(`${name} must be`) }),
    );
  });

  it.each([{ url: "10.0.0.1" }, { auth: { token: "t" } }, { tls: {} }])(
    "the options %o are rejected together with client",
    (option) => {
      const [name] = Object.keys(option);
      expect(() => natsDiscovery({ service: "orders", client, ...option })).toThrow(`${name} must be left out`);
    },
  );

  it("a WebSocket has no options for TLS", () => {
    const options = { service: "orders", url: ["wss://10.0.0.1", "ws://10.0.0.2:8080/nats"] };
    expect(natsDiscovery(options).name).toBe("nats(orders)");
    expect(() => natsDiscovery({ ...options, tls: {} })).toThrow("tls must be left out with ws:// and wss://");
  });

  it.each([
    { url: "nats://admin:s3cret@10.0.0.1:4222" },
    { url: "wss://admin:s3cret@10.0.0.1" },
    { url: ["s3cret@10.0.0.1:4222"] },
    { auth: { token: "s3cret", user: "u" } as never },
    { tls: { key: "s3cret", keyPath: "x" } as never },
  ])("a rejected option does not appear in the error, because it may be a secret: %#", (option) => {
    try {
      natsDiscovery({ service: "orders", ...option });
      expect.unreachable();
    } catch (error) {
      expect(inspect(error, { depth: 9, showHidden: true })).not.toContain("s3cret");
    }
  });

  it("an unknown option is named with a suggestion", () => {
    const options = { service: "orders", urls: "10.0.0.1" } as unknown as NatsDiscoveryOptions;
    expect(() => natsDiscovery(options)).toThrow(/no option urls;.* Did you mean url\?/);
  });

  it("an undefined option has its default", () => {
    const options = { service: "orders", ttlMs: undefined } as unknown as NatsDiscoveryOptions;
    expect(natsDiscovery(options).name).toBe("nats(orders)");
  });
});

describe("several servers in one string", () => {
  const serversOf = (url: string | string[]) => checkOptions({ service: "orders", url }).servers;

  it.each([
    ["nats://a:1,nats://b:2", ["a:1", "b:2"]],
    ["a:1 , nats://b, [::1]:3", ["a:1", "b:4222", "[::1]:3"]],
    [
      ["a,b", "c"],
      ["a:4222", "b:4222", "c:4222"],
    ],
    ["ws://a:1,ws://b:2", ["ws://a:1", "ws://b:2"]],
    ["wss://a/x,y , WSS://b/x,y", ["wss://a:443/x,y", "wss://b:443/x,y"]],
  ])("the url %j names the servers %j", (url, servers) => {
    expect(serversOf(url)).toEqual(servers);
  });

  it.each(["wss://a:443/x,y", "wss://a:443/x,b:4222", "ws://a:80/x,wsx", "ws://a:80/x,"])(
    "the WebSocket URL %s keeps the comma in its path",
    (url) => {
      expect(serversOf(url)).toEqual([url]);
    },
  );

  it.each([
    "a,",
    "a,,b",
    "a,ws://b",
    "nats://hush,hush@a",
    "nats://me:12,hush@a:4222",
    "ws://me:12,ws://hush@a",
    "ws://a/?token=hush,ws://b",
  ])("the url %s is refused, and the error does not quote it", (url) => {
    expect(() => serversOf(url)).toThrow("url must be");
    expect(() => serversOf(url)).not.toThrow("hush");
  });
});
