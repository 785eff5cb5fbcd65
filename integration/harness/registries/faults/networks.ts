import { once } from "node:events";
import { type AddressInfo, connect, createServer, type ListenOptions } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { Authority } from "../../certificates.ts";
import type { Cleanup } from "../../cleanup.ts";
import { temporaryFolder } from "../../cleanup.ts";
import { Ethernet, findNamespaces, Host } from "../../network/namespaces.ts";
import { NodeProcess } from "../../processes/node-process.ts";
import { ClientProcess } from "../client-process.ts";
import { idOf } from "../numbers.ts";
import type { Registry } from "../registry.ts";
import { RegistryFixture } from "../registry-fixture.ts";

const namespaces = await findServer("network-namespaces", findNamespaces);
const RELAY = fileURLToPath(new URL("../programs/relay.ts", import.meta.url));
/** An address in the test's own network. */
const SERVER = "10.1.0.1";
const PORT = 7000;
const RESETS = 25;
/** About as long as a TLS handshake takes on a busy machine, in milliseconds. */
const RESET_EVERY_MS = 20;

/** Listens at another address, and forwards to the fixture's proxy. */
async function listenFor(fixture: RegistryFixture, where: ListenOptions, onEnd: Cleanup): Promise<number> {
  const server = createServer((inbound) => {
    const outbound = connect(fixture.proxy.port, "127.0.0.1");
    inbound.pipe(outbound).pipe(inbound);
    for (const [socket, other] of [
      [inbound, outbound],
      [outbound, inbound],
    ] as const) {
      socket.on("error", () => {}).on("close", () => other.destroy());
    }
  }).listen(where);
  await once(server, "listening");
  onEnd(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** The registry on a machine of a network, and a machine that is not connected to it yet. */
async function elsewhere(registry: Registry, onEnd: Cleanup) {
  const fixture = await RegistryFixture.begin(registry, onEnd);
  const folder = temporaryFolder("relay", onEnd);
  await listenFor(fixture, { path: join(folder, "socket") }, onEnd);
  const network = await Ethernet.create(onEnd);
  const [there, here] = [await network.addHost(`${SERVER}/24`), await Host.create(onEnd)];
  const args = [SERVER, String(PORT), join(folder, "socket")];
  const relay = new NodeProcess(RELAY, { ...there.processOptions, args });
  await relay.line((line) => line === "ready");
  const { module, factory } = registry;
  const options = fixture.options({ host: SERVER, port: PORT });
  const visit = () => new ClientProcess({ module, factory, options }, here.processOptions);
  return { fixture, here, visit, connect: () => here.attach(network, "10.1.0.2/24") };
}

export function networks(registry: Registry): void {
  it("connects to an IPv6 address and to a host name in capitals", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    await fixture.put([1]);
    const port = await listenFor(fixture, { host: "::1", port: 0 }, onTestFinished);
    for (const access of [{ host: "[::1]", port }, { host: "[0:0::0:1]", port }, { host: "LOCALHOST" }]) {
      expect(await fixture.lookup(access), access.host).toMatchObject([{ id: idOf(1) }]);
    }
  });

  it("fails if the registry does not listen on the configured address family", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const refusal = { code: "UNAVAILABLE", retryable: true, message: expect.stringContaining("[::1]") };
    await expect(fixture.lookup({ host: "[::1]" })).rejects.toMatchObject(refusal);
  });

  if (registry.without?.tls === undefined)
    it("survives repeated connection resets, even during TLS handshakes, and recovers", async ({ onTestFinished }) => {
      const authority = await Authority.create(onTestFinished);
      const { certificateFile, keyFile } = await authority.issue("server");
      const tls = { ca: authority.certificateFile, certificate: certificateFile, key: keyFile };
      const fixture = await RegistryFixture.begin(registry, onTestFinished, { tls });
      await fixture.put([1]);
      const client = await fixture.visit(undefined, { ca: authority.certificate });
      await client.lists([idOf(1)]);
      const { accepted } = fixture.proxy;
      // A handshake transfers a few thousand bytes, so the resets hit each of its steps.
      for (let time = 0; fixture.proxy.accepted < accepted + RESETS; time++) {
        fixture.proxy.cutAfter((time * 137) % 3_000);
        await pause(RESET_EVERY_MS);
        fixture.proxy.reset();
      }
      fixture.proxy.pass();
      await fixture.put([2]);
      await client.lists([idOf(1), idOf(2)]);
      expect(client.hasListedNothing).toBe(false);
      // An error that names a setting would delay the next attempt.
      const codes = client.events("trouble").map(({ code }) => code);
      expect([...new Set(codes)].filter((code) => code !== "UNAVAILABLE" && code !== "TIMED_OUT")).toEqual([]);
    });

  it.skipIf(!namespaces)(
    "fails without a route to the registry, and recovers when there is one",
    async ({ onTestFinished }) => {
      const { fixture, visit, connect } = await elsewhere(registry, onTestFinished);
      await fixture.put([1]);
      const client = visit();
      expect(await client.noticesTrouble()).toBe("UNAVAILABLE");
      await connect();
      await client.lists([idOf(1)]);
      expect(client.hasListedNothing).toBe(false);
    },
  );

  it.skipIf(!namespaces)(
    "keeps the listing while the network interface is down, and recovers",
    async ({ onTestFinished }) => {
      const { fixture, here, visit, connect } = await elsewhere(registry, onTestFinished);
      const name = await connect();
      await fixture.put([1]);
      const client = visit();
      await client.lists([idOf(1)]);
      await here.ip("link", "set", name, "down");
      expect(["UNAVAILABLE", "TIMED_OUT"]).toContain(await client.noticesTrouble());
      await fixture.put([2]);
      await here.ip("link", "set", name, "up");
      await client.lists([idOf(1), idOf(2)]);
      expect(client.hasListedNothing).toBe(false);
    },
  );
}
