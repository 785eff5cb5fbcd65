import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { GrpcConnection } from "../src/grpc/connection.js";
import { checkOptions } from "../src/options.js";
import { SharedConnection } from "../src/shared-connection.js";
import { FakeEtcd, PATHS } from "./support/fake-etcd.js";

const TIMING = { keepAliveMs: 10_000, timeoutMs: 1_000 };

it("a connection stays open while the server responds to its pings", async () => {
  const etcd = await FakeEtcd.start();
  const clock = new VirtualClock();
  const connection = new GrpcConnection(etcd.url, { clock, ...TIMING });
  onTestFinished(() => connection.close());
  const roundTrip = () => connection.unary(PATHS.range, {}, new Uint8Array());
  await roundTrip();
  for (let pings = 0; pings < 2; pings++) {
    expect(clock.nextInMs).toBe(10_000);
    await clock.advance(10_000);
    // The response to the ping comes before that to a later call.
    await roundTrip();
    await clock.advance(1_000);
  }
  expect(connection.ended.aborted).toBe(false);
});

it("a connection ends if a ping gets no response", async () => {
  const spoken = Promise.withResolvers<unknown>();
  const silent = createServer((socket) => socket.on("error", () => {}).on("data", spoken.resolve));
  await once(silent.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void silent.close());
  const clock = new VirtualClock();
  const connection = new GrpcConnection(`http://127.0.0.1:${(silent.address() as AddressInfo).port}`, {
    clock,
    ...TIMING,
  });
  onTestFinished(() => connection.close());
  // Node.js sends no ping before it has connected.
  await spoken.promise;
  await clock.until(() => connection.ended.aborted);
  expect([connection.ended.reason.message, clock.now(), clock.pending]).toEqual([
    "no response within 1000 ms",
    11_000,
    0,
  ]);
});

it("the connection of leases sends pings only while it has a user, and one of two simultaneous ones stays", async () => {
  const etcd = await FakeEtcd.start();
  const clock = new VirtualClock();
  const connection = new SharedConnection("etcd(orders)", checkOptions({ service: "orders", url: etcd.url, clock }));
  onTestFinished(() => connection.close());
  const read = () => connection.ask(new AbortController().signal, (api) => api.get("a"));
  await Promise.all([read(), read()]);
  const timers = [clock.pending];
  for (const [step, user] of [
    ["enter", 1],
    ["enter", 2],
    ["leave", 1],
    ["leave", 2],
  ] as const) {
    connection[step](user);
    timers.push(clock.pending);
  }
  expect(timers).toEqual([0, 1, 1, 1, 0]);
  await vi.waitUntil(() => etcd.connections === 1, { interval: 1, timeout: 60_000 });
  connection.close();
  await vi.waitUntil(() => etcd.connections === 0, { interval: 1, timeout: 60_000 });
});
