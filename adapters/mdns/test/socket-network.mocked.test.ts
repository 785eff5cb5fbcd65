import type { NetworkInterfaceInfo } from "node:os";
import type { DiscoveryError } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { query, response } from "../src/dns/message.js";
import { mdnsDiscovery } from "../src/index.js";
import type { Interfaces } from "../src/net/interfaces.js";
import type { Link } from "../src/net/network.js";
import { socketNetwork } from "../src/net/socket-network.js";
import { FakeSocket, systemError } from "./support/fake-socket.js";

const machine = vi.hoisted(() => ({ interfaces: (): Interfaces => ({}) }));
vi.mock("node:os", () => ({ networkInterfaces: () => machine.interfaces(), hostname: () => "box" }));
vi.mock("node:dgram", () => ({ createSocket: (options: object) => new FakeSocket(options) }));

const POLL_MS = 5000;
const NO_MAC = "00:00:00:00:00:00";

function having(...addresses: string[]): NetworkInterfaceInfo[] {
  return addresses.map((address) => {
    const internal = address === "127.0.0.1";
    const common = { address, netmask: "", internal, mac: internal ? NO_MAC : "02:00:00:00:00:01" };
    return address.includes(":")
      ? { ...common, family: "IPv6", cidr: `${address}/64`, scopeid: 2 }
      : { ...common, family: "IPv4", cidr: `${address}/24` };
  });
}

const lo = having("127.0.0.1");
const eth0 = having("10.0.0.7");
const eth1 = having("10.1.0.7");

function setInterfaces(interfaces: Interfaces): void {
  machine.interfaces = () => interfaces;
}

beforeEach(() => {
  FakeSocket.all = [];
  FakeSocket.refusals = {};
});

/** Opens the network on a machine with these interfaces, and records what it tells its listener. */
function open(all: Interfaces, interfaces?: string[]) {
  setInterfaces(all);
  const clock = new VirtualClock();
  const events: string[] = [];
  const errors: DiscoveryError[] = [];
  const links: Link[] = [];
  const failure = (kind: string) => (error: DiscoveryError) => {
    events.push(kind);
    errors.push(error);
  };
  const network = socketNetwork({ name: "mdns(orders)", port: 5353, interfaces, interfacePollMs: POLL_MS, clock }).open(
    {
      linkUp(link) {
        links.push(link);
        events.push(`up ${link.key}`);
      },
      linkChanged: ({ key }) => events.push(`changed ${key}`),
      linkDown: ({ key }) => events.push(`down ${key}`),
      received: ({ key }, { kind }) => events.push(`${kind} on ${key}`),
      problem: failure("problem"),
      lost: failure("lost"),
    },
  );
  onTestFinished(() => network.close());
  /** The events of the next poll, at which the machine has these interfaces. */
  const poll = async (next?: Interfaces) => {
    if (next) setInterfaces(next);
    events.length = 0;
    await clock.advance(POLL_MS);
    return events.splice(0);
  };
  return { network, clock, events, errors, links, poll };
}

async function opened(all: Interfaces, interfaces?: string[]) {
  const scene = open(all, interfaces);
  await scene.network.ready;
  scene.events.length = 0;
  return { ...scene, link: scene.links[0] as Link, socket: FakeSocket.all[0] as FakeSocket };
}

const closedSockets = () => FakeSocket.all.map(({ isClosed }) => isClosed);

