import { hostname } from "node:os";
import type { DiscoveryRequest } from "@rollcall/core";
import { describe, expect, it, onTestFinished } from "vitest";
import { toLabel } from "../src/dns/names.js";
import { resolveBySystem } from "../src/instance-description.js";
import type { MdnsDiscoveryOptions } from "../src/options.js";
import { Medium, Station } from "./support/medium.js";
import { TYPE } from "./support/records.js";
import { World } from "./support/world.js";

/** A machine with loopback, and with these addresses on one network each. */
function machine(...networks: string[][]) {
  const world = new World();
  const media = [["127.0.0.1"], ...networks].map((own) => [new Medium({ clock: world.clock }), ...own] as const);
  const station = new Station(...media);
  const announce = async (
    host: string,
    options: Partial<MdnsDiscoveryOptions> = {},
    request: DiscoveryRequest = {},
    resolved: string[] = [],
  ) => {
    const discovery = world.discovery(station, options, async () => resolved);
    onTestFinished(() => discovery[Symbol.asyncDispose]());
    const report = world.problems.push.bind(world.problems);
    await world.clock.settle(discovery.announce({ host, port: 7337 }, { report, ...request }));
    await world.clock.advance(1);
    return media.map(([{ log }]) => {
      const records = log.find(({ message }) => message.kind === "response")?.message.answers ?? [];
      return records.filter(({ type }) => type.startsWith("A")).map(({ type, data }) => `${type} ${data}`);
    });
  };
  return { world, station, announce };
}

describe("the interfaces of an announcement", () => {
  const NETWORKS = [
    ["10.0.0.7", "fe80::7"],
    ["10.2.0.7", "fd00::8"],
  ];
  const chosen = { interfaces: ["eth0", "eth1", "eth2"] };

  it.each([
    { host: "127.0.0.1", expected: [["A 127.0.0.1"], [], []] },
    { host: "10.0.0.7", expected: [[], ["A 10.0.0.7"], ["A 10.0.0.7"]] },
    { host: "169.254.0.7", expected: [[], ["A 169.254.0.7"], ["A 169.254.0.7"]] },
    { host: "0.0.0.0", expected: [[], ["A 10.0.0.7"], ["A 10.2.0.7"]] },
    { host: "0.0.0.0", options: chosen, expected: [["A 127.0.0.1"], ["A 10.0.0.7"], ["A 10.2.0.7"]] },
    { host: "fe80::7", expected: [[], ["AAAA fe80::7"], []] },
    { host: "fe80::7%eth2", expected: [[], [], ["AAAA fe80::7"]] },
    { host: "10.0.0.7", wildcard: "::", expected: [[], ["A 10.0.0.7"], ["A 10.2.0.7", "AAAA fd00::8"]] },
    {
      host: "10.0.0.7",
      wildcard: "0.0.0.0",
      options: chosen,
      expected: [["A 10.0.0.7"], ["A 10.0.0.7"], ["A 10.2.0.7"]],
    },
  ])(
    "the host $host (wildcard $wildcard, options $options) has $expected on loopback and two networks",
    async ({ host, wildcard, options, expected }) => {
      const { world, announce } = machine(...NETWORKS);
      expect(await announce(host, options, { wildcard })).toEqual(expected);
      expect(world.problems).toEqual([]);
    },
  );

  it("a host name keeps all its addresses on a network that has one of them", async () => {
    const both = ["A 10.0.0.7", "A 10.9.0.7"];
    const announced = machine(...NETWORKS).announce("db.test", {}, { wildcard: "0.0.0.0" }, ["10.0.0.7", "10.9.0.7"]);
    expect(await announced).toEqual([[], both, ["A 10.2.0.7"]]);
  });

  it("a loopback address on several chosen networks is reported once, with the two ways to mend it", async () => {
    const { world, announce } = machine(...NETWORKS);
    await announce("127.0.0.1", chosen);
    const message = expect.stringMatching(/address 127\.0\.0\.1 .*0\.0\.0\.0 .*set interfaces/);
    expect(world.problems).toMatchObject([{ code: "MISCONFIGURED", adapter: "mdns(orders)", message }]);
  });

  it("a chosen network on which the instance has no address is not reported", async () => {
    const { world, announce } = machine(...NETWORKS);
    await announce("fe80::7%eth2", chosen);
    expect(world.problems).toEqual([]);
  });

  it.each([
    { networks: [], options: {}, code: "UNAVAILABLE", message: /none except loopback/ },
    { networks: [], options: chosen, code: "MISCONFIGURED", message: /announce fe80::9%eth9.*option interfaces/ },
    { networks: NETWORKS, options: {}, code: "MISCONFIGURED", message: /announce fe80::9%eth9.*option interfaces/ },
  ])(
    "an unreachable address is a retryable $code with $networks.length networks and the options $options",
    async ({ networks, options, code, message }) => {
      await expect(machine(...networks).announce("fe80::9%eth9", options)).rejects.toMatchObject({
        code,
        adapter: "mdns(orders)",
        retryable: true,
        message: expect.stringMatching(message),
      });
    },
  );
});

