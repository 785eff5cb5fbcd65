import { expect, it, onTestFinished, vi } from "vitest";
import { ClientBus } from "../src/bus/client-bus.js";
import { OpenBuses } from "../src/bus/open-buses.js";
import { World } from "./support/world.js";

const EVENTS = { lost() {}, denied() {} };

function busThatFlushes(flush: () => Promise<void>): ClientBus {
  const client = { flush, async *status() {}, closed: () => new Promise(() => {}), async close() {} };
  const context = { name: "nats(orders)", server: "the server", credentials: "no credentials" };
  const bus = new ClientBus({ client: client as never, own: true, context, all: "orders.>" }, EVENTS);
  onTestFinished(() => bus.close());
  return bus;
}

it("a round trip fails with the reason of a failed flush", async () => {
  const bus = busThatFlushes(() => Promise.reject(new Error("write EPIPE")));
  await expect(bus.roundTrip()).rejects.toMatchObject({
    code: "UNAVAILABLE",
    message: expect.stringContaining("EPIPE"),
  });
});

it("a round trip on a closed bus fails", async () => {
  const bus = busThatFlushes(async () => {});
  await bus.close();
  await expect(bus.roundTrip()).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

it("a disposed discovery opens no bus", async () => {
  const open = vi.fn();
  const buses = new OpenBuses("nats(orders)", open);
  await buses.close();
  await expect(buses.open(new AbortController().signal, EVENTS)).rejects.toMatchObject({ code: "DISPOSED" });
  expect(open).not.toHaveBeenCalled();
});

it("an update without a connection fails, and is sent after the reconnect", async () => {
  const world = new World();
  const announcement = await world.announce();
  world.server.stop();
  await world.clock.advance(100);
  const updating = Promise.resolve(announcement.setReady?.(false));
  await expect(world.clock.settle(updating)).rejects.toThrow("The change is sent after the reconnect");
  world.server.start();
  await world.clock.advance(30_000);
  expect(world.sent("alive").at(-1)?.text).toContain('"ready":"false"');
});
