import { once } from "node:events";
import { type AddressInfo, connect as connectTcp, createServer, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { systemClock } from "@rollcall/core";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { isHangUp } from "../../../src/connections/dial-failures.js";
import { quietLogger } from "../../../src/logging/logger.js";
import { UniqueNode } from "../../../src/members/node.js";
import { TcpTransport } from "../../../src/transport/tcp-transport.js";
import { TlsTransport } from "../../../src/transport/tls/tls-transport.js";
import type { TlsSettings } from "../../../src/transport/tls-settings.js";
import type { Connection, ConnectionHandler, Listener, Transport } from "../../../src/transport/transport.js";
import { TestAuthority } from "../../support/certificates.js";

const { signal } = new AbortController();
const authority = await TestAuthority.create();
const stranger = await TestAuthority.create("another authority");

function tcp(): TcpTransport {
  return new TcpTransport({ maxFrameBytes: 100_000, maxUnsentBytes: 1_000_000 }, systemClock);
}

async function tls(
  settings: Partial<TlsSettings> = {},
  handshakeTimeoutMs = 60_000,
  isOptional = false,
): Promise<TlsTransport> {
  return new TlsTransport({
    settings: { ca: authority.certificate, ...(await authority.issue()), ...settings },
    tcp: tcp(),
    handshakeTimeoutMs,
    isOptional,
    rejection: (reason) => Buffer.from(reason),
    clock: systemClock,
    logger: quietLogger,
  });
}

/** The frames that one end received, then how the connection ended. */
class End implements ConnectionHandler {
  readonly frames: string[] = [];
  ended: { error: Error | undefined } | undefined;
  readonly connection: Connection;

  constructor(connection: Connection) {
    this.connection = connection;
    connection.handle(this);
    onTestFinished(() => connection.destroy());
  }

  readonly onFrame = (frame: Uint8Array) => void this.frames.push(Buffer.from(frame).toString());
  readonly onClose = (error: Error | undefined) => {
    this.ended = { error };
  };
}

async function listen(transport: Transport): Promise<{ listener: Listener; port: number; ends: End[] }> {
  const ends: End[] = [];
  const at = { host: "127.0.0.1", port: 0 };
  const listener = await transport.listen(at, (connection) => ends.push(new End(connection)));
  onTestFinished(() => void listener.close());
  return { listener, port: listener.port, ends };
}

const dial = (from: Transport, port: number, host = "127.0.0.1") => from.connect({ host, port }, 60_000, signal);

async function pair(here: Transport, there: Transport): Promise<{ a: End; b: End; port: number }> {
  const { port, ends } = await listen(there);
  const a = new End(await dial(here, port));
  await expect.poll(() => ends).toHaveLength(1);
  return { a, b: ends[0] as End, port };
}

/** Resolves for any end of the socket; `once` of node:events would reject after a reset. */
const closed = (socket: Socket) => new Promise<void>((resolve) => socket.once("close", () => resolve()));

const LONG = { timeout: 20_000 };

describe("two nodes with certificates of one authority", () => {
  it("two nodes with TLS exchange frames and know each other's certificate and a common channel binding", async () => {
    const [here, there] = [await tls(), await tls()];
    const { a, b, port } = await pair(here, there);
    a.connection.send(Buffer.from("hello"));
    await vi.waitFor(() => expect(b.frames).toEqual(["hello"]), LONG);
    b.connection.send(Buffer.from("x".repeat(50_000)));
    await vi.waitFor(() => expect(a.frames[0]).toHaveLength(50_000), LONG);
    expect(a.connection.channelBinding).toHaveLength(32);
    expect(a.connection.channelBinding).toEqual(b.connection.channelBinding);
    expect([a, b].map(({ connection }) => connection.peerCertificate?.subject)).toEqual(["CN=a node", "CN=a node"]);
    const other = await dial(here, port);
    expect(other.channelBinding).not.toEqual(a.connection.channelBinding);
    other.destroy();
    expect(here.explainTls()).toMatchObject({ connections: { older: 0 }, reloads: 0, mutual: true });
  });

  it("an urgent frame precedes waiting ones over TLS, whichever side sends it", async () => {
    const { a, b } = await pair(await tls(), await tls());
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      for (let sent = 0; sent < 9; sent++) from.connection.send(Buffer.from("x".repeat(90_000)));
      from.connection.send(Buffer.from("urgent"), true);
      await vi.waitFor(() => expect(to.frames).toHaveLength(10), LONG);
      expect(to.frames.indexOf("urgent")).toBeLessThan(9);
      expect(to.connection.received).toBeGreaterThan(9 * 90_000);
    }
  });

  it("two nodes with TLS may have an encrypted key and all material as bytes", async () => {
    const { certificate, key } = await authority.issue({ passphrase: "open sesame" });
    const bytes = {
      certificate: Buffer.from(certificate),
      key: Buffer.from(key),
      ca: [Buffer.from(authority.certificate)],
    };
    const { a, b } = await pair(await tls({ ...bytes, passphrase: "open sesame" }), await tls());
    a.connection.send(Buffer.from("hello"));
    await vi.waitFor(() => expect(b.frames).toEqual(["hello"]), LONG);
  });

  it("a node with TLS is notified when the peer closes, and gets no frames after it has closed itself", async () => {
    const { a, b } = await pair(await tls(), await tls());
    a.connection.send(Buffer.from("last words"));
    a.connection.close();
    await vi.waitFor(() => expect([a.ended, b.ended]).toEqual([{ error: undefined }, { error: undefined }]), LONG);
    expect(b.frames).toEqual(["last words"]);
  });
});

