import cluster from "node:cluster";
import { createServer, type Server } from "node:http";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { thisMachine } from "../../src/address/machine.js";
import { DiscoveryError, defineDiscovery, inMemoryDiscovery, merge, type ServiceInstance } from "../../src/index.js";
import { DRAINING } from "../../src/traffic/draining.js";
import { announceServer } from "../../src/traffic/index.js";
import { listening, portOf, registry } from "../support/announced-server.js";

describe("the address of a server", () => {
  /** Only says that it listens on all addresses, so that the test opens no port beyond loopback. */
  async function onAllAddresses(): Promise<Server> {
    const server = await listening();
    vi.spyOn(server, "address").mockReturnValue({ address: "::", family: "IPv6", port: 8080 });
    onTestFinished(() => void vi.restoreAllMocks());
    return server;
  }

  it("is the one on which it listens, also if its listen has not finished yet", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    const { instance } = await registry().announce(server);
    expect(instance).toEqual({ host: "127.0.0.1", port: portOf(server) });
  });

  it.each([
    [{ host: "10.0.0.7" }, {}, "10.0.0.7"],
    [{}, { host: "10.2.0.0/16" }, "10.2.0.9"],
  ])(
    "is chosen as for a node if it listens on all, with the hints %j and the options %j",
    async (hints, options, host) => {
      const server = await onAllAddresses();
      const addresses = ["10.0.0.7", "10.2.0.9"].map((address, at) => ({
        address,
        interface: `eth${at}`,
        isInternal: false,
      }));
      vi.spyOn(thisMachine, "addresses").mockReturnValue(addresses);
      expect((await registry(hints).announce(server, options)).instance).toEqual({ host, port: 8080 });
    },
  );

  it.each([
    [{}, {}, "::"],
    [{}, { host: "auto" }, "::"],
    [{}, { host: { interface: "eth0" } }, undefined],
    [{}, { port: 31_080 }, undefined],
    [{ host: "10.0.0.7" }, {}, undefined],
    [{ port: 31_080 }, {}, undefined],
  ])("with the hints %j and the options %j is announced with the wildcard %s", async (hints, options, wildcard) => {
    const server = await onAllAddresses();
    vi.spyOn(thisMachine, "addresses").mockReturnValue([{ address: "10.0.0.7", interface: "eth0", isInternal: false }]);
    const announce = vi.fn(async (_: ServiceInstance, __: { wildcard?: string | undefined }) => ({
      async withdraw() {},
    }));
    await using discovery = merge(
      defineDiscovery({ name: "acme", lookup: async () => [], addressHints: () => hints, announce }),
    );
    await announceServer(server, discovery, options);
    expect(announce.mock.calls.map(([self, request]) => [self.host, request.wildcard])).toEqual([
      ["10.0.0.7", wildcard],
    ]);
  });

  it("is loopback on a machine without a network whose registry is there, unless the option has a condition", async () => {
    const [server, acme] = [await onAllAddresses(), registry({ registryHosts: ["127.0.0.1"] })];
    vi.spyOn(thisMachine, "addresses").mockReturnValue([]);
    const { instance } = await acme.clock.settle(acme.announce(server));
    expect([instance.host, acme.report.mock.calls.length]).toEqual(["127.0.0.1", 1]);
    await expect(acme.clock.settle(acme.announce(server, { host: { family: 4 } }))).rejects.toThrow("has no address");
  });

  it.each([
    [{}, 31_080],
    [{ port: 81 }, 81],
  ])("has, with a port of the platform and the options %j, the port %i", async (options, port) => {
    const acme = registry({ host: "10.0.0.7", port: 31_080 });
    expect((await acme.announce(await onAllAddresses(), options)).instance).toEqual({ host: "10.0.0.7", port });
  });

  it("is reported as missing while the search goes on, and then fails the start with advice for a server", async () => {
    const [server, acme] = [await onAllAddresses(), registry()];
    vi.spyOn(thisMachine, "addresses").mockReturnValue([]);
    await expect(acme.clock.settle(acme.announce(server, { host: "10.0.0.0/8" }))).rejects.toMatchObject({
      code: "MISCONFIGURED",
      message: expect.stringMatching(/^announceServer: .*the option host/),
    });
    expect(acme.report.mock.calls).toMatchObject([[{ message: expect.stringContaining("has no address yet") }]]);
  });

  it("is that of the options behind a port mapping", async () => {
    const mapped = { host: "orders-1.internal", port: 31_080 };
    expect((await registry().announce(await onAllAddresses(), mapped)).instance).toEqual(mapped);
  });

  it("is not loopback if the registry is on another machine, unless the option says so", async () => {
    const [server, acme] = [await listening(), registry({ registryHosts: ["10.0.0.1"] })];
    const message = expect.stringContaining('set the option host to "127.0.0.1"');
    await expect(acme.announce(server)).rejects.toMatchObject({ code: "MISCONFIGURED", message });
    expect((await acme.announce(server, { host: "127.0.0.1" })).isListed).toBe(true);
  });
});

