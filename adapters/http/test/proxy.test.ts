import { once } from "node:events";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { type AddressInfo, connect, type Socket } from "node:net";
import { inspect } from "node:util";
import type { DiscoveryError } from "@rollcall/core";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { Authority } from "../../../integration/harness/certificates.js";
import { type HttpDiscoveryOptions, httpDiscovery } from "../src/index.js";

const ONE = '["10.0.0.7:7337"]';
const LOGIN = `Basic ${btoa("me:sesame@100%")}`;

beforeEach(() => {
  for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) vi.stubEnv(name, undefined);
  return () => void vi.unstubAllEnvs();
});

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

/**
 * Sets both variables to a proxy that responds to plain requests itself, and leads each tunnel to one TLS server.
 *
 * @param status of the proxy's responses; 0 for none
 */
async function proxying(status = 200, names = "DNS:registry.test,IP:192.0.2.7") {
  const authority = await Authority.create(onTestFinished);
  const { certificate: cert, key } = await authority.issue("registry", names);
  const [atProxy, atServer]: [IncomingMessage[], IncomingMessage[]] = [[], []];
  const serverPort = await listening(
    createSecureServer({ cert, key }, (request, response) => response.end(atServer.push(request) && ONE)),
  );
  const proxy = createServer((request, response) => {
    atProxy.push(request);
    if (status !== 0) response.writeHead(status).end(status === 200 ? ONE : request.headers["proxy-authorization"]);
  });
  proxy.on("connect", (request: IncomingMessage, socket: Socket) => {
    atProxy.push(request);
    socket.on("error", () => {}).on("end", () => socket.destroy());
    if (status !== 0) socket.write(`HTTP/1.1 ${status} Whatever\r\n\r\n`);
    if (status !== 200) return void socket.resume();
    socket.pipe(connect(serverPort, "127.0.0.1").on("error", () => {})).pipe(socket);
  });
  const address = `127.0.0.1:${await listening(proxy)}`;
  for (const name of ["HTTP_PROXY", "HTTPS_PROXY"]) vi.stubEnv(name, `http://me:sesame%40100%@${address}`);
  const lookup = (url: string, options: Partial<HttpDiscoveryOptions> = {}) => {
    const tls = url.startsWith("https") ? { ca: authority.certificate } : undefined;
    return httpDiscovery({ url, tls, headers: { "x-token": "t" }, timeoutMs: 60_000, ...options }).lookup();
  };
  return { address, atProxy, atServer, lookup };
}

// RFC 9112, 3.2: a proxy gets the absolute form of a plain request, and CONNECT for a tunnel.
it("the proxy gets a plain request with the whole URL", async () => {
  const { atProxy, lookup } = await proxying();
  expect(await lookup("http://you:pw@registry.test:8080/nodes?a=1#b")).toHaveLength(1);
  const headers = {
    host: "registry.test:8080",
    "proxy-authorization": LOGIN,
    authorization: `Basic ${btoa("you:pw")}`,
  };
  expect(atProxy).toMatchObject([{ url: "http://registry.test:8080/nodes?a=1", headers }]);
});

it.each(["registry.test", "192.0.2.7"])("TLS to %s goes through a tunnel, and credentials stay apart", async (host) => {
  const { atProxy, atServer, lookup } = await proxying();
  expect(await lookup(`https://${host}/nodes`)).toHaveLength(1);
  expect(atProxy).toMatchObject([{ method: "CONNECT", url: `${host}:443`, headers: { "proxy-authorization": LOGIN } }]);
  expect(atServer).toMatchObject([{ url: "/nodes", headers: { host, "x-token": "t" } }]);
  expect(atProxy[0]?.headers).not.toHaveProperty("x-token");
  expect(atServer[0]?.headers).not.toHaveProperty("proxy-authorization");
});

it.each(["registry.test", "192.0.2.7"])("the certificate behind a tunnel has to be that of %s", async (host) => {
  const { lookup } = await proxying(200, "DNS:localhost,IP:127.0.0.1");
  await expect(lookup(`https://${host}/nodes`)).rejects.toThrow("certificate is not trusted");
});

