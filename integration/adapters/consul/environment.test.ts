import { mkdir, writeFile } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo, ListenOptions, Server } from "node:net";
import { join } from "node:path";
import type { TLSSocket } from "node:tls";
import { consulDiscovery } from "@rollcall/consul";
import { expect, it, onTestFinished, vi } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { run } from "../../harness/servers/run.ts";
import { consul } from "./program.ts";

/** What the variables of a case can refer to. */
interface Place {
  /** Addresses of servers, without a scheme. */
  readonly plain: string;
  readonly secure: string;
  readonly misnamed: string;
  readonly socket: string;
  readonly secureSocket: string;
  /** The folder with the files `ca.pem`, `client.pem`, `client.key`, `token` and `empty`, and the folder `authorities`. */
  readonly files: string;
}
type Variables = Readonly<Record<string, string>>;

const NAMES = ["ADDR", "SSL", "SSL_VERIFY", "AUTH", "TOKEN", "TOKEN_FILE"].map((name) => `CONSUL_HTTP_${name}`);
NAMES.push("CONSUL_CACERT", "CONSUL_CAPATH", "CONSUL_CLIENT_CERT", "CONSUL_CLIENT_KEY", "CONSUL_TLS_SERVER_NAME");
NAMES.push("CONSUL_NAMESPACE", "CONSUL_PARTITION");

it.skipIf(!consul).each<[string, (place: Place) => Variables, outcome?: string]>([
  ["an address without a scheme", ({ plain }) => ({ ADDR: plain })],
  ["an http: URL", ({ plain }) => ({ ADDR: `http://${plain}` })],
  ["a URL with a path", ({ plain }) => ({ ADDR: `http://${plain}/proxy/consul` })],
  ["another scheme", ({ plain }) => ({ ADDR: `ftp://${plain}` }), "an error"],
  ["a socket", ({ socket }) => ({ ADDR: `unix://${socket}` })],
  ["a socket, user and token", ({ socket }) => ({ ADDR: `unix://${socket}`, AUTH: "me:a:b", TOKEN: "t" })],
  ["a socket with TLS", ({ secureSocket, files }) => ({ ADDR: `unix://${secureSocket}`, SSL: "true", ...ca(files) })],
  ["an https: URL", ({ secure, files }) => ({ ADDR: `https://${secure}`, ...ca(files) })],
  ["SSL for an address", ({ secure, files }) => ({ ADDR: secure, SSL: "1", ...ca(files) })],
  ["SSL for an http: URL", ({ secure, files }) => ({ ADDR: `http://${secure}`, SSL: "TRUE", ...ca(files) })],
  ["SSL turned off for an https: URL", ({ secure, files }) => ({ ADDR: `https://${secure}`, SSL: "0", ...ca(files) })],
  ["SSL turned off", ({ plain }) => ({ ADDR: plain, SSL: "false" })],
  ["a user without a password", ({ plain }) => ({ ADDR: plain, AUTH: "me" })],
  ["a token", ({ plain }) => ({ ADDR: plain, TOKEN: "t" })],
  ["a token and a file", ({ plain, files }) => ({ ADDR: plain, TOKEN: "t", TOKEN_FILE: `${files}/token` })],
  ["a token and an empty file", ({ plain, files }) => ({ ADDR: plain, TOKEN: "t", TOKEN_FILE: `${files}/empty` })],
  ["a token and no file", ({ plain, files }) => ({ ADDR: plain, TOKEN: "t", TOKEN_FILE: `${files}/gone` }), "an error"],
  ["no authority", ({ secure }) => ({ ADDR: `https://${secure}` }), "an error"],
  ["no check of certificates", ({ misnamed }) => ({ ADDR: `https://${misnamed}`, SSL_VERIFY: "false" })],
  ["a folder of authorities", ({ secure, files }) => ({ ADDR: `https://${secure}`, CAPATH: `${files}/authorities` })],
  ["authorities", ({ secure, files }) => ({ ADDR: `https://${secure}`, ...ca(files), CAPATH: "/nowhere" })],
  ["an empty authority", ({ secure, files }) => ({ ADDR: `https://${secure}`, CACERT: `${files}/empty` }), "an error"],
  ["another name", ({ misnamed, files }) => ({ ADDR: `https://${misnamed}`, ...ca(files) }), "an error"],
  [
    "the server's name",
    ({ misnamed, files }) => ({ ADDR: `https://${misnamed}`, ...ca(files), TLS_SERVER_NAME: "server.dc1.consul:8501" }),
  ],
  [
    "a client certificate",
    ({ secure, files }) => ({
      ...{ ADDR: `https://${secure}`, ...ca(files) },
      ...{ CLIENT_CERT: `${files}/client.pem`, CLIENT_KEY: `${files}/client.key` },
    }),
  ],
  [
    "a client certificate without a key",
    ({ secure, files }) => ({ ADDR: `https://${secure}`, ...ca(files), CLIENT_CERT: `${files}/client.pem` }),
    "an error",
  ],
  ["a namespace and a partition", ({ plain }) => ({ ADDR: plain, NAMESPACE: "team", PARTITION: "part" })],
])("the adapter reads the environment like consul: %s", async (_, variables, outcome = "a response") => {
  const { place, asked } = await listeners();
  const given = Object.entries(variables(place)).map(([name, value]) => [
    NAMES.find((long) => long === `CONSUL_HTTP_${name}` || long === `CONSUL_${name}`),
    value,
  ]);
  for (const name of NAMES) vi.stubEnv(name, Object.fromEntries(given)[name] ?? "");
  onTestFinished(() => void vi.unstubAllEnvs());
  const theirs = await askedBy(asked, () => run([consul?.path as string, "catalog", "services"]));
  expect(theirs).toHaveLength(outcome === "an error" ? 1 : 2);
  expect(theirs[0]).toBe(outcome);
  expect(await askedBy(asked, byAdapter)).toEqual(theirs);
});