describe("a dialling node with an untrusted certificate", () => {
  it.each([
    ["of another authority", async () => stranger.issue(), "TLS_UNTRUSTED", /SELF_SIGNED|UNABLE|settings\.tls\.ca/],
    ["that has expired", async () => authority.issue({ fromMs: -20_000, untilMs: -10_000 }), "TLS_EXPIRED", /expired/],
  ] as const)(
    "a dialling node with a certificate %s gets the reason over TLS, is counted by address, and is not heard",
    async (_, issue, code, why) => {
      const there = await tls();
      const { port, ends } = await listen(there);
      const { certificate, key } = await issue();
      const socket = connectTls({ host: "127.0.0.1", port, ca: authority.certificate, cert: certificate, key });
      const heard: Buffer[] = [];
      socket.on("data", (chunk: Buffer) => heard.push(chunk)).on("error", () => {});
      socket.write(Buffer.from([0, 0, 0, 1, 65]));
      await closed(socket);
      expect(Buffer.concat(heard).toString()).toMatch(why);
      await vi.waitFor(() => expect(ends[0]?.ended?.error).toMatchObject({ code }), LONG);
      expect(ends[0]?.frames).toEqual([]);
      expect(there.explainTls()?.failures).toMatchObject([
        { address: "127.0.0.1", count: 1, code, message: expect.stringMatching(why) },
      ]);
    },
  );

  it("a dialling node without a certificate gets the reason", async () => {
    const there = await tls();
    const { port, ends } = await listen(there);
    const socket = connectTls({ host: "127.0.0.1", port, ca: authority.certificate });
    socket.resume().on("error", () => {});
    await closed(socket);
    await vi.waitFor(
      () =>
        expect(ends[0]?.ended?.error).toMatchObject({
          code: "TLS_UNTRUSTED",
          message: expect.stringContaining("not shown"),
        }),
      LONG,
    );
  });

  it("a dialling node needs no certificate if mutual is false", async () => {
    const { port, ends } = await listen(await tls({ mutual: false }));
    const socket = connectTls({ host: "127.0.0.1", port, ca: authority.certificate });
    onTestFinished(() => void socket.destroy());
    socket.write(Buffer.from([0, 0, 0, 1, 65]));
    await vi.waitFor(() => expect(ends[0]?.frames).toEqual(["A"]), LONG);
    expect(ends[0]?.connection.peerCertificate).toBeUndefined();
  });
});

