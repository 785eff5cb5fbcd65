import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readEnvironment } from "../src/environment.js";

const pem = (name: string) => `-----BEGIN ${name}`;

async function folderWithFiles(): Promise<(name: string) => string> {
  const folder = await mkdtemp(join(tmpdir(), "rollcall-consul-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  await mkdir(join(folder, "cas/inner"), { recursive: true });
  const files = {
    ca: pem("ca"),
    cert: "cert",
    key: "key",
    blank: "\n",
    "cas/readme": "no",
    "cas/inner/one": pem("one"),
  };
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
  return (name) => join(folder, name);
}

it.each<[string | undefined, string | undefined, string | undefined]>([
  [undefined, undefined, undefined],
  [undefined, "1", "https://127.0.0.1:8500"],
  ["a:1", "F", "http://a:1"],
  ["a:1", "True", "https://a:1"],
  ["HTTP://a:1", "t", "https://a:1"],
  ["https://a:1", "0", "https://a:1"],
  ["unix:///run/a.sock", "false", "unix:///run/a.sock"],
])("CONSUL_HTTP_ADDR=%s and CONSUL_HTTP_SSL=%s give the URL %s", (CONSUL_HTTP_ADDR, CONSUL_HTTP_SSL, url) => {
  const environment = readEnvironment("test", { CONSUL_HTTP_ADDR, CONSUL_HTTP_SSL });
  expect([environment.url, "tls" in environment]).toEqual([url, url?.startsWith("https:") ?? false]);
});

it.each([
  [{ CONSUL_HTTP_AUTH: "me" }, { auth: "me:" }],
  [{ CONSUL_HTTP_AUTH: "me:sesame" }, { auth: "me:sesame" }],
  [
    { CONSUL_NAMESPACE: "n", CONSUL_PARTITION: "p" },
    { namespace: "n", partition: "p" },
  ],
  [{ CONSUL_NAMESPACE: "", CONSUL_CLIENT_CERT: "/needs/no/key/without/tls" }, {}],
])("the variables %j give %j", (variables, expected) => {
  expect(readEnvironment("test", variables)).toStrictEqual({ tokenVariable: "CONSUL_HTTP_TOKEN", ...expected });
});

it("the variables for TLS give the certificates, the name of the server and the check", async () => {
  const path = await folderWithFiles();
  const tlsOf = (variables: Record<string, string>) =>
    readEnvironment("test", { CONSUL_HTTP_SSL: "true", ...variables }).tls?.();
  expect(await tlsOf({})).toStrictEqual({});
  expect(await tlsOf({ CONSUL_CAPATH: path("cas") })).toEqual({ ca: [pem("one")] });
  expect(await tlsOf({ CONSUL_CAPATH: path("cas"), CONSUL_CACERT: path("ca") })).toEqual({ ca: [pem("ca")] });
  expect(await tlsOf({ CONSUL_CLIENT_CERT: path("cert"), CONSUL_CLIENT_KEY: path("key") })).toEqual({
    cert: "cert",
    key: "key",
  });
  expect(await tlsOf({ CONSUL_TLS_SERVER_NAME: "a.test:8501" })).toEqual({ servername: "a.test" });
  expect(await tlsOf({ CONSUL_HTTP_SSL_VERIFY: "false" })).toEqual({ rejectUnauthorized: false });
  await expect(tlsOf({ CONSUL_CACERT: path("key") })).rejects.toThrow("CONSUL_CACERT: no certificate");
});

it("the file with a token takes precedence over CONSUL_HTTP_TOKEN, unless it is empty", async () => {
  const path = await folderWithFiles();
  const tokenOf = (file: string, CONSUL_HTTP_TOKEN?: string) =>
    readEnvironment("test", { CONSUL_HTTP_TOKEN_FILE: path(file), CONSUL_HTTP_TOKEN }).token?.();
  expect([await tokenOf("key", "given"), await tokenOf("blank", "given"), await tokenOf("blank")]).toEqual([
    "key",
    "given",
    "",
  ]);
});
