import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { endpointsOf, type Place, parsePlace, urlsOf } from "../../src/discover/place.js";

const plain = { servers: [], options: {} };

it.each<[string, Place]>([
  ["mdns:orders", { ...plain, scheme: "mdns", path: "orders" }],
  ["CONSUL://127.0.0.1:8500/orders", { ...plain, scheme: "consul", servers: ["127.0.0.1:8500"], path: "orders" }],
  ["etcd://[::1]:2379,b/a%2Fb", { ...plain, scheme: "etcd", servers: ["[::1]:2379", "b"], path: "a/b" }],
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
])("reads %s", (text, place) => {
  expect(parsePlace(text)).toEqual(place);
});

it("finds no scheme in a text without one", () => {
  expect(parsePlace("orders")).toBeUndefined();
  expect(parsePlace("127.0.0.1:7001")).toBeUndefined();
});

it("reads nested options, and the content of files without the final line break", () => {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-place-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "password"), "secret\r\n");
  const query = `auth.username=me&auth.password=@${folder}/password&tls.servername=etcd.internal`;
  expect(parsePlace(`etcd:orders?${query}`)?.options).toEqual({
    auth: { username: "me", password: "secret" },
    tls: { servername: "etcd.internal" },
  });
});

it("adds default ports, and uses https if there are options for TLS", () => {
  const place = parsePlace("etcd://10.0.0.7,[::1]:1/orders") as Place;
  expect(endpointsOf(place, 2379)).toEqual(["10.0.0.7:2379", "[::1]:1"]);
  expect(urlsOf(place, 2379)).toEqual(["http://10.0.0.7:2379", "http://[::1]:1"]);
  expect(urlsOf(parsePlace("consul://a/orders?tls=true") as Place, 8500)).toEqual(["https://a:8500"]);
  expect(() => endpointsOf(parsePlace("etcd://a:70000/orders") as Place, 1)).toThrow("port from 1 to 65535");
});

it.each([
  ["consul:100%", "%25"],
  ["consul:orders?token=@/nowhere/token", "cannot read the file for token"],
  ["consul:orders?client=x", "client is for programs only"],
])("rejects %s", (text, why) => {
  expect(() => parsePlace(text)).toThrow(why);
});
