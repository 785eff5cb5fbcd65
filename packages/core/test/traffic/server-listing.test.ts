/** The listing of a server of any kind, with a server and a registry that only record what happens to them. */
import { EventEmitter } from "node:events";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  DiscoveryError,
  type DiscoveryRequest,
  inMemoryDiscovery,
  type ServiceDiscovery,
  type ServiceInstance,
} from "../../src/index.js";
import { type AnnounceServerOptions, announceServer, isReady } from "../../src/traffic/index.js";
import { ANNOUNCE_SERVER_DEFAULTS, keepListed } from "../../src/traffic/internal.js";
import type { NodeServer } from "../../src/traffic/node-server.js";
import { hasReadyPeer } from "../../src/traffic/ready-peer.js";

const SELF = { host: "10.0.0.1", port: 80 };
const OUTAGE = new DiscoveryError("UNAVAILABLE", "down");
const REFUSAL = new DiscoveryError("FORBIDDEN", "no access");

function listing({ canUpdate = true, closesAfterMs = 0 } = {}) {
  const clock = new VirtualClock();
  const events: string[] = [];
  /** The next calls of the registry throw these. */
  const errors: Error[] = [];
  const record = (event: string) => void events.push(`${event} ${clock.now()}`);
  const call = async (event: string) => {
    record(event);
    if (errors.length > 0) throw errors.shift();
  };
  const requests: DiscoveryRequest[] = [];
  const registry = {
    async announce(instance: ServiceInstance, request: DiscoveryRequest = {}) {
      requests.push(request);
      await call(isReady(instance) ? "ready" : "unready");
      const setReady = (isReadyNow: boolean) => call(isReadyNow ? "ready" : "unready");
      return { instance, ...(canUpdate && { setReady }), [Symbol.asyncDispose]: () => call("withdraw") };
    },
  };
  const server = {
    close(done: () => void) {
      record("close");
      clock.schedule(closesAfterMs, done);
    },
    cancelCalls: () => record("cancel"),
  };
  const reports: DiscoveryError[] = [];
  const report = (problem: DiscoveryError) => void reports.push(problem);
  const start = (options: Omit<AnnounceServerOptions, "host" | "port"> = {}) =>
    keepListed(server, registry, { ...ANNOUNCE_SERVER_DEFAULTS, ...SELF, clock, report, ...options });
  return { clock, errors, events, reports, requests, server, start };
}

describe("the stop of a listed server", () => {
  it.each<[AnnounceServerOptions, Parameters<typeof listing>[0], string]>([
    [{}, {}, "unready 0, withdraw 500, close 1500"],
    [{ drainMs: 200 }, {}, "unready 0, withdraw 200, close 400"],
    [{ noticeMs: 2_000 }, {}, "unready 0, withdraw 2000, close 3000"],
    [{ noticeMs: 0 }, {}, "withdraw 0, close 1000"],
    [{}, { canUpdate: false }, "withdraw 0, close 1000"],
    [{ drainMs: 0 }, { closesAfterMs: 9_999 }, "withdraw 0, close 0"],
    [{ drainMs: 0 }, { closesAfterMs: 10_001 }, "withdraw 0, close 0, cancel 10000"],
    [{ drainMs: 0, graceMs: 70 }, { closesAfterMs: 71 }, "withdraw 0, close 0, cancel 70"],
  ])("with the options %j and %j goes: %s", async (options, given, steps) => {
    const { clock, events, start } = listing(given);
    const announced = await start(options as never);
    await clock.settle(Promise.all([announced.stop(), announced[Symbol.asyncDispose]()]));
    expect(events.join(", ")).toBe(`ready 0, ${steps}`);
  });

  it("closes the server although the registry fails, and then rejects", async () => {
    const { clock, errors, events, start } = listing();
    const announced = await start();
    errors.push(REFUSAL, OUTAGE);
    await expect(clock.settle(announced.stop())).rejects.toBe(OUTAGE);
    expect([events.at(-1), announced.isListed]).toEqual(["close 1500", false]);
  });

  it("ends the check of the server, which cannot make it ready again", async () => {
    const { clock, events, start } = listing();
    const announced = await start({ ready: () => clock.now() > 0, noticeMs: 5_000 });
    await clock.settle(announced.stop());
    expect(events).toEqual(["unready 0", "unready 0", "withdraw 5000", "close 6000"]);
  });

  it("closes idle connections ten times a second until the server has closed", async () => {
    const { clock, server, start } = listing({ closesAfterMs: 250 });
    const times: number[] = [];
    Object.assign(server, { closeIdle: () => times.push(clock.now()) });
    await clock.settle((await start({ drainMs: 0 })).stop());
    await clock.advance(1_000);
    expect(times).toEqual([0, 100, 200]);
  });
});

