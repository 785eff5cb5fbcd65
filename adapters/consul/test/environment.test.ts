import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { readEnvironment } from "../src/environment.js";
import { type ConsulDiscoveryOptions, consulDiscovery } from "../src/index.js";
import { ConsulStandIn } from "./support/consul-stand-in.js";

beforeEach(() => {
  for (const name of Object.keys(process.env)) if (name.startsWith("CONSUL_")) vi.stubEnv(name, "");
  return () => void vi.unstubAllEnvs();
});

const set = (variables: Readonly<Record<string, string>>) => {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
};

async function start(): Promise<ConsulStandIn> {
  const consul = await ConsulStandIn.start();
  onTestFinished(() => consul[Symbol.asyncDispose]());
  return consul;
}

async function tokenSent(consul: ConsulStandIn, options: Partial<ConsulDiscoveryOptions> = {}): Promise<unknown> {
  await using discovery = consulDiscovery({ service: "orders", ...options });
  await discovery.lookup();
  return consul.asked.at(-1)?.headers["x-consul-token"];
}

it("a path in CONSUL_HTTP_ADDR is that of a socket", () => {
  expect(readEnvironment("test", { CONSUL_HTTP_ADDR: "/run/consul.sock" }).url).toBe("unix:///run/consul.sock");
});

it("without the option url, the address and the token are those of Consul's own tools", async () => {
  const consul = await start();
  set({ CONSUL_HTTP_ADDR: `127.0.0.1:${consul.port}`, CONSUL_HTTP_TOKEN: "theirs" });
  expect(await tokenSent(consul)).toBe("theirs");
});

it("an option wins over its variable", async () => {
  const consul = await start();
  set({ CONSUL_HTTP_ADDR: `127.0.0.1:${consul.port}`, CONSUL_HTTP_TOKEN_FILE: "/nowhere", CONSUL_PARTITION: "theirs" });
  expect(await tokenSent(consul, { token: "ours", partition: "ours" })).toBe("ours");
  expect(consul.asked[0]?.query.get("partition")).toBe("ours");
});

it("with the option url, no variable is used, so that a token goes only to the server it is for", async () => {
  const consul = await start();
  set({ CONSUL_HTTP_ADDR: "127.0.0.1:1", CONSUL_HTTP_TOKEN: "theirs", CONSUL_HTTP_AUTH: "a:b", CONSUL_HTTP_SSL: "no" });
  expect(await tokenSent(consul, { url: consul.url })).toBeUndefined();
  expect(consul.asked[0]?.headers.authorization).toBeUndefined();
});

it("a file with a token is read before each request", async () => {
  const consul = await start();
  const folder = await mkdtemp(join(tmpdir(), "rollcall-consul-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const file = join(folder, "token");
  set({ CONSUL_HTTP_ADDR: consul.url, CONSUL_HTTP_TOKEN_FILE: file });
  await using discovery = consulDiscovery({ service: "orders" });
  for (const token of ["first", "second"]) {
    await writeFile(file, `${token}\n`);
    await discovery.lookup();
    expect(consul.asked.at(-1)?.headers["x-consul-token"]).toBe(token);
  }
});

it.each<[string, Readonly<Record<string, string>>, object?]>([
  ["CONSUL_HTTP_ADDR", { CONSUL_HTTP_ADDR: "ftp://s3cret@here" }],
  ["CONSUL_HTTP_ADDR", { CONSUL_HTTP_ADDR: "s3cret here" }],
  ["CONSUL_HTTP_ADDR", { CONSUL_HTTP_ADDR: "here:8501" }, { tls: {} }],
  ["CONSUL_HTTP_SSL", { CONSUL_HTTP_SSL: "s3cret" }],
  ["CONSUL_HTTP_SSL_VERIFY", { CONSUL_HTTP_SSL_VERIFY: "s3cret" }],
  ["CONSUL_CLIENT_CERT", { CONSUL_HTTP_SSL: "true", CONSUL_CLIENT_KEY: "s3cret" }],
  ["CONSUL_CLIENT_KEY", { CONSUL_HTTP_SSL: "true", CONSUL_CLIENT_CERT: "s3cret" }],
])("an invalid %s is named: %j", (name, variables, options = {}) => {
  set(variables);
  const create = () => consulDiscovery({ service: "orders", ...options });
  const message = expect.stringContaining(`consulDiscovery: ${name} must be `);
  expect(create).toThrow(expect.objectContaining({ code: "INVALID_OPTION", message }));
  expect(create).not.toThrow("s3cret");
});

it.each<[string, Readonly<Record<string, string>>]>([
  ["CONSUL_HTTP_ADDR", { CONSUL_HTTP_ADDR: "127.0.0.1:1" }],
  ["CONSUL_HTTP_TOKEN_FILE", { CONSUL_HTTP_ADDR: "127.0.0.1:1", CONSUL_HTTP_TOKEN_FILE: "/nowhere/token" }],
  ["CONSUL_HTTP_TOKEN", { CONSUL_HTTP_ADDR: "127.0.0.1:1", CONSUL_HTTP_TOKEN: "two\nlines" }],
  ["CONSUL_CACERT", { CONSUL_HTTP_ADDR: "https://127.0.0.1:1", CONSUL_CACERT: "/nowhere/ca.pem" }],
  ["CONSUL_CAPATH", { CONSUL_HTTP_ADDR: "https://127.0.0.1:1", CONSUL_CAPATH: "/nowhere/authorities" }],
])("an error of a request names %s instead of an option", async (name, variables) => {
  set(variables);
  await using discovery = consulDiscovery({ service: "orders" });
  const error = await discovery.lookup().then(
    () => undefined,
    (thrown: Error) => thrown,
  );
  expect(error?.message).toContain(name);
  expect(error?.message).not.toContain("option");
});

it("a url can be that of a socket", async () => {
  await using discovery = consulDiscovery({ service: "orders", url: "unix:///nowhere/consul.sock" });
  const message = expect.stringContaining("unix:///nowhere/consul.sock");
  await expect(discovery.lookup()).rejects.toMatchObject({ code: "UNAVAILABLE", message });
});
