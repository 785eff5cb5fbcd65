import { type Announcer, DiscoveryError, inMemoryDiscovery } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, vi } from "vitest";
import { announceServer, type GrpcServer, registerResolver } from "../src/index.js";

const oldGrpc = { Metadata: Object, experimental: { registerResolver: () => {} } };
const grpc = { ...oldGrpc, experimental: { ...oldGrpc.experimental, FileWatcherCertificateProvider: Object } };
const SELF = { host: "10.0.0.7", port: 50051 };

function serverThat(finishes: boolean) {
  const tryShutdown = vi.fn<GrpcServer["tryShutdown"]>((done) => (finishes ? done() : undefined));
  return { tryShutdown, forceShutdown: vi.fn() };
}

describe("an announced server", () => {
  it("is first not ready, then withdrawn, and accepts calls until the clients have had time to notice", async () => {
    const [clock, server, discovery] = [new VirtualClock(), serverThat(true), inMemoryDiscovery()];
    const announced = await announceServer(server, discovery, { ...SELF, metadata: { zone: "a" }, clock });
    expect(discovery.listing).toEqual([{ ...SELF, metadata: { zone: "a" } }]);
    const stopped = Promise.all([announced.stop(), announced[Symbol.asyncDispose]()]);
    await clock.advance(499);
    expect(discovery.listing).toEqual([{ ...SELF, metadata: { zone: "a", ready: "false" } }]);
    await clock.advance(1_000);
    expect(discovery.listing).toEqual([]);
    expect(server.tryShutdown).not.toHaveBeenCalled();
    await clock.advance(1);
    await stopped;
    expect(server.tryShutdown).toHaveBeenCalledOnce();
    expect(server.forceShutdown).not.toHaveBeenCalled();
  });

  it("cancels the calls that outlast the grace period", async () => {
    const [clock, server] = [new VirtualClock(), serverThat(false)];
    const stopped = (await announceServer(server, inMemoryDiscovery(), { ...SELF, clock })).stop();
    await clock.advance(11_499);
    expect(server.forceShutdown).not.toHaveBeenCalled();
    await clock.advance(1);
    await stopped;
    expect(server.forceShutdown).toHaveBeenCalledOnce();
  });

  it("stops even if the withdrawal fails, and then rejects", async () => {
    const [server, error] = [serverThat(true), new DiscoveryError("UNAVAILABLE", "refused")];
    const discovery: Announcer = {
      announce: async (instance) => ({ instance, [Symbol.asyncDispose]: () => Promise.reject(error) }),
    };
    const announced = await announceServer(server, discovery, { ...SELF, drainMs: 0 });
    await expect(announced.stop()).rejects.toBe(error);
    expect(server.tryShutdown).toHaveBeenCalledOnce();
  });
});

describe("the error names the mistake", () => {
  const [server, orders] = [serverThat(true), inMemoryDiscovery()];
  it.each<[string, () => unknown]>([
    ["clients can reach, not 0.0.0.0", () => announceServer(server, orders, { ...SELF, host: "0.0.0.0" })],
    ["clients can reach, not ::", () => announceServer(server, orders, { ...SELF, host: "::" })],
    ["port must be", () => announceServer(server, orders, { ...SELF, port: 0 })],
    ["server must be", () => announceServer(orders as never, orders, SELF)],
    ["one that can announce", () => announceServer(server, {} as never, SELF)],
    ["such as { orders: discovery }", () => registerResolver(grpc, orders as never)],
    ["services.orders must be a discovery", () => registerResolver(grpc, { orders: "consul" as never })],
    ['"shop/orders" must be a valid host name', () => registerResolver(grpc, { "shop/orders": orders })],
    ["the first argument must be the module", () => registerResolver({ orders } as never, {})],
    ["version 1.12 or newer", () => registerResolver(oldGrpc, { orders })],
    ["Did you mean timeoutMs?", () => registerResolver(grpc, { orders }, { timeout: 1 } as never)],
  ])("with the words: %s", async (words, act) => {
    const expected = { code: "INVALID_OPTION", message: expect.stringContaining(words) };
    await expect((async () => act())()).rejects.toMatchObject(expected);
  });
});
