import { createServer } from "node:http";
import { Duplex } from "node:stream";
import { managementHandler } from "@rollcall/management";
import { SimulatedCluster } from "@rollcall/testkit";
import type { Target } from "../lib/target.ts";

/** No input contains it. */
const TOKEN = "f8a1d7c24b6e49035e7b";
/** Turns of the event loop in which an answer has to begin. */
const TURNS = 50;

const world = new SimulatedCluster({ configure: ({ leadership }) => Object.assign(leadership, { minimumMembers: 1 }) });
const system = await world.start();
await world.clock.settle(system.cluster.joined());
const server = createServer(managementHandler(system, { requireToken: false, token: TOKEN }));

/** A connection in memory. */
class Connection extends Duplex {
  readonly remoteAddress: string;
  answer = "";

  constructor(remoteAddress: string) {
    super();
    this.remoteAddress = remoteAddress;
  }

  setTimeout(): this {
    return this;
  }

  setNoDelay(): void {}

  setKeepAlive(): void {}

  override _read(): void {}

  override _write(part: Buffer, _encoding: string, done: () => void): void {
    this.answer += part.toString("latin1");
    done();
  }
}

/** The first byte says where the request comes from: `l` is this machine. */
const request = (from: string, line: string, ...headers: string[]) =>
  Buffer.from([`${from}${line} HTTP/1.1`, ...headers, "", ""].join("\r\n"));

export const target: Target = {
  isJson: false,
  words: [
    ...["GET ", "POST ", "HEAD ", "/members", "/explain?node=", "/down", "/leave", "/events", "http://localhost"],
    ...[
      "Host: ",
      "localhost",
      "127.0.0.1",
      "[::1]",
      "Forwarded: ",
      "Authorization: Bearer ",
      "Content-Length: ",
      "\r\n",
    ],
  ],
  seeds: [
    request("l", "GET /members", "Host: localhost"),
    request("l", "GET /explain?node=10.0.0.1:7337", "Host: 127.0.0.1:7733", "Accept: application/json"),
    request("r", "GET http://localhost/members?x=1", "Host: localhost", "X-Forwarded-For: 127.0.0.1"),
    request("r", "GET /", "Host: [::1]"),
    Buffer.concat([
      request("l", "POST /down", "Host: localhost", "Authorization: Bearer x", "Content-Length: 24"),
      Buffer.from('{"node":"10.0.0.1:7337"}'),
    ]),
  ],
  async run(bytes) {
    const isLocal = bytes[0] === "l".charCodeAt(0);
    const connection = new Connection(isLocal ? "127.0.0.1" : "10.0.0.7");
    connection.on("error", () => {});
    server.emit("connection", connection);
    connection.push(bytes.subarray(1));
    for (let turn = 0; turn < TURNS && connection.answer === ""; turn++)
      await new Promise((resolve) => setImmediate(resolve));
    const { answer } = connection;
    connection.destroy();
    const [, status = "none"] = /^HTTP\/1\.1 (\d+)/.exec(answer) ?? [];
    if (status === "500") throw new Error("The request failed.");
    if (!isLocal && answer.includes(system.cluster.self.id)) throw new Error("Another machine learned the id.");
    if (system.cluster.situation.code !== "UP") throw new Error("A request without the token changed the node.");
    return `status ${status}`;
  },
};