const ca = (files: string) => ({ CACERT: `${files}/ca.pem` });

async function byAdapter(): Promise<unknown> {
  await using discovery = consulDiscovery({ service: "orders" });
  return await discovery.lookup();
}

/** The result, and what each request had. */
async function askedBy(asked: object[], ask: () => Promise<unknown>): Promise<unknown[]> {
  asked.length = 0;
  const outcome = await ask().then(
    () => "a response",
    () => "an error",
  );
  return [outcome, ...asked];
}

/** Servers that return an empty answer, and record where and with which credentials they were asked. */
async function listeners(): Promise<{ place: Place; asked: object[] }> {
  const files = temporaryFolder("consul", onTestFinished);
  const authority = await Authority.create(onTestFinished);
  const [server, other, client] = [
    await authority.issue("server"),
    await authority.issue("server", "DNS:server.dc1.consul"),
    await authority.issue("client"),
  ];
  await mkdir(join(files, "authorities", "ours"), { recursive: true });
  const contents = { "ca.pem": authority.certificate, "authorities/ours/ca.pem": authority.certificate };
  const credentials = { "client.pem": client.certificate, "client.key": client.key, token: " fresh\n", empty: "" };
  for (const [name, text] of Object.entries({ ...contents, ...credentials })) await writeFile(join(files, name), text);

  const asked: object[] = [];
  const answer =
    (at: string): RequestListener =>
    ({ url = "", headers, socket }, response) => {
      const { pathname, searchParams } = new URL(url, "http://here");
      asked.push({
        at,
        prefix: pathname.slice(0, pathname.indexOf("/v1/")),
        token: headers["x-consul-token"],
        user: headers.authorization,
        namespace: headers["x-consul-namespace"] ?? searchParams.get("ns") ?? undefined,
        partition: searchParams.get("partition"),
        certificate: (socket as TLSSocket).getPeerCertificate?.().subject?.CN,
      });
      response.writeHead(200, { "content-type": "application/json", "x-consul-index": "1" });
      response.end(pathname.includes("/health/") ? "[]" : "{}");
    };
  const secured = (at: string, { certificate: cert, key }: { certificate: string; key: string }) =>
    createSecureServer({ cert, key, requestCert: true, rejectUnauthorized: false }, answer(at));
  const socket = join(files, "consul.sock");
  const secureSocket = join(files, "secure.sock");
  const place = {
    ...{ files, socket, secureSocket },
    plain: await listen(createServer(answer("plain"))),
    secure: await listen(secured("secure", server)),
    misnamed: await listen(secured("misnamed", other)),
  };
  await listen(createServer(answer("socket")), { path: socket });
  await listen(secured("secure socket", server), { path: secureSocket });
  return { place, asked };
}

async function listen(server: Server, where: ListenOptions = { host: "127.0.0.1", port: 0 }): Promise<string> {
  await new Promise<void>((listening) => void server.listen(where, listening));
  onTestFinished(() => {
    (server as ReturnType<typeof createServer>).closeAllConnections();
    server.close();
  });
  return where.path ?? `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
