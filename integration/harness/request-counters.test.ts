import { expect, it } from "vitest";
import { http1Requests, http2Requests, natsRequests } from "./request-counters.ts";

const frame = (type: number, length: number) =>
  Buffer.from([0, 0, length, type, 0, 0, 0, 0, 1, ...Array(length).fill(7)]);

it.each([
  [
    "HTTP/2: non-empty data frames",
    http2Requests,
    Buffer.concat([
      Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
      frame(4, 0),
      frame(1, 9),
      frame(0, 5),
      frame(0, 0),
      frame(0, 2),
    ]),
  ],
  [
    "HTTP/1: request lines",
    http1Requests,
    Buffer.from("GET /a HTTP/1.1\r\nhost: b\r\n\r\nPUT /c HTTP/1.1\r\nhost: b\r\n\r\n"),
  ],
  ["NATS: commands other than PING and PONG", natsRequests, Buffer.from("CONNECT {}\r\nPING\r\nSUB a 1\r\nPONG\r\n")],
] as const)("the proxy counts requests independently of the chunks they arrive in: %s", (_, counter, bytes) => {
  for (const size of [1, 2, 7, bytes.length]) {
    const count = counter();
    let requests = 0;
    for (let at = 0; at < bytes.length; at += size) requests += count(bytes.subarray(at, at + size));
    expect(requests).toBe(2);
  }
});
