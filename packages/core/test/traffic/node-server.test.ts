/** The end of a server of Node.js, with a server and sockets that only emit their events. */
import { channel } from "node:diagnostics_channel";
import { EventEmitter } from "node:events";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { closingOf } from "../../src/traffic/node-server.js";

const REQUESTS = channel("http.server.request.start");

function closable(methods: object = { closeIdleConnections: vi.fn() }) {
  const clock = new VirtualClock();
  const server = Object.assign(new EventEmitter(), { address: () => null, close() {} }, methods);
  onTestFinished(() => void server.emit("close"));
  const closing = closingOf(server, clock);
  const connect = (event = "connection", writableLength = 0) => {
    const socket = Object.assign(new EventEmitter(), { writableLength, destroy: vi.fn() });
    server.emit(event, socket);
    return socket;
  };
  const closesIdle = () => {
    const closeIdleConnections = vi.fn();
    Object.assign(server, { closeIdleConnections });
    closing.closeIdle?.();
    return closeIdleConnections.mock.calls.length > 0;
  };
  return { clock, closesIdle, closing, connect, server };
}

describe("the idle connections of a server that stops", () => {
  it("are closed once a new connection has had a second for its first request", async () => {
    const { clock, closesIdle, connect } = closable();
    await clock.advance(5_000);
    connect();
    await clock.advance(999);
    expect(closesIdle()).toBe(false);
    await clock.advance(1);
    expect(closesIdle()).toBe(true);
  });

  it("are closed at once if the new connection has closed", () => {
    const { closesIdle, connect } = closable();
    connect().emit("close");
    expect(closesIdle()).toBe(true);
  });

  it("wait, with TLS, only for a connection that has finished its handshake", () => {
    const { closesIdle, connect } = closable({ setSecureContext() {} });
    connect();
    expect(closesIdle()).toBe(true);
    connect("secureConnection");
    expect(closesIdle()).toBe(false);
  });

  it("wait for unsent data of HTTP/1 on this server, but not for that of HTTP/2 or of another server", () => {
    const { closesIdle, connect, server } = closable();
    connect("connection", 1);
    server.emit("session");
    const socket = connect("unknown", 1);
    REQUESTS.publish({ server: {}, socket });
    expect(closesIdle()).toBe(true);
    REQUESTS.publish({ server, socket });
    expect(closesIdle()).toBe(false);
  });
});

describe("a server that stops", () => {
  it.each([
    [1, [["connection", "close"]]],
    [2, []],
  ])("notices a request of HTTP/%i, and sets the headers %j", (httpVersionMajor, headers) => {
    const { closing, server } = closable();
    const [onCall, setHeader] = [vi.fn(), vi.fn()];
    server.on("request", () => {});
    closing.beginDrain?.(onCall);
    server.emit("request", { httpVersionMajor }, { setHeader });
    expect([onCall.mock.calls.length, setHeader.mock.calls]).toEqual([1, headers]);
  });

  it("notices a stream of HTTP/2", () => {
    const { closing, server } = closable();
    const onCall = vi.fn();
    closing.beginDrain?.(onCall);
    server.emit("stream");
    expect(onCall).toHaveBeenCalledOnce();
  });

  it("needs none of the methods of HTTP, and gets none", () => {
    const { closing, connect, server } = closable({});
    const socket = connect();
    closing.close(() => {});
    closing.cancelCalls();
    socket.emit("close");
    closing.closeIdle?.();
    expect(["closeIdleConnections" in server, socket.destroy.mock.calls]).toEqual([false, []]);
  });

  it("no longer watches the requests of the process once it has closed", () => {
    const { connect, server } = closable();
    server.emit("close");
    const socket = connect("unknown");
    REQUESTS.publish({ server, socket });
    expect(socket.listenerCount("close")).toBe(0);
  });
});