describe("sockets", () => {
  it("each address family of an interface has a socket that shares the port and joins the group", async () => {
    const { links } = await opened({ eth0: having("10.0.0.7", "fe80::7") });
    const common = { reuseAddr: true, exclusive: true, port: 5353, ttl: 255, multicastTtl: 255, loopback: true };
    expect(FakeSocket.all.map(({ settings }) => settings)).toEqual([
      { ...common, type: "udp4", ipv6Only: false, address: "0.0.0.0", sendsOn: "10.0.0.7" },
      { ...common, type: "udp6", ipv6Only: true, address: "::", sendsOn: `::%${links[1]?.zone}` },
    ]);
    expect(FakeSocket.all.map(({ membership }) => membership)).toEqual([
      "224.0.0.251 on 10.0.0.7",
      `ff02::fb on ::%${links[1]?.zone}`,
    ]);
  });

  it("a packet goes to the group of its link, or to the one client that it is meant for", async () => {
    const { links } = await opened({ eth0: having("10.0.0.7", "fe80::7") });
    for (const link of links) await link.send(query({ truncated: true }));
    await links[0]?.send(response({}), { address: "10.0.0.9", port: 40_000 });
    expect(FakeSocket.all.map(({ sent }) => sent)).toMatchObject([
      [
        { to: "224.0.0.251 5353", packet: { type: "query", flag_tc: true, flag_aa: false } },
        { to: "10.0.0.9 40000", packet: { type: "response", flag_tc: false, flag_aa: true } },
      ],
      [{ to: "ff02::fb 5353" }],
    ]);
  });

  it.each([
    { type: "response", address: "10.0.0.9", port: 5353, heardOn: ["eth0/IPv4"] },
    { type: "response", address: "10.1.0.9", port: 5353, heardOn: ["eth1/IPv4"] },
    { type: "response", address: "10.2.0.9", port: 5353, heardOn: [] },
    { type: "response", address: "10.0.0.9", port: 40_000, heardOn: [] },
    { type: "query", address: "10.0.0.9", port: 40_000, heardOn: ["eth0/IPv4"] },
    { type: "query", address: "fe80::9%eth1", port: 5353, heardOn: ["eth1/IPv4"] },
  ] as const)(
    "a $type from port $port of $address reaches every socket, and counts on the links $heardOn",
    async ({ type, address, port, heardOn }) => {
      const { events } = await opened({ eth0, eth1 });
      for (const socket of FakeSocket.all) socket.receive({ type }, address, port);
      expect(events).toEqual(heardOn.map((key) => `${type} on ${key}`));
    },
  );

  it("a packet with an error code, or one that arrives before its link is up, is ignored", async () => {
    const { network, events } = open({ eth0 });
    FakeSocket.all[0]?.receive({ type: "response" }, "10.0.0.9");
    await network.ready;
    FakeSocket.all[0]?.receive({ type: "response", flags: 3 }, "10.0.0.9");
    expect(events).toEqual(["up eth0/IPv4"]);
  });

  it("a closing network sends its pending packets, such as a goodbye, and does nothing else", async () => {
    const { network, clock, events, link, socket } = await opened({ eth0 });
    const pending = Promise.withResolvers<(error: Error) => void>();
    socket.onSend = pending.resolve;
    void link.send(response({}));
    const closing = network.close();
    await link.send(query({}));
    socket.receive({ type: "response" }, "10.0.0.9");
    await clock.advance(1);
    expect(socket).toMatchObject({ isClosed: false, sent: { length: 1 } });
    (await pending.promise)(systemError("ENETDOWN"));
    await closing;
    expect([socket.isClosed, events, clock.pending]).toEqual([true, [], 0]);
  });

  it("a network that is closed while it opens has no link, no error and no timer", async () => {
    const { network, clock, events } = open({ eth0 });
    await network.close();
    await network.ready;
    expect([closedSockets(), events, clock.pending]).toEqual([[true], [], 0]);
  });
});

