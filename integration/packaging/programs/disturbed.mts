/**
 * `disturbed.mts secret | generated`: pairs of nodes meet through proxies that disturb the change to TLS. Prints a line
 * for each way: whether the nodes have connected, and whether the proxy has read a call or has got a frame inside TLS.
 *
 * The variable CERTIFICATE has the JSON of a `key` and a `cert` for the proxy.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import tls from "node:tls";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";
import { defineBackend } from "@rollcall/core/backend";
import { inMemoryLease, LeaseStore } from "@rollcall/core/lease";
import { sqliteStore } from "@rollcall/sqlite";

interface Disturbance {
  /** Change the first chunk of each direction. */
  readonly offer?: (chunk: Buffer) => Buffer;
  readonly accept?: (chunk: Buffer) => Buffer;
  /** Takes both sockets over after the accept. */
  readonly takeOver?: (near: Socket, far: Socket) => void;
}

const MARK = "card-4111-1111-1111-1111";
const CONFIRM = frame('{"rollcall":"confirm","use":true}');
let isRead = false;

function frame(text: string): Buffer {
  const bytes = Buffer.from(`....${text}`);
  bytes.writeUInt32BE(bytes.length - 4);
  return bytes;
}

function flip(chunk: Buffer): Buffer {
  const message = JSON.parse(String(chunk.subarray(4)));
  const body = Buffer.from(message.body, "base64");
  body.writeUInt8(body.readUInt8(9) ^ 1, 9);
  return frame(JSON.stringify({ ...message, body: body.toString("base64") }));
}

const quiet = (socket: Socket) => socket.on("error", () => {});
const listenIn = (socket: Socket) =>
  quiet(socket).on("data", () => {
    isRead = true;
  });
const interceptor = tls
  .createServer(JSON.parse(String(process.env.CERTIFICATE)), listenIn)
  .on("tlsClientError", () => {});

const DISTURBANCES: Record<string, Disturbance> = {
  "passes everything on": {},
  "changes the offer": { offer: flip },
  "changes the accept": { accept: flip },
  "says that the peer has no secret": {
    accept: () => frame('{"rollcall":"reject","code":"UNAUTHENTICATED","reason":"none"}'),
  },
  "adds frames to the offer": { offer: (chunk) => Buffer.concat([chunk, CONFIRM, Buffer.of(0, 0)]) },
  "adds frames to the accept": { accept: (chunk) => Buffer.concat([chunk, frame("added"), Buffer.of(0, 0)]) },
  "responds to TLS as a node without it": {
    takeOver(near, far) {
      far.write(CONFIRM);
      near.once("data", () => near.end(Buffer.of(0, 0, 0, 1, 0)));
    },
  },
  "closes during TLS": { takeOver: (near, far) => near.once("data", () => [near.destroy(), far.destroy()]) },
  "confirms inside its own TLS": {
    takeOver(near, far) {
      const socket = listenIn(tls.connect({ socket: far, rejectUnauthorized: false }, () => socket.write(CONFIRM)));
      socket.on("close", () => near.destroy());
    },
  },
  "shows its own certificate": { takeOver: (near) => interceptor.emit("connection", near) },
};

function forward(near: Socket, port: number, { accept, offer, takeOver }: Disturbance): void {
  const far = connect(port, "127.0.0.1");
  for (const [from, to, change] of [[near, far, offer] as const, [far, near, accept] as const]) {
    let isFirst = true;
    quiet(from).on("close", () => takeOver ?? to.end());
    from.on("data", (chunk: Buffer) => {
      isRead ||= chunk.includes(MARK);
      to.write(isFirst && change ? change(chunk) : chunk);
      if (from === far && isFirst) takeOver?.(near.removeAllListeners("data"), far.removeAllListeners("data"));
      isFirst = false;
    });
  }
}

async function freePort(): Promise<number> {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

class Echo extends DistributedActor.with("echo") {
  echo(value: string): string {
    return value;
  }
}

async function startBehindProxy(disturbance: Disturbance, leases: LeaseStore): Promise<ClusterSystem> {
  const bindPort = await freePort();
  const proxy = createServer((near) => forward(near, bindPort, disturbance));
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const open = () => ({
    discovery: inMemoryDiscovery(),
    lease: inMemoryLease({ store: leases }),
    // A backend needs a store to generate a secret. No actor uses it, so the file is never created.
    store: sqliteStore({ path: "unused.db" }),
  });
  return await ClusterSystem.start("disturbed", (settings) => {
    if (process.argv[2] === "generated") settings.backend = defineBackend({ name: "memory", open });
    else settings.secret = "kq3Zr0vX8mTb1yLw5HdN7cEa2UfJ9sGp";
    Object.assign(settings.node, { host: "127.0.0.1", port: (proxy.address() as AddressInfo).port, bindPort });
    settings.association.handshakeTimeoutMs = 30_000;
    settings.logger = quietLogger;
  });
}

for (const [name, disturbance] of Object.entries(DISTURBANCES)) {
  isRead = false;
  const leases = new LeaseStore();
  const [first, second] = [await startBehindProxy(disturbance, leases), await startBehindProxy(disturbance, leases)];
  const [joined] = await Promise.allSettled([second.cluster.join(first.cluster.self.address, { maxAttempts: 1 })]);
  if (joined.status === "fulfilled") await second.resolve(Echo, String(first.spawn(Echo))).echo(MARK);
  const isOpen = [first, second].some(({ cluster }) => cluster.explain().associations.open > 0);
  console.log(`${name}: ${isOpen ? "connected" : "refused"}${isRead ? ", and read" : ""}`);
}
process.exit();
