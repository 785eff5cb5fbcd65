import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { adapterPackages, findAdapter } from "../../src/command-line/adapter-packages.js";
import { openDiscovery } from "../../src/discover/open-discovery.js";
import { runProgram } from "../../src/program.js";
import { MemoryTerminal } from "../support/memory-terminal.js";

async function discover(...args: string[]) {
  const terminal = new MemoryTerminal();
  const code = await runProgram(["discover", ...args], terminal);
  return { code, out: terminal.out, err: terminal.err };
}

/** A server that answers every request of Consul's client with these services. */
async function consulWith(services: readonly object[], checks: object[] = []): Promise<string> {
  const server = createServer((_, response) => {
    response.setHeader("X-Consul-Index", "7");
    response.end(JSON.stringify(services.map((Service) => ({ Node: { Node: "m1" }, Service, Checks: checks }))));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return `consul://127.0.0.1:${(server.address() as AddressInfo).port}/orders`;
}

function moduleWith(code: string, extension = "mjs"): string {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-module-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, `discovery.${extension}`);
  writeFileSync(file, code);
  return file;
}

const DISCOVERY = `{ name: "mine", lookup: async () => ["10.0.0.1:7000"], subscribe: async function* () {} }`;

describe("rollcall discover", () => {
  it("prints the listing as a table, in the order of the addresses", async () => {
    const where = await consulWith([
      { ID: "b", Address: "10.0.0.10", Port: 7000, Meta: { zone: "x" } },
      { ID: "a", Address: "10.0.0.9", Port: 7000, Meta: {} },
    ]);
    const { code, out, err } = await discover(where);
    expect([code, err]).toEqual([0, ""]);
    expect(out).toMatch(
      /^consul\(orders\) lists 2 instances\.\n\n {2}ADDRESS +ID +METADATA\n {2}10\.0\.0\.9:7000 +m1:a\n/,
    );
    expect(out).toMatch(/\n {2}10\.0\.0\.10:7000 +m1:b +zone=x\n/);
  });

  it("prints no control character of the registry, as text and as JSON", async () => {
    const evil = "\u001b[2J\u009b31m\u202e\r\nfake";
    const where = await consulWith([{ ID: evil, Address: "10.0.0.9", Port: 7000, Meta: { zone: evil } }]);
    const text = await discover(where);
    expect(text.out).toContain("\\u001b[2J\\u009b31m\\u202e\\u000d\\u000afake");
    const json = await discover("--json", where);
    for (const { out } of [text, json]) expect(out.replaceAll("\n", "")).not.toMatch(/[\p{Cc}\p{Cf}]/u);
    expect(JSON.parse(json.out)).toMatchObject({
      event: "listing",
      instances: [{ id: `m1:${evil}`, metadata: { zone: evil } }],
    });
  });

  it("says what an empty listing means, and exits with 0", async () => {
    const { code, out } = await discover(await consulWith([]));
    expect([code, out]).toEqual([
      0,
      expect.stringMatching(/^consul\(orders\) lists no instances\.\nConsul responded, and has/),
    ]);
  });

  it("tells a service whose checks all fail from one that does not exist", async () => {
    const where = await consulWith(
      [{ ID: "a", Address: "10.0.0.9", Port: 7000 }],
      [{ Status: "critical", Output: "500" }],
    );
    expect((await discover(where)).out).toMatch(
      /lists no instances\.\nThe service exists.*\n\n.*ADDRESS.*\n.*10\.0\.0\.9:7000/,
    );
  });

  it("prints the adapter's own error with its code, and exits with 1", async () => {
    const { code, out, err } = await discover("static:?file=/nowhere/nodes.txt");
    expect([code, out]).toEqual([1, ""]);
    expect(err).toMatch(/^rollcall discover: static\(.*\): \/nowhere\/nodes\.txt does not exist.*\(MISCONFIGURED\)\n$/);
  });

  it.each([
    ["a default export", `export default ${DISCOVERY}`, "mjs"],
    ["an export named discovery", `export const discovery = ${DISCOVERY}`, "mjs"],
    ["a function that returns one", `export default async () => (${DISCOVERY})`, "mjs"],
    ["a CommonJS module", `exports.discovery = ${DISCOVERY}`, "cjs"],
  ])("reads a module with %s", async (_, code, extension) => {
    const { out } = await discover(moduleWith(code, extension));
    expect(out).toBe("mine lists 1 instance.\n\n  ADDRESS\n  10.0.0.1:7000\n");
  });

  it.each([
    ["export default 7", /discovery\.mjs: its default export or its export "discovery" has to be a ServiceDiscovery/],
    ["throw new Error('no luck')", /discovery\.mjs: no luck/],
    ["export default () => { throw new Error('no luck') }", /discovery\.mjs: no luck/],
  ])("says why the module %j cannot be used, and exits with 1", async (code, why) => {
    expect(await discover(moduleWith(code))).toMatchObject({ code: 1, err: expect.stringMatching(why) });
  });

  it.each([
    [[], "missing argument: <where>"],
    [["consul:a", "consul:secret"], "there can be only one <where>"],
    [["orders"], "begins with a mechanism"],
    [["consol:orders"], "unknown mechanism consol; did you mean consul?"],
    [["gopher:orders"], "unknown mechanism gopher; there are cloudmap, consul, "],
    [["localhost:7001,localhost:7002"], "write static: before it"],
    [["consul://127.0.0.1:8500/"], "the name of the service is missing; write for example consul://"],
    [["consul://127.0.0.1:70000/orders"], "port from 1 to 65535"],
    [["dns:orders.example:70000"], "port must be a whole number from 1 to 65535"],
    [["etcd:orders?ttlMs=soon"], 'not "soon"'],
    [["k8s:cluster/shop/orders"], 'not "cluster/shop"'],
    [["consul:orders?datacentre=dc2"], "Did you mean datacenter?"],
    [["dns://me:hunter2@127.0.0.1/orders"], "there can be no user"],
    [["static:10.0.0.1:7000", "--announce", "10.0.0.1"], "--announce: "],
    [["static:10.0.0.1:7000", "--announce", "10.0.0.1:7000"], "static(10.0.0.1:7000) cannot announce"],
  ])("rejects the arguments %j with code 2", async (args, why) => {
    const { code, out, err } = await discover(...args);
    expect({ code, out }).toEqual({ code: 2, out: "" });
    expect(err).toContain(why);
    expect(err).not.toMatch(/hunter2|secret/);
  });

  it("says how to install a missing adapter", async () => {
    const missing = Object.assign(new Error("Cannot find package '@rollcall/redis' imported from /x.js"), {
      code: "ERR_MODULE_NOT_FOUND",
    });
    const redis = { name: "@rollcall/redis", schemes: ["redis"], load: () => Promise.reject(missing) };
    await expect(openDiscovery("redis:orders", [redis])).rejects.toThrow(
      "@rollcall/redis is not installed: npm install @rollcall/redis",
    );
  });
});

describe("the URL of an application", () => {
  const sourceOf = async (where: string) => {
    const { discovery, source } = await openDiscovery(where);
    await discovery[Symbol.asyncDispose]?.();
    return Object.values(source ?? {}).join(" ");
  };

  it.each([
    ["redis://h/2?service=orders", "h:6379 2 {rollcall:orders} orders"],
    ["rediss://me:hunter2@h:6380/2/orders?family=0&prefix=shop", "h:6380 2 {shop:orders} orders"],
    ["redis://me@h/orders", "h:6379 0 {rollcall:orders} orders"],
    ["redis://h/orders?service=orders", "h:6379 0 {rollcall:orders} orders"],
    ["redis:orders?url=redis://:hunter2@h/3", "h 3 {rollcall:orders} orders"],
    ["postgresql://me:hun@ter#2@h/shop?sslmode=require&service=orders&table=t", "h shop t orders"],
    ["postgres://h:6543/shop/orders?pgbouncer=true&options=-c%20a%3Db&password=hunter2", "h:6543 shop rollcall orders"],
    ["postgres://me@/shop?host=/run/postgresql&service=orders", "/run/postgresql shop rollcall orders"],
    ["nats://hunter2@a,nats://b:4223?service=orders", "a:4222,b:4223 rollcall orders"],
    ["wss://me:hunter2@h/nats?service=orders", "wss://h/nats rollcall orders"],
    ["mariadb://me:hunter2@h/shop/orders?tls=skip-verify&tablePrefix=t", "h shop t orders"],
    [
      "mongodb://me:hunter2@a,b/shop?tls=true&connectTimeoutMS=5&appName=@shop@&service=orders",
      "a,b shop rollcall orders",
    ],
    ["consul://h/orders?lease.ttlMs=20000", "http://h:8500 orders"],
    ["ws://h:8080/orders", "ws://h:8080 rollcall orders"],
    ["etcd:orders?url=https://a:2379,https://b:2379", "https://a:2379,https://b:2379 rollcall orders"],
    ["etcd:orders?url=https://a:2379,https://b:2379", "https://a:2379,https://b:2379 rollcall orders"],
    ["consul:orders?url=https://h&token=hunter2&datacenter=dc2", "https://h dc2 orders"],
  ])("%s leads to %s", async (where, source) => {
    expect(await sourceOf(where)).toBe(source);
  });

  it.each([
    ["redis://h/2", "the name of the service is missing"],
    ["postgres://h/shop?sslmode=require", "the name of the service is missing"],
    ["postgres://h/shop/orders?tabel=t", "Did you mean table?"],
    ["https://h:8501", "consul:SERVICE?url=URL"],
  ])("%s is refused with advice", async (where, why) => {
    await expect(sourceOf(where)).rejects.toThrow(why);
  });

  it("is named below the listing, and in its JSON", async () => {
    const where = await consulWith([]);
    expect((await discover(where)).out).toMatch(/\nLooked at server http:\/\/127\.0\.0\.1:\d+, service orders\.\n$/);
    expect(JSON.parse((await discover("--json", where)).out)).toMatchObject({ source: { service: "orders" } });
  });
});

describe("a password that is not encoded", () => {
  const passwords = ["Zk81/9Aq", "Zk81?9Aq", "4711/9Aq", "4711?9Aq", "/Zk81", "Zk81/", "Zk81?x=9Aq", "Zk@81/9Aq"];
  const places = ["redis://app:", "postgres://app:", "etcd://app:", "nats://app:", "consul://app:", "redis:app:"];
  const SHOWN = /Zk|81|4711|9Aq/;

  it.each(places)("is refused in %s with advice, and no part of it is printed", async (start) => {
    for (const password of passwords.filter((one) => start.includes("//") || !one.includes("="))) {
      const { code, out, err } = await discover(`${start}${password}@127.0.0.1:1/orders`);
      expect([code, out, err], password).toEqual([2, "", expect.stringContaining("write %2F for / and %3F for ?")]);
      expect(err).not.toMatch(SHOWN);
    }
  });

  it.each([
    [["discover", "nats://Zk81/9Aq@127.0.0.1:1/orders"]],
    [["redis://app:Zk81/9Aq@127.0.0.1:1/orders"]],
    [["demo", "redis://app:Zk81/9Aq@127.0.0.1:1/orders"]],
    [["demo", "--discovery", "etcd", "--url", "http://app:Zk81@127.0.0.1:1"]],
    [["demo", "--discovery", "consul", "--url", "http://localhost:4711/9Aq@127.0.0.1:1"]],
    [["members", "--url", "http://localhost:4711/9Aq@127.0.0.1:1"]],
  ])("is not printed by rollcall %j", async (args) => {
    const terminal = new MemoryTerminal();
    expect(await runProgram(args, terminal)).toBe(2);
    expect(terminal.out + terminal.err).not.toMatch(SHOWN);
  });

  it.each([
    ["consul", { url: "http://localhost:4711/9Aq@127.0.0.1:1" }],
    ["etcd", { url: "http://localhost:4711/9Aq@127.0.0.1:1" }],
    ["nats", { url: "ws://localhost:4711/9Aq@127.0.0.1:1" }],
    ["postgres", { url: "postgres://localhost:4711/9Aq@127.0.0.1:1/shop" }],
    ["postgres", { url: "postgres://localhost:4711?9Aq@127.0.0.1:1/shop" }],
    ["redis", { url: "redis://localhost:4711#9Aq@127.0.0.1:1" }],
    ["static", { instances: ["tcp://app:Zk81/9Aq@127.0.0.1:1"] }],
  ])("is refused by the adapter for %s in %j, and not shown", async (scheme, options) => {
    const locator = { scheme, servers: [], path: scheme === "static" ? "" : "orders", options };
    const opening = findAdapter(scheme, adapterPackages()).then((adapter) =>
      adapter?.discovery(locator, { canCreate: false }),
    );
    await expect(opening).rejects.toThrow(Object.keys(options)[0]);
    await expect(opening).rejects.not.toThrow(SHOWN);
  });
});
