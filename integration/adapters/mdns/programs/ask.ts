/** `ask.ts ADDRESS SERVICE`: sends one machine a query for a service, and prints the number of answers. */
import { createSocket } from "node:dgram";
import { setTimeout as pause } from "node:timers/promises";
import { encode } from "dns-packet";

const PORT = 5353;
const TIMES = 5;
const EVERY_MS = 200;

const [address = "", service = ""] = process.argv.slice(2);
const socket = createSocket("udp4");
let answers = 0;
socket.on("message", () => answers++);
const question = encode({ type: "query", questions: [{ type: "PTR", name: `_${service}._tcp.local` }] });
for (let time = 0; time < TIMES; time++) {
  socket.send(question, PORT, address);
  await pause(EVERY_MS);
}
socket.close();
console.log(JSON.stringify({ answers }));
