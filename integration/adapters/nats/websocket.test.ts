import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connect } from "@nats-io/transport-node";
import { type NatsDiscoveryOptions, natsDiscovery } from "@rollcall/nats";
import { describe, expect, it } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { ClientProcess } from "../../harness/registries/client-process.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { NatsServer } from "../../harness/servers/nats.ts";
import { until } from "../../harness/until.ts";
import { newNats } from "./versions.ts";

const SELF = { host: "10.0.0.7", port: 7337, id: "node-1" };
const TIMES = { ttlMs: 6_000, gatherMs: 500, timeoutMs: 5_000 } as const;

describe.skipIf(newNats.program === undefined)("a WebSocket to NATS", { concurrent: true }, () => {
  /** @param tls of the WebSocket @param more further lines of the configuration */
  async function serverWith(onEnd: Cleanup, tls = "no_tls: true", more = "") {
    const port = await freePort();
    const web = `websocket { listen: "127.0.0.1:${port}", ${tls} }`;
    const server = await NatsServer.start(newNats.program as Program, `${web}\n${more}`);
    onEnd(() => server[Symbol.asyncDispose]());
    return { server, port };
  }

  const create = (servers: string, more: Partial<NatsDiscoveryOptions> = {}) =>
    natsDiscovery({ service: "orders", url: servers, ...TIMES, ...more });

  it("finds nodes that use TCP, and leaves the connections of the program as they are", async ({ onTestFinished }) => {
    const { server, port } = await serverWith(onTestFinished);
    const address = `127.0.0.1:${server.port}`;
    const client = await connect({ servers: address, reconnectTimeWait: 50, maxReconnectAttempts: -1 });
    onTestFinished(() => client.close());
    await using overTcp = create(address);
    await overTcp.announce(SELF);
    await using overWebSocket = create(`ws://127.0.0.1:${port}`);
    expect(await overWebSocket.lookup()).toEqual([SELF]);

    const reconnected = (async () => {
      for await (const { type } of client.status()) if (type === "reconnect") return;
    })();
    await client.reconnect();
    await reconnected;
    await client.flush();
  });

  it("uses the credentials, and reports rejected ones", async ({ onTestFinished }) => {
    const { port } = await serverWith(onTestFinished, "no_tls: true", "authorization { user: u, password: p }");
    const servers = `ws://127.0.0.1:${port}/nats`;
    await using discovery = create(servers, { auth: { user: "u", pass: "p" } });
    expect(await discovery.lookup()).toEqual([]);
    await using wrong = create(servers, { auth: { user: "u", pass: "x" } });
    await expect(wrong.lookup()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });

  it("may be encrypted, with a certificate that Node.js trusts", async ({ onTestFinished }) => {
    const authority = await Authority.create(onTestFinished);
    const { certificateFile, keyFile } = await authority.issue("server");
    const tls = `tls { cert_file: "${certificateFile}", key_file: "${keyFile}" }`;
    const { port } = await serverWith(onTestFinished, tls);
    const servers = `wss://localhost:${port}`;
    await using untrusting = create(servers);
    await expect(untrusting.lookup()).rejects.toMatchObject({
      ...{ code: "MISCONFIGURED", message: expect.stringContaining("NODE_EXTRA_CA_CERTS") },
    });

    const options = { service: "orders", url: servers, ...TIMES };
    const trusting = { env: { NODE_EXTRA_CA_CERTS: authority.certificateFile }, onEnd: onTestFinished };
    const client = new ClientProcess({ module: "@rollcall/nats", factory: "natsDiscovery", options }, trusting);
    await client.lists([]);
  });

  it("is replaced by one to another server of the cluster", async ({ onTestFinished }) => {
    const routes = [await freePort(), await freePort()];
    const urls = routes.map((port) => `nats://127.0.0.1:${port}`).join(", ");
    const [one, two] = await Promise.all(
      routes.map((port) => {
        const cluster = `cluster { name: test, listen: "127.0.0.1:${port}", routes: [${urls}] }`;
        return serverWith(onTestFinished, "no_tls: true", cluster);
      }),
    );
    await using discovery = create(`ws://127.0.0.1:${one?.port}`);
    await using other = create(`ws://127.0.0.1:${two?.port}`);
    await other.announce(SELF);
    const isListed = () =>
      discovery.lookup().then(
        (listing) => listing.length === 1,
        () => false,
      );
    await until(isListed, "the servers know each other");
    await one?.server.process.kill();
    await until(isListed, "the other server is used");
  });

  it("reports why a server cannot be reached", async ({ onTestFinished }) => {
    await using discovery = create(`ws://127.0.0.1:${await freePort()}`);
    await expect(discovery.lookup()).rejects.toMatchObject({
      ...{ code: "UNAVAILABLE", message: expect.stringContaining("ECONNREFUSED") },
    });
    const server = createServer((_, response) => response.writeHead(404).end()).listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => void server.close());
    await using wrong = create(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
    await expect(wrong.lookup()).rejects.toMatchObject({
      ...{ code: "UNAVAILABLE", message: expect.stringContaining("accepts no WebSocket there") },
    });
  });
});