describe("a machine with only loopback", () => {
  it("a lookup without instances fails, because an empty listing would speak for the network", async () => {
    const { world, station } = machine();
    const failure = { code: "UNAVAILABLE", message: expect.stringContaining("none except loopback") };
    await expect(world.clock.settle(world.discovery(station).lookup())).rejects.toMatchObject(failure);
  });

  it("a lookup is empty if the option interfaces has chosen loopback", async () => {
    const { world, station } = machine();
    expect(await world.clock.settle(world.discovery(station, { interfaces: ["eth0"] }).lookup())).toEqual([]);
  });

  it("a lookup lists the instances of the machine", async () => {
    const { world, station, announce } = machine();
    await announce("127.0.0.1");
    expect(await world.clock.settle(world.discovery(station).lookup())).toEqual([{ host: "127.0.0.1", port: 7337 }]);
  });
});

describe("the names of an announcement", () => {
  it.each([
    [{ instanceName: "Till 1.5" }, { id: "node-1" }, "Till 1-5"],
    [{}, { id: "node-1" }, "node-1"],
    [{}, {}, toLabel(`${hostname()}-7337`)],
  ])("the options %j and the instance %j decide the name that browsers show", async (options, id, label) => {
    const world = new World();
    await using discovery = world.discovery(world.station("10.0.0.7"), options);
    await world.clock.settle(discovery.announce({ host: "10.0.0.7", port: 7337, ...id }));
    expect(world.sent("query")[0]?.message.questions[0]?.name).toBe(`${label}.${TYPE}`);
  });

  it.each([
    [1999, "10.9.9.9"],
    [2001, "db.test"],
  ])("a host name that resolves after %i ms is listed as %s, also after an update", async (afterMs, host) => {
    const world = new World();
    const resolve = () => new Promise<string[]>((done) => world.clock.schedule(afterMs, () => done(["10.9.9.9"])));
    await using discovery = world.discovery(world.station("10.0.0.7"), {}, resolve);
    const announcement = await world.clock.settle(discovery.announce({ host: "db.test", port: 7337 }));
    await announcement.setReady?.(false);
    const browsing = world.browse();
    await world.clock.advance(3000);
    expect(browsing.last).toEqual([{ host, port: 7337, metadata: { ready: "false" } }]);
  });

  it("an announcement with a host name leaves no timer after its withdrawal", async () => {
    const world = new World();
    const discovery = world.discovery(world.station("10.0.0.7"), {}, async () => ["10.9.9.9"]);
    await (await world.clock.settle(discovery.announce({ host: "db.test", port: 7337 })))[Symbol.asyncDispose]();
    await world.clock.advance(10);
    expect(world.clock.pending).toBe(0);
  });

  it("an announcement that is aborted while its host name is resolved sends nothing", async () => {
    const world = new World();
    const abort = new AbortController();
    const discovery = world.discovery(world.station("10.0.0.7"), {}, () => new Promise(() => {}));
    world.clock.schedule(100, () => abort.abort("enough"));
    const announcing = discovery.announce({ host: "db.test", port: 7337 }, { signal: abort.signal });
    await expect(world.clock.settle(announcing)).rejects.toBe("enough");
    await world.clock.advance(5000);
    expect(world.medium.log).toEqual([]);
  });

  it("the resolver of the system returns a list of addresses", async () => {
    expect(await resolveBySystem("127.0.0.1")).toEqual(["127.0.0.1"]);
  });
});
