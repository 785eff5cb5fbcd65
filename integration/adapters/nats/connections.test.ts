import { writeFile } from "node:fs/promises";
import { connect } from "@nats-io/transport-node";
import { faultProxy } from "@rollcall/conformance";
import { systemClock } from "@rollcall/core";
import { type NatsDiscoveryOptions, natsDiscovery } from "@rollcall/nats";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import { clientSockets } from "../../harness/client-sockets.ts";
import { freePort } from "../../harness/ports.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { NatsServer } from "../../harness/servers/nats.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { tlsFront } from "../../harness/tls-front.ts";
import { newNats } from "./versions.ts";

const SELF = { host: "10.0.0.7", port: 7337 };
/** Longer than a test waits, so that no timeout closes a socket. */
const NEVER_MS = 10 * IN_TIME_MS;
/** Lets the 3 s of a withdrawal pass at once. */
const impatient: typeof systemClock = {
  now: () => systemClock.now(),
  schedule: (ms, act) => systemClock.schedule(ms === 3_000 ? 1 : ms, act),
};

async function start(more = "") {
  const webPort = await freePort();
  const web = `websocket { listen: "127.0.0.1:${webPort}", no_tls: true }`;
  const server = await NatsServer.start(newNats.program as Program, `${web}\n${more}`);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return { server, port: server.port, webPort };
}

function opened(servers: string, more: Partial<NatsDiscoveryOptions> = {}) {
  const discovery = natsDiscovery({ service: "orders", url: servers, gatherMs: 50, timeoutMs: NEVER_MS, ...more });
  onTestFinished(() => discovery[Symbol.asyncDispose]().catch(() => {}));
  return discovery;
}

describe.skipIf(!newNats.program)("a connection to NATS", () => {
  it("sends the host name to a front that routes by it", async () => {
    const authority = await Authority.create(onTestFinished);
    const { port: behind } = await start("tls {}\nallow_non_tls: true");
    const port = await tlsFront(await authority.issue("front"), behind, onTestFinished);
    const tls = { ca: authority.certificate, handshakeFirst: true };
    expect(await opened(`localhost:${port}`, { tls }).lookup()).toEqual([]);
  });

  it("has the time of timeoutMs in a lookup", async () => {
    await using door = await faultProxy({ port: (await start()).port });
    door.delay(20);
    expect(await opened(`127.0.0.1:${door.port}`, { clock: impatient }).lookup()).toEqual([]);
  });

  it("fails with a code while a file of TLS is missing or half written, and works afterwards", async () => {
    const authority = await Authority.create(onTestFinished);
    const { certificateFile, keyFile, key } = await authority.issue("both");
    const { port } = await start(`tls { cert_file: "${certificateFile}", key_file: "${keyFile}" }`);
    const tls = { caFile: authority.certificateFile, certFile: certificateFile, keyFile: `${keyFile}.new` };
    const discovery = opened(`127.0.0.1:${port}`, { tls });
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "MISCONFIGURED" });
    await writeFile(tls.keyFile, key.slice(0, 60));
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "MISCONFIGURED" });
    await writeFile(tls.keyFile, key);
    expect(await discovery.lookup()).toEqual([]);
  });

  it("dials only the named port over WebSocket, also in a program that uses TCP", async () => {
    const { port, webPort } = await start();
    await (await connect({ servers: `127.0.0.1:${port}` })).close();
    const sockets = clientSockets(onTestFinished);
    await opened(`ws://127.0.0.1:${webPort}`).lookup();
    expect(sockets.ports()).toEqual([webPort]);
  });

  it("asks for the URL of a WebSocket as it is written", async () => {
    const { webPort } = await start();
    const urls: string[] = [];
    class Diverted extends WebSocket {
      constructor(url: string) {
        super(`ws://127.0.0.1:${webPort}`);
        urls.push(url);
      }
    }
    vi.stubGlobal("WebSocket", Diverted);
    onTestFinished(() => void vi.unstubAllGlobals());
    await opened("wss://127.0.0.1:80/nats").lookup();
    expect(urls).toEqual(["wss://127.0.0.1:80/nats"]);
  });
});

describe.skipIf(!newNats.program)("dispose while NATS hangs", () => {
  it.each([
    ["nats", "connecting", {}],
    ["nats", "in a TLS handshake", { tls: { handshakeFirst: true } }],
    ["nats", "open", {}],
    ["ws", "connecting", {}],
    ["wss", "in a TLS handshake", {}],
    ["ws", "open", {}],
  ])("closes sockets for %s that are %s", async (scheme, state, more) => {
    const { server, ...ports } = await start();
    const port = scheme === "nats" ? ports.port : ports.webPort;
    const sockets = clientSockets(onTestFinished);
    const discovery = opened(`${scheme}://127.0.0.1:${port}`, { clock: impatient, ...more });
    if (state !== "open") server.process.pause();
    const begun = Promise.allSettled([discovery.announce(SELF), discovery.subscribe()[Symbol.asyncIterator]().next()]);
    if (state === "open") await begun.then(() => server.process.pause());
    // A second WebSocket waits for the TLS handshake of the first, because they might share a connection of HTTP/2.
    await expect.poll(() => sockets.open(port)).toBe(scheme === "wss" ? 1 : 2);
    await discovery[Symbol.asyncDispose]().catch(() => {});
    await expect.poll(() => sockets.open(port)).toBe(0);
  });
});
