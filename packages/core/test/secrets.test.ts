import { readFile } from "node:fs/promises";
import { inspect } from "node:util";
import { describe, expect, it } from "vitest";
import {
  decodeText,
  fileError,
  hasUnencodedPassword,
  looksSecret,
  parseEndpoint,
  secretText,
  secretTexts,
} from "../src/adapter/index.js";
import { describeValue } from "../src/text/describe.js";

const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le");

describe("secrets from files and functions", () => {
  it.each<[string, string | Uint8Array]>([
    ["as it is", "s3cret"],
    ["with a line end", "s3cret\n"],
    ["with a line end of Windows", "s3cret\r\n"],
    ["with white space before the line end, and empty lines", " s3cret \n\n"],
    ["with a byte order mark", "\uFEFFs3cret\n"],
    ["as bytes with a byte order mark", Buffer.from("\uFEFFs3cret\r\n")],
    ["in UTF-16, as Windows PowerShell writes it", utf16("s3cret\r\n")],
    ["in UTF-16 of the other order", utf16("s3cret\r\n").swap16()],
  ])("a secret is read %s", (_, given) => {
    expect(secretText(given)).toBe("s3cret");
  });

  it("all secrets of an object are read", () => {
    const tls = {
      ca: [Buffer.from("\uFEFFone\n"), "two\r\n"],
      passphrase: "hush\n",
      servername: "a",
      handshakeFirst: true,
    };
    expect(secretTexts(tls)).toEqual({ ca: ["one", "two"], passphrase: "hush", servername: "a", handshakeFirst: true });
  });

  it("white space without a line break stays", () => {
    expect(secretText(" a secret ")).toBe(" a secret ");
    expect(decodeText(" a text \n")).toBe(" a text \n");
  });
});

describe("values that must not be shown", () => {
  it.each([
    "-----BEGIN PRIVATE KEY-----",
    "apiVersion: v1\nkind: Config",
    "https://me:hush@k8s.example.org",
    "https://hush@example.org/repository",
    "me:hush@10.0.0.1:4222",
    "eyJhbGciOiJSUzI1NiIsImtpZCI6IiJ9.e30.c2ln",
    "8f246b77-f3e1-ff88-5b48-8ec93abf3e05",
    "SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY",
    "9j4AAQSkZJRgABAQAAAQABAAD2wCE=",
    "0f1e2d3c4b5a69788796a5b4c3d2e1f0",
  ])("%j is recognised as a secret", (text) => {
    expect(looksSecret(text)).toBe(true);
  });

  it.each([
    "orders",
    "orders-service-eu-west-1.example.org",
    "/var/run/secrets/kubernetes.io/serviceaccount/token",
    "C:\\Users\\me\\.kube\\config",
    "https://10.0.0.1:6443/k8s/clusters/c-m-7x2kq",
    "[fe80::1%eth0]:7337",
  ])("%j is not a secret", (text) => {
    expect(looksSecret(text)).toBe(false);
  });
});

describe("files that cannot be read", () => {
  const errorOf = (path: string) => readFile(path).then(String, fileError);

  it("the error has the path and the cause", async () => {
    expect(await errorOf("/nowhere/node.creds")).toMatchObject({
      code: "ENOENT",
      message: expect.stringMatching(/[/\\]nowhere[/\\]node\.creds/),
    });
  });

  it("the path is not shown if Windows has made a secret an absolute path", () => {
    const path = `${process.cwd()}\\hunter2`;
    const thrown = Object.assign(new Error(`ENOENT: no such file, open '${path}'`), { code: "ENOENT", path });
    expect(fileError(thrown).message).toBe("ENOENT: no such file (the path is not shown, as it may be a secret)");
  });

  it.each(["hunter2", "/9j4AAQSkZJRgABAQAAAQ=", "-----BEGIN X-----\nMIG\n", "eyJhbGciOi.".repeat(40), "s3cret\0"])(
    "the path is not shown if it can be a secret: %j",
    async (secret) => {
      const error = (await errorOf(secret)) as Error;
      expect(error.message).toMatch(/^\w+.*not shown/);
      expect(inspect(error, { depth: 9, showHidden: true })).not.toContain(secret.slice(0, 6));
    },
  );

  it("the path is not shown if the given part of it can be a secret", async () => {
    const error = await readFile("/nowhere/hunter2").catch((thrown) => fileError(thrown, "hunter2"));
    expect(String(error)).toMatch(/ENOENT.*not shown/);
    expect(String(error)).not.toContain("hunter2");
  });

  it("other errors are returned unchanged", () => {
    const error = new Error("the vault is sealed");
    expect(fileError(error)).toBe(error);
    expect(fileError("no").message).toBe("no");
  });
});

it.each([
  "postgres://me:p@ss@db:5432/shop",
  "postgres://me:secret@db/shop?user=me@server&password=a@b/c",
  "postgres://me@[::1]/shop?password=a@b",
  "postgres://me:secret@/shop?host=/run/postgresql",
  "etcd://a:2379,b/orders@eu?tls.ca=@/etc/ca.pem",
  "consul:orders?token=@token.txt",
])("the URL %s has no unencoded password", (url) => {
  expect(hasUnencodedPassword(url)).toBe(false);
});

// By RFC 3986, a path and a query may contain an @, and a password begins after a colon.
it.each([
  "https://cdn.example/acme/nodes@main/targets.json",
  "https://inventory.example/teams/ops@example.com/targets?since=10:00",
  "https://inventory.example/targets?ops@example.com",
  "http://10.0.0.7:8080/nodes@main/targets.json",
  "http://me:secret@[fd00::7]:8080/nodes@main/targets.json",
  "http://localhost:8080/@acme/targets.json",
  "postgres://db.example/shop@eu/orders",
])("the @ in %s does not end a password", (url) => {
  expect(hasUnencodedPassword(url)).toBe(false);
});

it.each([
  "https://me:12/hush@cdn.example/targets",
  "https://first.last:12/hush@cdn.example/targets",
  "https://me:p@ss.word/hush@cdn.example/targets",
  "https://corp.example/me:hush@cdn.example/targets",
  "https://to/ken@cdn.example/targets",
  "nats://to.k/en@10.0.0.7:4222",
  "http://localhost:12/hush@[fd00::7]:8500",
])("the @ in %s can end a password", (url) => {
  expect(hasUnencodedPassword(url)).toBe(true);
});

// With quadratic time, each would take many minutes.
it.each(["x", "1", ":", "//"])("a megabyte of %j is described and refused without stalling the process", (part) => {
  const text = part.repeat(1_000_000);
  expect(describeValue(text)).toBe(`"${text.slice(0, 59)}…`);
  expect(() => parseEndpoint(text)).toThrow(/^".{300}…" is not an endpoint/);
});
