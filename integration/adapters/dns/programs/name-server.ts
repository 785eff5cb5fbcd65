/**
 * `name-server.ts INSTANCE ADDRESS…`: a name server on port 53 of some addresses, over UDP and TCP. It answers every
 * query with one address. It ignores UDP queries with EDNS, as if the network dropped them.
 */
import { createSocket } from "node:dgram";
import { createServer, isIPv6 } from "node:net";
import { AUTHORITATIVE_ANSWER, decode, encode, streamEncode } from "dns-packet";

const PORT = 53;
const [instance = "", ...addresses] = process.argv.slice(2);

function answer(bytes: Buffer) {
  const { id = 0, questions = [], additionals = [] } = decode(bytes);
  const [{ name, type } = { name: "", type: "A" }] = questions;
  const answers = type === "A" ? [{ name, type, ttl: 1, data: instance } as const] : [];
  return {
    hasEdns: additionals.length > 0,
    packet: { type: "response", id, flags: AUTHORITATIVE_ANSWER, questions, answers } as const,
  };
}

for (const address of addresses) {
  const socket = createSocket(isIPv6(address) ? "udp6" : "udp4");
  socket.on("message", (bytes, asker) => {
    const { hasEdns, packet } = answer(bytes);
    if (!hasEdns) socket.send(encode(packet), asker.port, asker.address);
  });
  await new Promise<void>((bound) => socket.bind(PORT, address, bound));
  const server = createServer((connection) => {
    connection.on("error", () => {});
    connection.on("data", (bytes: Buffer) => connection.end(streamEncode(answer(bytes.subarray(2)).packet)));
  });
  await new Promise<void>((listening) => server.listen(PORT, address, listening));
}
console.log("ready");
