/**
 * Loaded before the program of a platform. It is the platform's name server, which reads its records from a file. It
 * prints what the program responds on loopback, and resets the node's connections on SIGUSR2.
 */
import { createSocket } from "node:dgram";
import { subscribe } from "node:diagnostics_channel";
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { type Answer, decode, encode } from "dns-packet";

const { DATABASE_URL, PROBE_RECORDS = "", PROBE_NAME_SERVER, PORT = "8080" } = process.env;
const MANAGEMENT_PORT = 7733;
const REDIS_PORT = 6379;
const DATABASE_HOST = DATABASE_URL && new URL(DATABASE_URL).hostname;

const server = createSocket("udp4");
server.on("message", (bytes, asker) => {
  const { id = 0, questions = [] } = decode(bytes);
  const records: Answer[] = JSON.parse(readFileSync(PROBE_RECORDS, "utf8"));
  const answers = records.filter(({ name, type }) => name === questions[0]?.name && type === questions[0]?.type);
  const isKnown = records.some(({ name }) => name === questions[0]?.name);
  // Recursion is available, and 3 is NXDOMAIN.
  const flags = 0x180 | (isKnown ? 0 : 3);
  server.send(encode({ type: "response", id, flags, questions, answers }), asker.port, asker.address);
});
await new Promise<void>((bound) => server.unref().bind(53, PROBE_NAME_SERVER, bound));

const sockets = new Set<Socket>();
for (const channel of ["net.client.socket", "net.server.socket"]) {
  subscribe(channel, (message) => {
    const { socket } = message as { socket: Socket };
    sockets.add(socket.once("close", () => sockets.delete(socket)));
  });
}
process.on("SIGUSR2", () => {
  const isBetweenNodes = ({ remoteAddress = "127.0.0.1", remotePort }: Socket) =>
    !remoteAddress.endsWith("127.0.0.1") && remotePort !== REDIS_PORT && remoteAddress !== DATABASE_HOST;
  const broken = [...sockets].filter(isBetweenNodes);
  for (const socket of broken) socket.resetAndDestroy();
  console.log(JSON.stringify({ reset: broken.length }));
});

async function look(): Promise<void> {
  const get = (port: string | number, path: string) =>
    fetch(`http://127.0.0.1:${port}${path}`, { headers: { connection: "close" } }).catch(() => undefined);
  const passes = async (path: string) => ((await get(PORT, path))?.ok ? [path] : []);
  const healthy = (await Promise.all(["/live", "/ready"].map(passes))).flat();
  const explanation = await (await get(MANAGEMENT_PORT, "/explain"))?.json().catch(() => undefined);
  console.log(JSON.stringify({ healthy, explanation }));
  setTimeout(look, 300).unref();
}
setTimeout(look, 300).unref();