it("a worker of node:cluster is listed under an id of its own, unless the option gives one", async () => {
  const [server, acme] = [await listening(), registry()];
  using _ = vi.spyOn(cluster, "isWorker", "get").mockReturnValue(true);
  await acme.announce(server);
  expect(acme.listed?.id).toBe(`127.0.0.1:${portOf(server)}:worker-${process.pid}`);
  await acme.announce(await listening(), { id: "orders-1" });
  expect(acme.listed?.id).toBe("orders-1");
});

describe("a server whose registry is away", () => {
  it("starts, reports that once, and is listed in its latest state when the registry is back", async () => {
    const acme = registry();
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: refused");
    const announced = await acme.announce(await listening());
    await announced.setReady(false);
    await acme.clock.advance(60_000);
    expect([announced.isListed, acme.report.mock.calls.length]).toEqual([false, 1]);
    acme.outage = undefined;
    await acme.clock.advance(60_000);
    expect([announced.isListed, acme.listed?.metadata]).toEqual([true, { ready: "false" }]);
  });

  it("is never listed after its stop", async () => {
    const acme = registry();
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: refused");
    await acme.clock.settle((await acme.announce(await listening())).stop());
    acme.outage = undefined;
    await acme.clock.advance(60_000);
    expect([acme.listed, acme.clock.pending]).toEqual([undefined, 0]);
  });

  it("is not listed on loopback if the registry then turns out to be on another machine", async () => {
    const hints: { host?: string; registryHosts?: string[] } = {};
    const acme = registry(hints);
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: refused");
    await acme.announce(await listening());
    [acme.outage, hints.registryHosts] = [undefined, ["10.0.0.1"]];
    await expect
      .poll(() => acme.clock.advance(30_000).then(() => acme.report.mock.lastCall?.[0].code))
      .toBe("MISCONFIGURED");
    expect(acme.listed).toBeUndefined();
  });

  it("tries no more when its discovery has been disposed", async () => {
    const acme = registry();
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: refused");
    await acme.announce(await listening(), { host: "127.0.0.1" });
    await acme.discovery[Symbol.asyncDispose]();
    await acme.clock.advance(60_000);
    expect(acme.clock.pending).toBe(0);
  });

  it("fails its start with a wrong password, and tries no more", async () => {
    const acme = registry();
    acme.outage = new DiscoveryError("UNAUTHENTICATED", "acme: wrong password");
    await expect(acme.announce(await listening())).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    acme.outage = undefined;
    await acme.clock.advance(60_000);
    expect(acme.listed).toBeUndefined();
  });
});