describe("a dialled node with an untrusted certificate", () => {
  it("a dialled node of another authority gets the reason, and the dial fails with TLS_UNTRUSTED", async () => {
    const there = await tls({ ...(await stranger.issue()), ca: [authority.certificate, stranger.certificate] });
    const { port, ends } = await listen(there);
    await expect(dial(await tls(), port)).rejects.toMatchObject({
      code: "TLS_UNTRUSTED",
      message: expect.stringMatching(/the node that responds .* settings\.tls\.ca/),
    });
    await vi.waitFor(() => expect(ends[0]?.frames).toEqual([expect.stringContaining("the node that responds")]), LONG);
    await vi.waitFor(() => expect(ends[0]?.ended).toBeDefined(), LONG);
  });

  it("a certificate for an IPv4 address is accepted for that address written as IPv6, and for no other", async () => {
    const { port } = await listen(await tls());
    (await dial(await tls({ serverName: "::ffff:127.0.0.1" }), port)).destroy();
    await expect(dial(await tls({ serverName: "::ffff:127.0.0.9" }), port)).rejects.toMatchObject({
      code: "TLS_NAME_MISMATCH",
    });
  });

  it("a certificate for another name fails with TLS_NAME_MISMATCH unless serverName allows it", async () => {
    const certificate = await authority.issue({ names: [{ type: "dns", value: "orders.internal" }] });
    const { port } = await listen(await tls(certificate));
    await expect(dial(await tls(), port)).rejects.toMatchObject({
      code: "TLS_NAME_MISMATCH",
      message: expect.stringMatching(/127\.0\.0\.1.*settings\.tls\.serverName/s),
    });
    const asked: unknown[] = [];
    const rules: TlsSettings["serverName"][] = [
      "orders.internal",
      false,
      (dialled) => {
        asked.push(dialled);
        return "orders.internal";
      },
    ];
    for (const serverName of rules) (await dial(await tls({ serverName }), port)).destroy();
    expect(asked).toEqual([{ host: "127.0.0.1", port }]);
    await expect(dial(await tls({ serverName: "billing.internal" }), port)).rejects.toMatchObject({
      code: "TLS_NAME_MISMATCH",
    });
  });
});

describe("an intermediate authority", () => {
  it("a node may trust only an intermediate authority, even if the peer does not present it", async () => {
    const between = await authority.delegate("between");
    const { certificate, key } = await between.issue();
    const own = { ca: between.certificate, certificate, key };
    const whole = { certificate: `${certificate}${between.certificate}`, key };
    for (const other of [own, whole]) {
      const { a, b } = await pair(await tls(own), await tls({ ...other, ca: between.certificate }));
      a.connection.send(Buffer.from("hello"));
      await vi.waitFor(() => expect(b.frames).toEqual(["hello"]), LONG);
      const back = await pair(await tls({ ...other, ca: between.certificate }), await tls(own));
      back.a.connection.destroy();
    }
    await expect(pair(await tls(own), await tls())).rejects.toMatchObject({ code: "TLS_UNTRUSTED" });
  });

  it("both sides name a missing intermediate authority and the setting where it belongs", async () => {
    const between = await authority.delegate("the one between");
    const lacking = await tls(await between.issue());
    const said = /CN=the one between.*intermediate CA belongs behind.*settings\.tls\.certificate/;
    const { port, ends } = await listen(lacking);
    const wanted = { code: "TLS_UNTRUSTED", message: expect.stringMatching(said) };
    await expect(dial(await tls(), port)).rejects.toMatchObject(wanted);
    await vi.waitFor(() => expect(ends[0]?.frames).toEqual([expect.stringMatching(said)]), LONG);

    const there = await tls();
    const end = new End(await dial(lacking, (await listen(there)).port));
    await vi.waitFor(() => expect(end.frames).toEqual([expect.stringMatching(said)]), LONG);
    expect(there.explainTls()?.failures).toMatchObject([wanted]);
  });
});

it("two authorities with the same name, as each machine may create its own, are distinguished", async () => {
  const { port } = await listen(await tls());
  const namesake = await TestAuthority.create();
  await expect(dial(await tls({ ca: namesake.certificate }), port)).rejects.toMatchObject({
    code: "TLS_UNTRUSTED",
    message: expect.stringMatching(/signed by another CN=test authority than the one in settings\.tls\.ca/),
  });
});

describe("an expired authority", () => {
  it.each([
    ["it is in settings.tls.ca", true],
    ["it is presented with the certificate", false],
  ])("the error names the expired authority instead of the valid certificate: %s", async (_, isTrusted) => {
    const old = { fromMs: -20_000, untilMs: -10_000 };
    const expired = isTrusted
      ? await TestAuthority.create("the old one", old)
      : await authority.delegate("the old one", old);
    const { certificate, key } = await expired.issue();
    const ca = isTrusted ? expired.certificate : authority.certificate;
    const { port } = await listen(await tls({ ca, certificate: `${certificate}${expired.certificate}`, key }));
    await expect(dial(await tls({ ca }), port)).rejects.toMatchObject({
      code: "TLS_EXPIRED",
      message: expect.stringMatching(/the CA CN=the old one, .* has expired: replace it/),
    });
  });
});

