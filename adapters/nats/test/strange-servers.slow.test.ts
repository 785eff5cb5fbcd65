import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { connect, nkeys } from "@nats-io/transport-node";
import { describe, expect, it, onTestFinished } from "vitest";
import { natsDiscovery } from "../src/index.js";

const SELF = { host: "10.0.0.7", port: 7337 };
/** For tests that expect another error than a timeout. */
const NO_TIMEOUT_MS = 60_000;
const INFO = `INFO ${JSON.stringify({ server_id: "x", version: "2.9.0", headers: true, max_payload: 1_000_000 })}\r\n`;

/** A server in place of NATS, with a discovery that connects to it. */
async function strange(onConnection: (socket: Socket) => void, timeoutMs = 200) {
  const open = new Set<Socket>();
  let accepted = 0;
  const server = createServer((socket) => {
    accepted++;
    open.add(socket);
    socket.on("error", () => {});
    socket.on("close", () => open.delete(socket));
    socket.resume();
    onConnection(socket);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => {
    for (const socket of open) socket.destroy();
    server.close();
  });
  const servers = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const discovery = natsDiscovery({ service: "orders", url: servers, timeoutMs });
  onTestFinished(() => discovery[Symbol.asyncDispose]());
  return { discovery, open, servers, accepted: () => accepted };
}

describe("wrong servers", () => {
  it("a server that sends nothing is TIMED_OUT, and its connection is closed", async () => {
    const { discovery, open, accepted, servers } = await strange(() => {});
    const trouble = { code: "TIMED_OUT", message: expect.stringContaining(servers) };
    await expect(discovery.lookup()).rejects.toMatchObject(trouble);
    await expect(discovery.announce(SELF)).rejects.toMatchObject(trouble);
    await expect(discovery.subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(trouble);
    expect(accepted()).toBe(3);
    await expect.poll(() => open.size).toBe(0);
  });

  it.each([
    ["", {}],
    [", not even in TLS", { tls: { handshakeFirst: true } }],
  ])("an aborted attempt closes the connection to a server that sends nothing%s", async (_, options) => {
    const { open, servers } = await strange(() => {});
    const patient = natsDiscovery({ service: "orders", url: servers, timeoutMs: 5_000, ...options });
    const abort = new AbortController();
    const { signal } = abort;
    const outcomes = [
      patient.lookup({ signal }).catch((error) => error),
      patient.announce(SELF, { signal }).catch((error) => error),
      patient.subscribe({ signal })[Symbol.asyncIterator]().next(),
    ];
    // The lookup and the subscription share one.
    await expect.poll(() => open.size).toBe(2);
    const reason = new Error("enough");
    abort.abort(reason);
    expect(await Promise.all(outcomes)).toEqual([reason, reason, { done: true, value: undefined }]);
    // The announcement may be registered until its attempt has failed, and is withdrawn after that.
    await expect.poll(() => open.size, { timeout: 2_500 }).toBe(1);
    await expect.poll(() => open.size).toBe(0);
    await patient[Symbol.asyncDispose]();
  });

  it("a server that greets but never answers is TIMED_OUT, and its connection is closed", async () => {
    const { discovery, open } = await strange((socket) => socket.write(INFO));
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "TIMED_OUT" });
    await expect.poll(() => open.size).toBe(0);
  });

  it.each([
    ["speaks HTTP", "HTTP/1.1 400 Bad Request\r\n\r\n"],
    ["greets with nonsense", "INFO {nonsense\r\n"],
  ])("a server that %s is INVALID_RESPONSE, with the option to correct", async (_, banner) => {
    const { discovery, open } = await strange((socket) => socket.write(banner), NO_TIMEOUT_MS);
    const trouble = { code: "INVALID_RESPONSE", message: expect.stringContaining("option url") };
    await expect(discovery.lookup()).rejects.toMatchObject(trouble);
    await expect.poll(() => open.size).toBe(0);
  });

  it("a server that closes the connection is UNAVAILABLE", async () => {
    const { discovery } = await strange((socket) => socket.destroy(), NO_TIMEOUT_MS);
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: true });
  });

  it("the next configured server is used if one does not work", async () => {
    const silent = await strange(() => {});
    const refusing = await strange((socket) => {
      socket.write(INFO);
      socket.once("data", () => socket.write("-ERR 'Authorization Violation'\r\n"));
    });
    const refusingToo = await strange((socket) => {
      socket.write(INFO);
      socket.once("data", () => socket.write("-ERR 'Authorization Violation'\r\n"));
    });
    const good = await strange((socket) => {
      socket.write(INFO);
      socket.on("data", (chunk) => {
        for (const _ of chunk.toString().matchAll(/PING\r\n/g)) socket.write("PONG\r\n");
      });
    });
    const all = [silent, refusing, refusingToo, good].map(({ servers }) => servers);
    for (let time = 0; time < 6; time++) {
      const discovery = natsDiscovery({ service: "orders", url: all, timeoutMs: 200, gatherMs: 50 });
      expect(await discovery.lookup()).toEqual([]);
      await discovery[Symbol.asyncDispose]();
    }
  });

  it("the error of each server is reported if none works", async () => {
    const silent = await strange(() => {});
    const refusing = await strange((socket) => {
      socket.write(INFO);
      socket.once("data", () => socket.write("-ERR 'Authorization Violation'\r\n"));
    });
    const servers = [silent.servers, refusing.servers];
    const discovery = natsDiscovery({ service: "orders", url: servers, timeoutMs: 200, random: () => 0 });
    const error = await discovery.lookup().catch((thrown) => thrown);
    expect(error).toMatchObject({ code: expect.stringMatching(/TIMED_OUT|UNAUTHENTICATED/), retryable: true });
    for (const server of servers) expect(error.message).toContain(server);
  });
});