describe("the readiness of a server", () => {
  it("needs setReady and the check, and neither overrules the other", async () => {
    const acme = registry();
    let passes = false;
    const announced = await acme.announce(await listening(), { ready: () => passes });
    const readiness = () => acme.listed?.metadata?.ready;
    await announced.setReady(true);
    expect(readiness()).toBe("false");
    await announced.setReady(false);
    passes = true;
    await acme.clock.advance(2_000);
    expect(readiness()).toBe("false");
    await announced.setReady(true);
    expect(readiness()).toBe("true");
  });

  it("ends for good when gracefulShutdown begins its drain", async () => {
    const [server, acme] = [await listening(), registry()];
    const announced = await acme.announce(server);
    server.emit(DRAINING);
    await announced.setReady(true);
    expect(acme.listed?.metadata).toEqual({ ready: "false" });
  });

  it("ends if the drain has begun before the announcement", async () => {
    const [server, acme] = [await listening(), registry()];
    await acme.announce(Object.assign(server, { [DRAINING]: true }));
    expect(acme.listed?.metadata).toEqual({ ready: "false" });
  });

  it("ends if the drain begins while the registration is on its way", async () => {
    const [server, acme] = [await listening(), registry()];
    acme.onWrite = () => server.emit(DRAINING);
    await acme.announce(server);
    await acme.clock.advance(1);
    expect(acme.listed?.metadata).toEqual({ ready: "false" });
  });

  it("is reported without the password in the error of its check", async () => {
    const acme = registry();
    const ready = () => Promise.reject(new Error("postgres://shop:hunter2@db.internal/orders refused"));
    await acme.announce(await listening(), { ready });
    const message = acme.report.mock.lastCall?.[0].message;
    expect(message).toContain("db.internal/orders refused");
    expect(message).not.toContain("hunter2");
  });

  it("is written only if it changes, or if its last write has failed", async () => {
    const acme = registry();
    const announced = await acme.announce(await listening());
    acme.outage = new DiscoveryError("UNAVAILABLE", "acme: connection refused.");
    await announced.setReady(true);
    expect(acme.report).not.toHaveBeenCalled();
    await announced.setReady(false);
    acme.outage = undefined;
    await announced.setReady(false);
    const { listed } = acme;
    expect(listed?.metadata).toEqual({ ready: "false" });
    await announced.setReady(false);
    expect(acme.listed).toBe(listed);
  });
});

it.each<[string, (server: Server) => Promise<unknown>]>([
  ["server must be a server of Node.js", () => announceServer({ listen() {} } as never, inMemoryDiscovery())],
  ["one that can announce", (server) => announceServer(server, {} as never)],
  ["host must be", (server) => announceServer(server, inMemoryDiscovery(), { host: "0.0.0.0" })],
  ["listens only on 127.0.0.1", (server) => announceServer(server, inMemoryDiscovery(), { host: "10.0.0.0/8" })],
  ["Did you mean drainMs?", (server) => announceServer(server, inMemoryDiscovery(), { drain: 1 } as never)],
])("announceServer refuses a mistake with the words: %s", async (words, act) => {
  const expected = { code: "INVALID_OPTION", message: expect.stringContaining(words) };
  await expect(act(await listening())).rejects.toMatchObject(expected);
});

describe.each(["0.0.0.0", "::", "0:0:0:0:0:0:0:0"])("announce with the host %s", (host) => {
  it("is refused before anything is written, also through a combinator", async () => {
    const acme = registry();
    for (const discovery of [acme.discovery, merge(acme.discovery, inMemoryDiscovery())]) {
      await expect(discovery.announce?.({ host, port: 8080 })).rejects.toThrow(/not .*announceServer/);
    }
    expect(acme.listed).toBeUndefined();
  });

  it("reaches a definition that replaces it", async () => {
    const register = vi.fn(async () => {});
    const registration = { renewMs: 5_000, register, unregister: async () => {} };
    await using discovery = defineDiscovery({
      name: "acme",
      lookup: async () => [],
      replacesWildcard: true,
      registration,
    });
    await discovery.announce({ host, port: 8080 });
    expect(register).toHaveBeenCalledOnce();
  });
});
