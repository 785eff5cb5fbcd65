import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { type Endpoint, systemClock } from "@rollcall/core";
import { describe, expect, it, onTestFinished } from "vitest";
import { encodeHandshake } from "../../src/connections/handshake/handshake-message.js";
import { PROTOCOL_VERSION } from "../../src/connections/handshake/protocol-version.js";
import { quietLogger } from "../../src/logging/logger.js";
import { createCertificate } from "../../src/transport/own-certificate.js";
import { TcpTransport } from "../../src/transport/tcp-transport.js";
import type { Connection, OwnConnection } from "../../src/transport/transport.js";
import { node } from "../support/nodes.js";
import { createTalker, heardFrom, withSecret } from "../support/talkers.js";

const LOOPBACK = "127.0.0.1";
const MAX_UNSENT_BYTES = 1_000_000;
const { signal } = new AbortController();

function transport(): TcpTransport {
  const tcp = new TcpTransport({ maxFrameBytes: 1_000_000, maxUnsentBytes: MAX_UNSENT_BYTES }, systemClock);
  tcp.prepareEncryption();
  return tcp;
}

/** A talker with a secret on real sockets. Its `end` resolves only when all its sockets have closed. */
async function talker(number: number, handshakeTimeoutMs = 60_000) {
  const parts = { admission: undefined, clock: systemClock, logger: quietLogger, random: Math.random };
  const tcp = transport();
  const options = { handshakeTimeoutMs, connectTimeoutMs: 60_000 };
  const authentication = withSecret(undefined, number);
  const made = createTalker(node(number), { ...parts, authentication, transport: tcp }, options);
  made.isWanted = () => false;
  const listener = await tcp.listen({ host: LOOPBACK, port: 0 }, (each) => made.associations.acceptor.accept(each));
  const end = () => {
    made.associations.stop();
    return listener.close();
  };
  onTestFinished(end);
  return Object.assign(made, { at: { host: LOOPBACK, port: listener.port }, end });
}

/**
 * A proxy that counts flights: 1 is the offer, 2 the accept, 3 and 4 the hellos of TLS, and 5 has the decision. It stops
 * forwarding before the flight `stopsAt`.
 */
async function proxy(to: Endpoint, stopsAt = Infinity) {
  const sockets: Socket[] = [];
  const recorded: Buffer[] = [];
  const stopped = Promise.withResolvers<void>();
  let flight = 0;
  const server = createServer((near) => {
    const far = connect(to);
    sockets.push(near, far);
    for (const [from, onward, parity] of [[near, far, 1] as const, [far, near, 0] as const]) {
      from.on("error", () => {});
      from.on("data", (chunk: Buffer) => {
        if (flight % 2 !== parity) flight++;
        recorded.push(chunk);
        if (flight < stopsAt) onward.write(chunk);
        else stopped.resolve();
      });
    }
  }).listen(0, LOOPBACK);
  await once(server, "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const at = { host: LOOPBACK, port: (server.address() as AddressInfo).port };
  return { at, recorded, sockets, stopped: stopped.promise };
}

it("each of 300 generated certificates parses and verifies, although their signatures differ in length", () => {
  const lengths = new Set<number>();
  for (let count = 0; count < 300; count++) {
    const { cert, raw } = createCertificate();
    const parsed = new X509Certificate(cert);
    expect([parsed.verify(parsed.publicKey), parsed.raw.equals(raw)]).toEqual([true, true]);
    lengths.add(raw.length);
  }
  expect(lengths.size).toBeGreaterThan(1);
});

describe("nodes with a secret on real sockets", () => {
  it("send nothing that a proxy can read", async () => {
    const [a, b] = [await talker(1), await talker(2)];
    const { at, recorded } = await proxy(b.at);
    await a.associations.dial(at, undefined);
    a.say(b, "card 4111");
    await expect.poll(() => heardFrom(b, a)).toEqual(["card 4111"]);
    expect(Buffer.concat(recorded).includes("4111")).toBe(false);
  });

  it("open nothing for a correctly sealed confirm outside TLS", async () => {
    const b = await talker(2);
    const session = withSecret().dial(undefined);
    const connection = await transport().connect(b.at, 60_000, signal);
    const closed = Promise.withResolvers<void>();
    const responses: unknown[] = [];
    connection.handle({
      onFrame(frame) {
        responses.push(session.read(frame));
        connection.send(session.write(encodeHandshake({ kind: "confirm", use: true })));
      },
      onClose: () => closed.resolve(),
    });
    const offer = {
      kind: "offer",
      protocol: PROTOCOL_VERSION,
      from: node(1),
      targetId: undefined,
      encrypts: true,
    } as const;
    connection.send(session.write(encodeHandshake(offer)));
    await closed.promise;
    expect(responses[0]).toMatchObject({ kind: "accept", fingerprint: expect.any(String) });
    expect(b.associations.size).toBe(0);
  });

  const STOPS = ["a close", "a reset", "silence", "a shutdown"];
  it.each([2, 3, 4, 5].flatMap((flight) => STOPS.map((stop) => [stop, flight] as const)))(
    "leave no socket and no handshake behind after %s before flight %i",
    async (stop, flight) => {
      const timeoutMs = stop === "silence" ? 500 : 60_000;
      const [a, b] = [await talker(1, timeoutMs), await talker(2, timeoutMs)];
      const { at, sockets, stopped } = await proxy(b.at, flight);
      const dialled = a.associations.dial(at, b.self.id).catch((error) => error);
      await Promise.race([stopped, dialled]);
      if (stop === "a close") for (const socket of sockets) socket.end();
      if (stop === "a reset") for (const socket of sockets) socket.resetAndDestroy();
      if (stop === "a shutdown") await Promise.all([a.end(), b.end()]);
      await dialled;
      const { limiter } = b.associations.acceptor;
      await expect.poll(() => [limiter.strangers, b.associations.open]).toEqual([0, 0]);
      await Promise.all([a.end(), b.end()]);
      await expect.poll(() => sockets.every(({ closed }) => closed)).toBe(true);
    },
  );
});

it("an encrypted connection to a peer that does not read refuses frames at its limit, and sends urgent ones first", async () => {
  const arrived = Promise.withResolvers<Connection>();
  const listener = await transport().listen({ host: LOOPBACK, port: 0 }, arrived.resolve);
  const { at, sockets } = await proxy({ host: LOOPBACK, port: listener.port });
  const here: OwnConnection = await transport().connect(at, 60_000, signal);
  const there: OwnConnection = await arrived.promise;
  onTestFinished(() => {
    for (const each of [here, there]) each.destroy();
    return listener.close();
  });
  const heard: number[] = [];
  here.handle({ onFrame() {}, onClose() {} });
  there.handle({ onFrame: (frame) => heard.push(frame.length), onClose() {} });
  const fingerprint = String(there.encryption?.fingerprint());
  there.encryption?.respond();
  await new Promise<void>((resolve) => here.encryption?.dial(fingerprint, resolve));

  sockets[0]?.pause();
  let sent = 0;
  while (here.send(new Uint8Array(10_000))) sent++;
  expect([here.isEncrypted, Math.round((sent * 10_000) / MAX_UNSENT_BYTES)]).toEqual([true, 1]);
  expect(here.send(new Uint8Array(1), true)).toBe(true);
  sockets[0]?.resume();
  await expect.poll(() => heard.length).toBe(sent + 1);
  expect(heard.indexOf(1)).toBeLessThan(sent / 2);
});