/** A server that accepts all credentials and has scripted answers. Also returns the clients' CONNECT messages. */
async function willing(onLine: (line: string, socket: Socket) => void = () => {}) {
  const hellos: Record<string, unknown>[] = [];
  const server = await strange((socket) => {
    socket.write(INFO);
    let rest = "";
    socket.on("data", (chunk) => {
      rest += chunk.toString();
      const lines = rest.split("\r\n");
      rest = lines.pop() ?? "";
      for (const line of lines) {
        if (line.startsWith("CONNECT ")) hellos.push(JSON.parse(line.slice("CONNECT ".length)));
        onLine(line, socket);
        if (line === "PING") socket.write("PONG\r\n");
      }
    });
  });
  return { ...server, hellos };
}

it("a subscription fails if the server rejects it because there are too many", async () => {
  // nats-server sends this error and keeps the connection open (`maxSubsExceeded` in `server/client.go`).
  const { servers } = await willing((line, socket) => {
    if (/^SUB .*\.here\./.test(line)) socket.write("-ERR 'maximum subscriptions exceeded'\r\n");
  });
  const client = await connect({ servers });
  onTestFinished(() => client.close());
  for (const options of [{ url: servers }, { client }]) {
    await using discovery = natsDiscovery({ service: "orders", gatherMs: 50, ...options });
    const refusal = { code: "UNAVAILABLE", message: expect.stringMatching(/maximum subscriptions exceeded.*raise/) };
    await expect(discovery.lookup()).rejects.toMatchObject(refusal);
    await expect(discovery.subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(refusal);
  }
});

describe("secrets", () => {
  const seed = new TextDecoder().decode(nkeys.createUser().getSeed());
  const creds = `-----BEGIN NATS USER JWT-----\n${"eyJ0.e30.c2ln"}\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n${seed}\n------END USER NKEY SEED------`;

  it.each<[string, (text: string) => string | Buffer]>([
    ["as it is", (text) => text],
    ["with a line break", (text) => `${text}\n`],
    ["with line breaks of Windows and a byte order mark", (text) => `\uFEFF${text.replaceAll("\n", "\r\n")}\r\n`],
    ["in UTF-16, as PowerShell on Windows writes it", (text) => Buffer.from(`\uFEFF${text}\r\n`, "utf16le")],
    ["with blanks at the ends of lines", (text) => `${text.replaceAll("\n", " \n")} \n`],
  ])("a secret from a file is accepted %s", async (_, written) => {
    const folder = await mkdtemp(join(tmpdir(), "rollcall-nats-"));
    onTestFinished(() => rm(folder, { recursive: true, force: true }));
    const credsFile = join(folder, "node.creds");
    await writeFile(credsFile, written(creds));
    const { servers, hellos } = await willing();
    const from = (text: string) => async () => written(text) as string;
    for (const auth of [
      { token: from("s3cret") },
      { user: "u", pass: from("s3cret") },
      { nkey: from(seed) },
      { creds: from(creds) },
      { credsFile },
    ]) {
      await using discovery = natsDiscovery({ service: "orders", url: servers, gatherMs: 20, auth });
      expect(await discovery.lookup()).toEqual([]);
    }
    const jwt = "eyJ0.e30.c2ln";
    const nkey = nkeys.fromSeed(new TextEncoder().encode(seed)).getPublicKey();
    expect(hellos).toMatchObject([{ auth_token: "s3cret" }, { user: "u", pass: "s3cret" }, { nkey }, { jwt }, { jwt }]);
  });

  it.each<[string, object]>([
    ["a path", { auth: { credsFile: "s3cret" } }],
    ["the path of a file of credentials", { auth: { credsFile: creds.replace(seed, `s3cret${seed}`) } }],
    ["the path of a key", { tls: { keyFile: "-----BEGIN PRIVATE KEY-----\ns3cret\n" } }],
    ["a path by a function", { auth: { token: () => readFile("s3cret", "utf8") } }],
  ])("a secret in place of %s is in no error", async (_, options) => {
    const discovery = natsDiscovery({ service: "orders", url: "127.0.0.1:1", ...options });
    const error: unknown = await discovery.lookup().catch((thrown) => thrown);
    expect(error).toMatchObject({ code: "MISCONFIGURED", message: expect.stringMatching(/auth\.|tls\.keyFile/) });
    expect(inspect(error, { depth: 9, showHidden: true })).not.toContain("s3cret");
  });
});
