import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { AdapterDescription, AdapterUrl } from "../../src/index.js";
import { parseUrl, schemeOf } from "../../src/url/parse-url.js";
import { endpointsOf, serversOf, urlsOf } from "../../src/url/servers.js";

const SYNTAX: Record<string, AdapterDescription["syntax"]> = {
  https: "http",
  exec: "words",
  ec2: "words",
  mdns: "name",
  sqlite: "file",
};
const parse = (text: string) =>
  parseUrl(text, { syntax: SYNTAX[String(schemeOf(text))] ?? "servers", acceptsUser: true });
const plain = { servers: [], options: {} };

it.each<[string, AdapterUrl]>([
  ["mdns:orders", { ...plain, scheme: "mdns", path: "orders" }],
  ["CONSUL://127.0.0.1:8500/orders", { ...plain, scheme: "consul", servers: ["127.0.0.1:8500"], path: "orders" }],
  ["etcd://[::1]:2379,b/a%2Fb", { ...plain, scheme: "etcd", servers: ["[::1]:2379", "b"], path: "a/b" }],
  [
    "https://cdn.example/nodes@main/targets.json#pollMs=50",
    { scheme: "https", servers: [], path: "https://cdn.example/nodes@main/targets.json", options: { pollMs: 50 } },
  ],
  ["exec:ssh me@admin cat /etc/nodes", { ...plain, scheme: "exec", path: "ssh me@admin cat /etc/nodes" }],
  ["ec2:owner=me@example.com,aws:role=db", { ...plain, scheme: "ec2", path: "owner=me@example.com,aws:role=db" }],
  [' "mdns://orders"\r\n', { ...plain, scheme: "mdns", path: "orders" }],
  ["etcd://a, b/orders/", { ...plain, scheme: "etcd", servers: ["a", "b"], path: "orders" }],
  ["sqlite:///var/shop.db", { ...plain, scheme: "sqlite", path: "/var/shop.db" }],
  ["sqlite://data/shop.db", { ...plain, scheme: "sqlite", path: "data/shop.db" }],
  ["k8s:shop/orders", { ...plain, scheme: "k8s", path: "shop/orders" }],
  [
    "nats://me:p%40ss:w@rd@h/o",
    { ...plain, scheme: "nats", user: { name: "me", password: "p@ss:w@rd" }, servers: ["h"], path: "o" },
  ],
  [
    "redis://:p%40ss@h/2/o",
    { ...plain, scheme: "redis", user: { name: "", password: "p@ss" }, servers: ["h"], path: "2/o" },
  ],
  [
    "nats://t+k/en@h/o".replace("/en", "%2Fen"),
    { ...plain, scheme: "nats", user: { name: "t+k/en" }, servers: ["h"], path: "o" },
  ],
  [
    "consul:orders?token=12+3=&waitMs=5000&passingOnly=false&tls=true&tag=1",
    {
      ...plain,
      scheme: "consul",
      path: "orders",
      options: { token: "12+3=", waitMs: 5000, passingOnly: false, tls: {}, tag: "1" },
      query: "token=12+3=&waitMs=5000&passingOnly=false&tls=true&tag=1",
    },
  ],
  [
    "mdns:orders?interfaces=lo,eth0&port=5354",
    {
      ...plain,
      scheme: "mdns",
      path: "orders",
      options: { interfaces: ["lo", "eth0"], port: 5354 },
      query: "interfaces=lo,eth0&port=5354",
    },
  ],
])("reads %s", (text, locator) => {
  expect(parse(text)).toEqual(locator);
});

it("finds no scheme in a text without one", () => {
  expect(schemeOf("orders")).toBeUndefined();
  expect(schemeOf("127.0.0.1:7001")).toBeUndefined();
});

it("reads nested options, and the content of files without the final line break", () => {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-locator-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "password"), "secret\r\n");
  const query = `auth.username=me&auth.password=@${folder}/password&tls.servername=etcd.internal`;
  expect(parse(`etcd:orders?${query}`).options).toEqual({
    auth: { username: "me", password: "secret" },
    tls: { servername: "etcd.internal" },
  });
});

it("adds default ports, and uses https if there are options for TLS", () => {
  const locator = parse("etcd://10.0.0.7,[::1]:1/orders");
  expect(endpointsOf(locator, 2379)).toEqual(["10.0.0.7:2379", "[::1]:1"]);
  expect(urlsOf(locator, 2379)).toEqual(["http://10.0.0.7:2379", "http://[::1]:1"]);
  expect(urlsOf(parse("consul://a/orders?tls=true"), 8500)).toEqual(["https://a:8500"]);
  expect(() => endpointsOf(parse("etcd://a:70000/orders"), 1)).toThrow("port from 1 to 65535");
});

it.each([
  ["consul:100%", "%25"],
  ["consul:orders?token=@/nowhere/token", "cannot read the file for token"],
  ["consul:orders?client=x", "client is for programs only"],
])("rejects %s", (text, why) => {
  expect(() => parse(text)).toThrow(why);
});

it("shows servers without what can be a password", () => {
  const servers = ["http://me:sesame@agent", "http://me:12/sesame@agent", "wss://bus.example/nats@eu?token=sesame"];
  expect(serversOf(servers)).toEqual(["http://agent", "http://…@agent", "wss://bus.example/nats@eu"]);
});