describe("certificates of a service mesh, which name a workload and no host", () => {
  const names = [{ type: "url", value: "spiffe://shop.example/ns/shop/sa/orders" }] as const;

  it("settings.tls.verifyPeer distinguishes certificates of a service mesh, even without a subject", async () => {
    const mesh = { ...(await authority.issue({ commonName: "", names })), serverName: false } as const;
    const { a, b } = await pair(await tls(mesh), await tls(mesh));
    const claimed = UniqueNode.of("orders", "10.0.0.7", 7337, "0123456789abcdef");
    expect(a.connection.contradiction?.(claimed)).toBeUndefined();
    const strict = await pair(
      await tls({ ...mesh, verifyPeer: "URI:spiffe://shop.example/ns/shop/sa/billing" }),
      await tls(mesh),
    );
    expect(strict.a.connection.contradiction?.(claimed)).toMatch(/^URI:spiffe:.*orders is refused as 10\.0\.0\.7:7337/);
    expect(b.connection.peerCertificate?.subject).toBe("");
  });

  it("the error for a certificate of a service mesh names the settings that it needs", async () => {
    const { port } = await listen(await tls(await authority.issue({ commonName: "", names })));
    await expect(dial(await tls(), port)).rejects.toMatchObject({
      code: "TLS_NAME_MISMATCH",
      message: expect.stringMatching(/serverName to false, .*verifyPeer to "URI:spiffe:/),
    });
  });
});

describe("a function in settings.tls.serverName", () => {
  it.each<[string, () => unknown, RegExp]>([
    [
      "throws",
      () => {
        throw new Error("out of order");
      },
      /failed: out of order/,
    ],
    ["returns a promise", async () => "localhost", /promise; it must return its result directly/],
    ["returns a promise that rejects", () => Promise.reject(new Error("out of order")), /promise/],
    ["returns nothing", () => undefined, /neither a name nor false/],
  ])("a dial fails and leaves no connection if the function %s", async (_, serverName, why) => {
    const { port, ends } = await listen(await tls());
    const dialling = dial(await tls({ serverName: serverName as () => string }), port);
    await expect(dialling).rejects.toMatchObject({ code: "INVALID_SETTING", message: expect.stringMatching(why) });
    expect(ends).toEqual([]);
  });
});

describe("TLS on one side only", () => {
  it("a node with TLS that dials one without fails with TLS_PLAINTEXT, and both know the reason", async () => {
    const { port, ends } = await listen(tcp());
    await expect(dial(await tls(), port)).rejects.toMatchObject({
      code: "TLS_PLAINTEXT",
      message: expect.stringContaining("settings.tls"),
    });
    await vi.waitFor(() => expect(ends[0]?.ended?.error).toMatchObject({ code: "TLS_PLAINTEXT" }), LONG);
  });

  it("a node without TLS that dials one with it is refused with TLS_PLAINTEXT and counted by address", async () => {
    const there = await tls();
    const { port, ends } = await listen(there);
    for (let at = 0; at < 3; at++) {
      const end = new End(await dial(tcp(), port));
      end.connection.send(Buffer.from("an offer"));
      await vi.waitFor(() => expect(end.ended).toEqual({ error: undefined }), LONG);
      await vi.waitFor(() => expect(ends[at]?.ended?.error).toMatchObject({ code: "TLS_PLAINTEXT" }), LONG);
    }
    expect(there.explainTls()?.failures).toMatchObject([{ address: "127.0.0.1", count: 3, code: "TLS_PLAINTEXT" }]);
  });

  it("an incoming connection is passed on before TLS has finished, so its time limit applies", async () => {
    const there = await tls();
    const { port, ends } = await listen(there);
    const socket = connectTcp({ host: "127.0.0.1", port });
    socket.on("error", () => {});
    socket.write(Buffer.from([0x16, 0x03]));
    await vi.waitFor(() => expect(ends).toHaveLength(1), LONG);
    const [end] = ends;
    expect([end?.connection.send(Buffer.from("nothing to say")), end?.ended]).toEqual([false, undefined]);
    end?.connection.destroy();
    await closed(socket.resume());
    await vi.waitFor(
      () => expect(there.explainTls()?.failures).toMatchObject([{ address: "127.0.0.1", code: "TLS_FAILED" }]),
      LONG,
    );
  });

  it("a dial of a peer that accepts and sends nothing fails after the time limit of the handshake", async () => {
    const sockets: Socket[] = [];
    const server = createServer((socket) => void sockets.push(socket.on("error", () => {})));
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    const { port } = server.address() as AddressInfo;
    await expect(dial(await tls({}, 50), port)).rejects.toMatchObject({ code: "HANDSHAKE_TIMED_OUT" });
  });

  it("a dial fails with TLS_FAILED if the peer disconnects, and with the signal's reason if it aborts", async () => {
    const server = createServer((socket) => socket.on("error", () => {}).destroy());
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    await expect(dial(await tls(), port)).rejects.toMatchObject({
      code: "TLS_FAILED",
      message: expect.stringContaining("settings.tls"),
    });
    const reason = new Error("changed my mind");
    const transport = await tls();
    await expect(transport.connect({ host: "127.0.0.1", port }, 60_000, AbortSignal.abort(reason))).rejects.toBe(
      reason,
    );
  });
});

describe("versions of TLS", () => {
  it("a peer with only TLS 1.2 fails with TLS_VERSION on both sides unless 1.2 is allowed", async () => {
    const there = await tls();
    const { port, ends } = await listen(there);
    const own = await authority.issue();
    const options = {
      host: "127.0.0.1",
      ca: authority.certificate,
      cert: own.certificate,
      key: own.key,
      maxVersion: "TLSv1.2",
    } as const;
    const [error] = await once(connectTls({ ...options, port }), "error");
    expect(error).toMatchObject({ code: "ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION" });
    await vi.waitFor(() => expect(ends[0]?.ended?.error).toMatchObject({ code: "TLS_VERSION" }), LONG);
    expect(there.explainTls()?.failures).toMatchObject([{ code: "TLS_VERSION" }]);

    const lenient = await listen(await tls({ minVersion: "TLSv1.2" }));
    const socket = connectTls({ ...options, port: lenient.port });
    onTestFinished(() => void socket.destroy());
    await once(socket, "secureConnect");
    expect(socket.getProtocol()).toBe("TLSv1.2");
  });
});

describe("optional TLS", () => {
  const optional = () => tls({}, undefined, true);
  const WAYS = { no: tcp, optional, required: tls };

  it.each([
    ["optional", "optional", "TLS"],
    ["optional", "required", "TLS"],
    ["required", "optional", "TLS"],
    ["optional", "no", "plain TCP"],
    ["no", "optional", "plain TCP"],
  ] as const)("a node with %s TLS reaches one with %s TLS over %s, without an error", async (from, to, way) => {
    const there: Transport = await WAYS[to]();
    const { port, ends } = await listen(there);
    const a = new End(await dial(await WAYS[from](), port));
    a.connection.send(Buffer.from("hello"));
    await vi.waitFor(() => expect(ends.at(-1)?.frames).toEqual(["hello"]), LONG);
    const b = ends.at(-1) as End;
    b.connection.send(Buffer.from("welcome"));
    await vi.waitFor(() => expect(a.frames).toEqual(["welcome"]), LONG);
    for (const { connection } of [a, b]) expect(connection.channelBinding !== undefined).toBe(way === "TLS");
    a.connection.close();
    await vi.waitUntil(() => ends.every(({ ended }) => ended), LONG);
    expect(ends.map(({ ended }) => ended?.error?.message).join()).not.toContain("TLS");
    expect(there.explainTls?.()?.failures ?? []).toEqual([]);
  });

  it("a node with optional TLS does not fall back if either side refuses a certificate", async () => {
    const [known, foreign] = [await optional(), await tls(await stranger.issue(), undefined, true)];
    await expect(dial(known, (await listen(foreign)).port)).rejects.toMatchObject({ code: "TLS_UNTRUSTED" });
    const { a, b } = await pair(foreign, known);
    await vi.waitFor(() => expect(b.ended?.error).toMatchObject({ code: "TLS_UNTRUSTED" }), LONG);
    expect(a.connection.channelBinding).toBeDefined();
  });

  it("a reset of an optional TLS handshake causes no fallback, and is no sign that the process has ended", async () => {
    const server = createServer((socket) => socket.once("data", () => socket.resetAndDestroy()));
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const error = await dial(await optional(), (server.address() as AddressInfo).port).catch((thrown) => thrown);
    expect([error.code, isHangUp(error, 0)]).toEqual(["TLS_FAILED", false]);
  });

  it.each(["end", "resetAndDestroy"] as const)(
    "a node with optional TLS notices %s() before the first byte",
    async (how) => {
      const { port, ends } = await listen(await optional());
      const socket = connectTcp({ host: "127.0.0.1", port });
      await vi.waitFor(() => expect(ends).toHaveLength(1), LONG);
      socket[how]();
      await vi.waitFor(() => expect(ends[0]?.ended).toEqual({ error: undefined }), LONG);
    },
  );
});