describe("changes of the interfaces", () => {
  it.each<[string, Interfaces, string[]]>([
    ["nothing has changed", { eth0: having("10.0.0.7", "10.0.0.8", "10.0.0.9"), eth1 }, []],
    ["addresses have another order", { eth0: having("10.0.0.7", "10.0.0.9", "10.0.0.8"), eth1 }, []],
    ["an address has gone", { eth0: having("10.0.0.7", "10.0.0.8"), eth1 }, ["changed eth0/IPv4"]],
    ["the first address has changed", { eth0: having("10.0.0.6"), eth1 }, ["down eth0/IPv4", "up eth0/IPv4"]],
    ["an interface has gone", { eth1 }, ["down eth0/IPv4"]],
    ["an interface replaces another", { eth1, lo }, ["down eth0/IPv4", "up lo/IPv4"]],
    ["all interfaces have gone", {}, ["down eth0/IPv4", "down eth1/IPv4", "lost"]],
  ])("a poll tells the listener once what has happened if %s", async (_, next, events) => {
    const { poll } = await opened({ eth0: having("10.0.0.7", "10.0.0.8", "10.0.0.9"), eth1 });
    expect(await poll(next)).toEqual(events);
    expect(FakeSocket.all[0]?.isClosed).toBe(events.includes("down eth0/IPv4"));
    expect([await poll(), await poll(), await poll()]).toEqual([[], [], []]);
  });

  it("a link accepts packets from a subnet that its interface has got later", async () => {
    const { poll, events, link, socket } = await opened({ eth0 });
    await poll({ eth0: having("10.0.0.7", "10.5.0.7") });
    socket.receive({ type: "response" }, "10.5.0.9");
    expect([link.addresses, events]).toEqual([["10.0.0.7", "10.5.0.7"], ["response on eth0/IPv4"]]);
  });

  it("the network is lost if only loopback is left, unless the option interfaces names loopback", async () => {
    const all = await opened({ lo, eth0 });
    expect(await all.poll({ lo })).toEqual(["down eth0/IPv4", "lost"]);
    expect(all.errors).toMatchObject([
      {
        code: "UNAVAILABLE",
        adapter: "mdns(orders)",
        message: expect.stringMatching(/no network interface.*none except loopback.*Connect.*127\.0\.0\.1/),
      },
    ]);
    expect(await all.poll({})).toEqual(["down lo/IPv4"]);
    const chosen = await opened({ lo, eth0 }, ["lo", "eth0"]);
    expect(await chosen.poll({ lo })).toEqual(["down eth0/IPv4"]);
  });

  it("loopback is enough on a machine that has never had a network", async () => {
    const { links } = await opened({ lo });
    expect(links.map(({ key, isLoopback }) => [key, isLoopback])).toEqual([["lo/IPv4", true]]);
  });

  it("a chosen interface that is missing is named with advice, and is used when it appears", async () => {
    const { network, poll } = open({ eth0 }, ["eth1", "10.9.0.7"]);
    await expect(network.ready).rejects.toThrow(/eth1, 10\.9\.0\.7 from the option interfaces.*as the system shows it/);
    expect(await poll({ eth0, eth1 })).toEqual(["up eth1/IPv4"]);
  });

  it("a poll that cannot read the interfaces counts as a lost network, and the polls continue", async () => {
    const { poll, errors } = await opened({ eth0 });
    const cause = systemError("EMFILE");
    machine.interfaces = () => {
      throw cause;
    };
    expect(await poll()).toEqual(["lost"]);
    expect(errors).toMatchObject([{ adapter: "mdns(orders)", cause }]);
    expect(await poll({ eth0, eth1 })).toEqual(["up eth1/IPv4"]);
  });
});