describe("a listed server", () => {
  it("is not listed while its renewals fail", async () => {
    const { requests, start } = listing();
    const announced = await start();
    const states = [announced.isListed];
    for (const isHealthy of [false, true]) {
      requests[0]?.onHealth?.(isHealthy);
      states.push(announced.isListed);
    }
    expect(states).toEqual([true, false, true]);
  });

  it("outlasts a refusal that follows an outage, and reports each of them once", async () => {
    const { clock, errors, reports, start } = listing();
    errors.push(OUTAGE, OUTAGE, REFUSAL, REFUSAL);
    const announced = await start({ id: "one" });
    expect([announced.isListed, announced.instance]).toEqual([false, { ...SELF, id: "one" }]);
    await clock.advance(60_000);
    expect([announced.isListed, reports]).toEqual([true, [OUTAGE, REFUSAL]]);
  });

  it("reports an outage during setReady, and throws a refusal", async () => {
    const { errors, reports, start } = listing();
    const announced = await start();
    errors.push(OUTAGE, REFUSAL);
    await announced.setReady(false);
    await expect(announced.setReady(true)).rejects.toBe(REFUSAL);
    expect(reports).toEqual([OUTAGE]);
  });

  it("refuses setReady with a string, or if its adapter cannot change a record", async () => {
    const announced = await listing({ canUpdate: false }).start();
    await expect(announced.setReady(false)).rejects.toMatchObject({ code: "MISCONFIGURED" });
    await expect(announced.setReady("no" as never)).rejects.toMatchObject({
      code: "INVALID_OPTION",
      message: expect.stringMatching(/announceServer.*setReady.*true or false/),
    });
  });

  it("stays not ready if its metadata says so, although its check begins to pass", async () => {
    const { clock, events, reports, start } = listing();
    const announced = await start({ metadata: { ready: "false" }, ready: () => clock.now() > 0 });
    await clock.advance(1_000);
    await announced.setReady(true);
    expect(events).toEqual(["unready 0", "unready 1000", "ready 1000"]);
    expect(reports).toMatchObject([
      { code: "UNAVAILABLE", message: expect.stringContaining("until its check passes") },
    ]);
  });
});

