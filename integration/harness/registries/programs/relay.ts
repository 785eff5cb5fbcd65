/**
 * `relay.ts ADDRESS PORT PATH`: forwards connections from an address to a Unix socket, which leads out of a network
 * namespace.
 */
import { connect, createServer } from "node:net";

const [address, port, path = ""] = process.argv.slice(2);
const server = createServer((inbound) => {
  const outbound = connect(path);
  for (const [socket, other] of [
    [inbound, outbound],
    [outbound, inbound],
  ] as const) {
    socket.on("error", () => {});
    socket.on("close", () => other.destroy());
    socket.pipe(other);
  }
});
server.listen(Number(port), address, () => console.log("ready"));