describe.each(["http", "https"])("an error of a request with %s names the proxy, without its password,", (scheme) => {
  it.each([
    [407, "UNAUTHENTICATED"],
    [502, "UNAVAILABLE"],
  ])("if the proxy responds with %i", async (status, code) => {
    const { address, lookup } = await proxying(status);
    const error = (await lookup(`${scheme}://registry.test/nodes`).catch((thrown) => thrown)) as DiscoveryError;
    expect(error).toMatchObject({ code, message: expect.stringContaining(`proxy ${address}`) });
    expect(inspect(error, { depth: 9 })).not.toMatch(/sesame|bWU6c2Vz/);
  });

  it("if the proxy does not respond, and the connection is closed", async () => {
    const { address, atProxy, lookup } = await proxying(0);
    const failure = { code: "TIMED_OUT", message: expect.stringContaining(`proxy ${address}`) };
    await expect(lookup(`${scheme}://registry.test/nodes`, { timeoutMs: 1_000 })).rejects.toMatchObject(failure);
    await expect.poll(() => atProxy[0]?.socket.destroyed).toBe(true);
  });
});

// The rules are those of Go's golang.org/x/net/http/httpproxy. Where curl's manual differs, it says that lower case
// wins, and that a name with a leading dot also matches itself. No request is sent.
describe("the choice of a proxy", () => {
  const proxyOf = (url: string, variables: Record<string, string>, options = {}) => {
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    return /proxy (.*)\)/.exec(httpDiscovery({ url, ...options }).name)?.[1];
  };

  it.each([
    ["http://a.test", { http_proxy: "", HTTP_PROXY: "http://[fd00::1]:1/" }, "[fd00::1]:1"],
    ["https://a.test", { HTTP_PROXY: "plain:1", https_proxy: "https://secure:1" }, "secure:1"],
    ["https://a.test", { HTTP_PROXY: "plain:1" }, undefined],
    ["http://localhost:1", { HTTP_PROXY: "p:1" }, undefined],
    ["http://127.0.0.9", { HTTP_PROXY: "p:1" }, undefined],
    ["http://[::ffff:127.0.0.1]", { HTTP_PROXY: "p:1" }, undefined],
    ["http://[::1]", { HTTP_PROXY: "socks5://p:1" }, undefined],
    ["http://a.test", { HTTP_PROXY: "p:1", no_proxy: "a.test" }, undefined],
  ])("for %s with %j is %s", (url, variables, proxy) => {
    expect(proxyOf(url, variables)).toBe(proxy);
  });

  it.each([
    ["*", "a.test", true],
    ["b.test, A.Test", "x.a.test", true],
    [".a.test", "a.test", true],
    ["*.a.test", "x.a.test.", true],
    ["a.test", "xa.test", false],
    ["a.test:80", "a.test", true],
    ["a.test:80", "a.test:81", false],
    ["10.0.0.0/8", "10.1.2.3", true],
    ["10.0.0.0/8,0.0.7,10.0.0.0/99,", "11.0.0.7", false],
    ["10.0.0.7:81", "10.0.0.7:81", true],
    ["fd00::/8", "[fd00::7]", true],
    ["fd00:0::7", "[fd00::7]", true],
    ["[fd00::7]:81", "[fd00::7]:81", true],
  ])("with NO_PROXY %j leaves out %s: %s", (NO_PROXY, host, isDirect) => {
    expect(proxyOf(`http://${host}`, { HTTP_PROXY: "p:1", NO_PROXY })).toBe(isDirect ? undefined : "p:1");
  });

  it("prefers the variable in lower case", ({ skip }) => {
    skip(process.platform === "win32", "needs Unix for variables that differ only in case");
    expect(proxyOf("http://a.test", { http_proxy: "low:1", HTTP_PROXY: "up:1" })).toBe("low:1");
  });

  it("leaves out a Unix socket", () => {
    expect(proxyOf("http://docker", { HTTP_PROXY: "p:1" }, { socketPath: "/run/a.sock" })).toBeUndefined();
  });

  it.each(["socks5://me:sesame@p:1", "http://me:12/sesame@p", "me:sesame#@p:1"])("refuses %s", (HTTP_PROXY) => {
    expect(() => proxyOf("http://a.test", { HTTP_PROXY })).toThrow(/HTTP_PROXY must be/i);
    expect(() => proxyOf("http://a.test", { HTTP_PROXY })).not.toThrow("sesame");
  });
});