describe("announceServer", () => {
  /** A server of Node.js that opens no port. */
  function serverAt(bound: ReturnType<NodeServer["address"]>) {
    const server = Object.assign(new EventEmitter(), { address: () => bound, close() {} });
    onTestFinished(() => void server.emit("close"));
    return server;
  }
  const BOUND = { address: "10.0.0.1", port: 80 };
  const announce = (options: object, bound: ReturnType<NodeServer["address"]> = BOUND) =>
    announceServer(serverAt(bound), inMemoryDiscovery(), { clock: new VirtualClock(), ...options });
  const naming = (words: string) => ({ code: "INVALID_OPTION", message: expect.stringMatching(words) });

  it.each<[AnnounceServerOptions, ReturnType<NodeServer["address"]>, object]>([
    [{ host: "auto" }, BOUND, SELF],
    [{ port: 81 }, BOUND, { ...SELF, port: 81 }],
    [{ host: "orders" }, BOUND, { host: "orders", port: 80 }],
    [{ host: "orders", port: 81 }, "/run/orders.sock", { host: "orders", port: 81 }],
    [{ id: "one", metadata: { zone: "z" } }, BOUND, { ...SELF, id: "one", metadata: { zone: "z" } }],
  ])("with %j lists a server at %j as %j", async (options, bound, instance) => {
    expect((await announce(options, bound)).instance).toEqual(instance);
  });

  it.each([{}, { host: "orders" }, { port: 81 }, { host: "auto", port: 81 }])(
    "with %j refuses a server on a Unix socket",
    async (options) => {
      await expect(announce(options, "/run/orders.sock")).rejects.toMatchObject(naming("no TCP port.*host and port"));
    },
  );

  it.each<[string, unknown[], unknown[]]>([
    ["host", ["orders"], ["no host", [], 7, { subnet: "none" }]],
    ["port", [65_535], [0]],
    ["id", ["one"], [7]],
    ["metadata", [{}], ["zone=z", []]],
    ["drainMs", [0, 3_600_000], [-1, 3_600_001]],
    ["noticeMs", [0, 3_600_000], [-1, 3_600_001]],
    ["graceMs", [0, Infinity], [-1]],
  ])("takes as %s the values %j, and not %j", async (name, accepted, refused) => {
    for (const value of accepted) await announce({ [name]: value });
    for (const value of refused) {
      const message = expect.not.stringContaining("listens only");
      await expect(announce({ [name]: value })).rejects.toMatchObject(naming(`${name} must be`));
      await expect(announce({ [name]: value })).rejects.toMatchObject({ message });
    }
  });

  it("takes a choice of addresses as an option, but not for a server that listens on one address", async () => {
    await expect(announce({ host: { family: 4 } })).rejects.toMatchObject(naming("listens only on 10.0.0.1"));
  });

  it.each([undefined, { address() {} }, { once() {} }])("refuses the server %o", async (server) => {
    await expect(announceServer(server as never, inMemoryDiscovery())).rejects.toMatchObject(naming("server must be"));
  });

  it("waits 15 s for a server to listen", async () => {
    const clock = new VirtualClock();
    await expect(clock.settle(announce({ clock }, null))).rejects.toMatchObject({
      code: "TIMED_OUT",
      message: expect.stringMatching(/listen.* 15000 ms/),
    });
  });

  it("refuses a server that closes before its address is known", async () => {
    const server = serverAt(BOUND);
    const announcing = announceServer(server, inMemoryDiscovery());
    vi.spyOn(server, "address").mockReturnValue(null);
    await expect(announcing).rejects.toMatchObject(naming("it has closed"));
  });
});

describe("a ready peer", () => {
  const worker = (pid: number, port = 80) => ({ ...SELF, port, id: `10.0.0.1:${port}:worker-${pid}` });
  const registryOf = (...instances: ServiceInstance[]) => ({ ...inMemoryDiscovery(), lookup: async () => instances });
  const combining = (...sources: ServiceDiscovery[]) => ({ ...inMemoryDiscovery(), sources });
  const { announce, ...staticList } = registryOf(worker(2));

  it.each<[string, ServiceInstance, object, boolean]>([
    ["is another worker among other instances", worker(1), registryOf(worker(3, 81), worker(2)), true],
    ["is not a worker at another port", worker(1), registryOf(worker(2, 81)), false],
    ["does not count for a server that is no worker", SELF, registryOf(worker(2)), false],
    ["is not found without a lookup", worker(1), { announce }, false],
    ["is not found in a static list", worker(1), combining(staticList), false],
    ["has to be in each registry", worker(1), combining(registryOf(worker(2)), registryOf()), false],
  ])("%s", async (_, self, discovery, expected) => {
    expect(await hasReadyPeer(discovery as never, self, new AbortController().signal)).toBe(expected);
  });
});
