import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { EventEmitter } from "node:events";
import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Etcd3Requests } from "../src/api/etcd3-requests.js";
import { encodeMessage } from "../src/grpc/protobuf.js";
import { etcdDiscovery } from "../src/index.js";
import { checkOptions } from "../src/options.js";
import { SharedConnection } from "../src/shared-connection.js";
import { FakeEtcd, PATHS } from "./support/fake-etcd.js";

const DENIED = [7, "etcdserver: permission denied"] as const;
const optionsFor = ({ url }: FakeEtcd) => ({ service: "orders", url, clock: new VirtualClock() });

it.each([
  ["the response is empty", []],
  ["a field is a number instead of a message", [encodeMessage([2, 7])]],
])("a lookup fails if %s", async (why, messages) => {
  const etcd = await FakeEtcd.start();
  etcd.on(PATHS.range, (_, reply) => {
    for (const message of messages) reply.message(message);
    reply.end();
  });
  await using discovery = etcdDiscovery(optionsFor(etcd));
  await expect(discovery.lookup()).rejects.toThrow(why);
});

it("a refused update of an announcement takes no new lease", async () => {
  const etcd = await FakeEtcd.start();
  await using discovery = etcdDiscovery(optionsFor(etcd));
  await using announcement = await discovery.announce({ host: "10.0.0.1", port: 7337 });
  etcd.refuse(PATHS.put, ...DENIED, 1);
  await expect(announcement.setReady?.(false)).rejects.toMatchObject({ code: "FORBIDDEN" });
  expect(etcd.of(PATHS.grant)).toHaveLength(1);
});

describe("a shared connection", () => {
  async function used() {
    const etcd = await FakeEtcd.start();
    const connection = new SharedConnection("etcd(orders)", checkOptions(optionsFor(etcd)));
    onTestFinished(() => connection.close());
    const read = () => connection.ask(new AbortController().signal, (api) => api.get("a"));
    await read();
    return { connection, etcd, read };
  }

  it("repeats a request that lacks a permission once, over a new connection", async () => {
    const { etcd, read } = await used();
    etcd.refuse(PATHS.range, ...DENIED, 1);
    await expect(read()).resolves.toBeUndefined();
    etcd.refuse(PATHS.range, ...DENIED, 2);
    await expect(read()).rejects.toMatchObject({ code: "FORBIDDEN" });
  });

  it("continues over a new connection after the last stream id of HTTP/2", async () => {
    const { etcd, read } = await used();
    const sessions: ClientHttp2Stream["session"][] = [];
    const note = (message: unknown) => void sessions.push((message as { stream: ClientHttp2Stream }).stream.session);
    subscribe("http2.client.stream.created", note);
    onTestFinished(() => void unsubscribe("http2.client.stream.created", note));
    await read();
    // The types of Node.js lack this method.
    (sessions[0] as ClientHttp2Session & { setNextStreamID(id: number): void }).setNextStreamID(2 ** 31 - 3);
    for (let round = 0; round < 5; round++) await read();
    // A stream that got no id has no session.
    expect([etcd.of(PATHS.range).length, new Set(sessions.filter(Boolean)).size]).toEqual([7, 2]);
  });

  it("does not connect again after it is closed", async () => {
    const { connection, read } = await used();
    connection.close();
    await expect(read()).rejects.toMatchObject({ code: "DISPOSED" });
  });
});

describe("on the client of the application", () => {
  const requestsOn = (leaseClient: object, clock = new VirtualClock()) =>
    new Etcd3Requests("etcd", { client: { leaseClient }, withLeader: { leaseClient } } as never, {
      clock,
      timeoutMs: 1_000,
    });
  const silent = { leaseRevoke: () => new Promise(() => {}) };

  it("a request without a response times out", async () => {
    const clock = new VirtualClock();
    const revoking = requestsOn(silent, clock).revoke(1);
    await Promise.all([expect(revoking).rejects.toThrow("no response within 1000 ms"), clock.advance(1_000)]);
  });

  it("a request ends with its session, and leaves no timer", async () => {
    const clock = new VirtualClock();
    const requests = requestsOn(silent, clock);
    const revoking = requests.revoke(1);
    requests.close();
    await expect(revoking).rejects.toThrow("given up");
    expect(clock.pending).toBe(0);
  });

  it("a renewal fails if its stream ends without a response", async () => {
    const events = new EventEmitter();
    const stream = Object.assign(events, { write: () => events.emit("end"), end: vi.fn() });
    await expect(requestsOn({ leaseKeepAlive: async () => stream }).renew(1)).rejects.toThrow("ended the stream");
    expect(stream.end).toHaveBeenCalledOnce();
  });
});
