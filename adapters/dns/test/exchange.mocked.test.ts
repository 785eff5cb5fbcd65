import { EventEmitter } from "node:events";
import { expect, it, vi } from "vitest";
import { tcpExchange, udpExchange } from "../src/net/exchange.js";

const { connect, createSocket } = vi.hoisted(() => ({ connect: vi.fn(), createSocket: vi.fn() }));
vi.mock("node:dgram", () => ({ createSocket }));
vi.mock("node:net", async (original) => ({ ...(await original<object>()), connect }));

const { signal } = new AbortController();
const QUERY = Buffer.from("query");

it.each([
  ["10.0.0.53", "udp4"],
  ["fd00::53", "udp6"],
  ["fe80::53%eth_0", "udp6"],
])("a datagram to %s uses a socket of the type %s", async (host, type) => {
  const socket = Object.assign(new EventEmitter(), { connect: vi.fn(), close: vi.fn() });
  createSocket.mockReturnValue(socket);
  const exchanging = udpExchange({ host, port: 53 }, QUERY, String, signal);
  socket.emit("message", Buffer.from("response"));
  expect(await exchanging).toBe("response");
  expect(createSocket).toHaveBeenLastCalledWith(type);
  expect(socket.connect).toHaveBeenCalledWith(53, host, expect.any(Function));
});

it("a connection splits its bytes into messages by their lengths, and says how many were left at its end", async () => {
  const socket = Object.assign(new EventEmitter(), { destroy: vi.fn() });
  connect.mockReturnValue(socket);
  const messages: string[] = [];
  const ignore = (message: Buffer) => void messages.push(String(message));
  const exchanging = tcpExchange({ host: "10.0.0.53", port: 53 }, QUERY, ignore, signal);
  socket.emit("data", Buffer.from("\x00\x01a\x00\x02bc\x00\x00"));
  expect(messages).toEqual(["a", "bc", ""]);
  socket.emit("data", Buffer.from("\x00\x09d"));
  socket.emit("close");
  await expect(exchanging).rejects.toThrow("after 3 bytes");
});