describe("failing links", () => {
  it.each([
    ["EACCES", /allow the process to bind/],
    ["EPERM", /firewall/],
    ["ENODEV", /does not support multicast.*option interfaces/],
    ["EADDRNOTAVAIL", /no such address.*option interfaces/],
    ["ENETUNREACH", /no route/],
    ["EHOSTUNREACH", /macOS.*route for multicast/],
    ["ENETDOWN", /is down/],
    ["ENOBUFS", /igmp_max_memberships/],
    ["EOTHER", /see the cause/],
  ])("the error %s of the only link names the link, the port and the advice", async (code, advice) => {
    FakeSocket.refusals = { "10.0.0.7": code };
    const error = await open({ eth0 }).network.ready.catch((thrown) => thrown);
    expect(error).toMatchObject({ code: "UNAVAILABLE", adapter: "mdns(orders)", cause: { code } });
    expect(error.message).toMatch(new RegExp(`eth0/IPv4.*5353.*${code}.*${advice.source}`));
  });

  it("the error names each failed link if only loopback works", async () => {
    FakeSocket.refusals = { "10.0.0.7": "EPERM", "10.1.0.7": "ENODEV" };
    await expect(open({ lo, eth0, eth1 }).network.ready).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringMatching(/eth0.*EPERM.*\. mdns.*eth1.*ENODEV/),
      cause: [{ cause: { code: "EPERM" } }, { cause: { code: "ENODEV" } }],
    });
  });

  it("a failure of loopback is reported on a machine without a network", async () => {
    FakeSocket.refusals = { "127.0.0.1": "EPERM" };
    const { network, events } = open({ lo });
    await expect(network.ready).rejects.toThrow("lo/IPv4");
    expect(events).toEqual(["problem"]);
  });

  it("a lasting error is reported once, and again if it changes or the interface comes back", async () => {
    const { poll } = await opened({ eth0 });
    FakeSocket.refusals = { "10.1.0.7": "EPERM" };
    expect([await poll({ eth0, eth1 }), await poll()]).toEqual([["problem"], []]);
    FakeSocket.refusals = { "10.1.0.7": "ENODEV" };
    expect([await poll(), await poll({ eth0 }), await poll({ eth0, eth1 })]).toEqual([["problem"], [], ["problem"]]);
    expect(closedSockets()).toEqual([false, true, true, true, true]);
  });

  it("a socket that fails is replaced at the next poll, and is reported again once it has worked", async () => {
    const { poll, events } = await opened({ eth0, eth1 });
    const fail = () => {
      for (const _ of ["first", "second"]) FakeSocket.all.at(-1)?.emit("error", systemError("ENETDOWN"));
      return events.splice(0);
    };
    expect([fail(), await poll()]).toEqual([["problem", "down eth1/IPv4"], ["up eth1/IPv4"]]);
    expect([fail(), await poll(), await poll()]).toEqual([["down eth1/IPv4"], ["up eth1/IPv4"], []]);
    expect(fail()).toEqual(["problem", "down eth1/IPv4"]);
  });

  it("a socket that cannot be bound never becomes a link", async () => {
    const { network, events } = open({ eth0, eth1 });
    FakeSocket.all[1]?.emit("error", systemError("EADDRINUSE"));
    await network.ready;
    expect(events).toEqual(["problem", "up eth0/IPv4"]);
  });

  it.each([
    { code: "EPERM", to: undefined, expected: ["problem", "down eth0/IPv4", "lost"] },
    { code: "ENOBUFS", to: undefined, expected: [] },
    { code: "EPERM", to: { address: "10.0.0.9", port: 40_000 }, expected: [] },
  ])("the error $code of a packet to the client $to causes $expected", async ({ code, to, expected }) => {
    const { events, link, socket } = await opened({ eth0 });
    socket.onSend = (done) => done(systemError(code));
    await link.send(response({}), to);
    expect(events).toEqual(expected);
  });
});

describe("a discovery on the interfaces of the machine", () => {
  it.each([
    [{}, ["10.0.0.7", "10.1.0.7"]],
    [{ interfaces: ["eth1"] }, ["10.1.0.7"]],
  ])("a discovery with the options %j suggests the addresses %j for the node", async (options, linkAddresses) => {
    setInterfaces({ eth0, eth1 });
    await using discovery = mdnsDiscovery({ service: "orders", ...options });
    expect(await discovery.addressHints?.({ port: 7337, signal: new AbortController().signal })).toEqual({
      linkAddresses,
    });
  });

  it("a discovery uses the port, the interfaces, the interval of polls and the clock of its options", async () => {
    setInterfaces({ eth0, eth1 });
    const clock = new VirtualClock();
    const options = { service: "orders", port: 5454, interfaces: ["eth1", "lo"], interfacePollMs: 700, clock };
    await using discovery = mdnsDiscovery(options);
    const looking = discovery.lookup();
    await clock.advance(699);
    setInterfaces({ eth0, eth1, lo });
    await clock.advance(1);
    expect(FakeSocket.all.map(({ settings }) => settings)).toMatchObject([
      { port: 5454, sendsOn: "10.1.0.7" },
      { port: 5454, sendsOn: "127.0.0.1" },
    ]);
    expect(await clock.settle(looking)).toEqual([]);
  });
});
