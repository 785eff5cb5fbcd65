import { CLUSTER_TOKENS, type ClusterSystem, Node } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { type Announcer, defineDiscovery, inMemoryDiscovery, type ServiceDiscovery } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import { kindOf, tapped } from "../support/wire.js";

const situation = ({ cluster }: ClusterSystem) => cluster.explain().situation.code;

describe("the explanation of a node", () => {
  it("explain() gives the situation at each step of a node's life", async () => {
    await using world = new Simulation();
    const [a, b, c] = await world.startMany(3);
    expect(a.cluster.explain()).toMatchObject({
      status: "joining",
      situation: { code: "NOBODY_FOUND" },
      leader: undefined,
    });
    await world.join([b, c], a);
    await world.united([a, b, c]);
    expect([a, b].map(situation)).toEqual(["UP", "UP"]);
    world.network.cut(["10.0.0.1", "10.0.0.2"], ["10.0.0.3"]);
    const leaving = c.shutdown();
    await world.clock.advance(20);
    expect(situation(c)).toBe("LEAVING");
    await world.clock.settle(leaving);
    expect(situation(c)).toBe("STOPPED");
    world.network.heal();
  });

  it("a node is leaving as soon as shutdown() is called, even if its registry does not answer", async () => {
    await using world = new Simulation();
    const registry = inMemoryDiscovery();
    const discovery: ServiceDiscovery & Announcer = {
      name: "silent",
      lookup: (request) => registry.lookup(request),
      subscribe: (request) => registry.subscribe(request),
      announce: async (instance) => ({ instance, [Symbol.asyncDispose]: () => new Promise(() => {}) }),
    };
    const [a] = await world.form(1, {
      configure: (settings) => {
        settings.discovery = discovery;
        settings.leadership.minimumMembers = 1;
      },
    });
    expect(a.cluster.situation.code).toBe("UP");
    const ended = a.shutdown();
    expect(a.cluster.situation).toEqual(a.cluster.explain().situation);
    expect(a.cluster.situation.code).toBe("LEAVING");
    expect(a.cluster.explain().status).toBe("up");
    await world.clock.settle(ended);
    expect(a.cluster.situation.code).toBe("STOPPED");
  });

  it("a node that was downed says so until it has stopped", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    a.cluster.down(b.cluster.self);
    await world.clock.until(() => situation(b) !== "UP", 1_000, "that the node knows");
    expect(situation(b)).toBe("DOWN");
    await world.clock.settle(b.terminated);
    expect(situation(b)).toBe("STOPPED");
  });

  it("a node that waits for others names the leader and the members that the leader waits for", async () => {
    await using world = new Simulation();
    const [a, b] = await world.startMany(2);
    let silent = true;
    // The node's digests are lost, also those in pings, so the leader never learns that it holds the same membership.
    const isDigest = (frame: Uint8Array) => ["digest", "probe"].includes(kindOf(frame));
    const c = await world.start({
      configure: tapped(world, { send: (frame) => (silent && isDigest(frame) ? undefined : frame) }),
    });
    await world.join([b, c], a);
    // Too short for a suspicion, because the acks are lost as well.
    await world.clock.advance(1_000);
    expect(a.cluster.explain()).toMatchObject({
      converged: false,
      situation: {
        code: "AWAITING_CONVERGENCE",
        message: expect.stringMatching(/not heard from yet: 10\.0\.0\.3:7337$/),
      },
    });
    expect(b.cluster.explain().situation).toMatchObject({
      code: "AWAITING_LEADER",
      message: expect.stringContaining("10.0.0.1:7337"),
    });
    silent = false;
    await world.united([a, b, c]);
    await world.clock.advance(1_000);
    expect(a.cluster.explain()).toMatchObject({ converged: true, leader: "10.0.0.1:7337" });
  });

  it("explain() returns plain data, with traffic and dropped messages", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    await world.clock.advance(10_000);
    const explanation = a.cluster.explain();
    expect(JSON.parse(JSON.stringify(explanation))).toMatchObject({
      self: a.cluster.self.toString(),
      status: "up",
      members: [{ node: a.cluster.self.toString() }, { node: b.cluster.self.toString(), reachability: "reachable" }],
      associations: { open: 1, droppedFrames: 0, refusedConnections: 0 },
      dropped: { undecodableFrames: 0, duplicateNodeIds: 0, forgottenTombstones: 0 },
    });
    expect(explanation.associations.sentFrames).toBeGreaterThan(10);
    expect(explanation.associations.sentFrames).toBe(b.cluster.explain().associations.receivedFrames);
  });

  it("invalid messages of a member are counted, and both nodes stay members", async () => {
    await using world = new Simulation();
    let spoiled = false;
    const [a] = await world.startMany(1);
    const b = await world.start({
      configure: tapped(world, { send: (frame) => (spoiled ? Buffer.from("nonsense") : frame) }),
    });
    await world.join([b], a);
    await world.united([a, b]);
    spoiled = true;
    // Too short for the failure detector.
    await world.clock.advance(1_000);
    expect(a.cluster.explain().dropped.undecodableFrames).toBeGreaterThan(2);
    spoiled = false;
    await world.united([a, b]);
  });
});

describe("a node with a discovery that can announce", () => {
  it("a node is listed while it runs, and not after it has left", async () => {
    await using world = new Simulation();
    const discovery = inMemoryDiscovery();
    const configure = (settings: { discovery: unknown }) => {
      settings.discovery = discovery;
    };
    const systems = await world.startMany(3, { configure });
    await world.united(systems);
    expect(discovery.listing).toMatchObject(
      systems.map(({ cluster: { self } }) => ({
        host: self.host,
        port: self.port,
        id: self.id,
        metadata: { system: "simulated" },
      })),
    );
    expect(systems[0].cluster.explain().announcement.state).toBe("announced");
    await world.clock.settle(systems[0].shutdown());
    expect(discovery.listing).toHaveLength(2);
    expect(systems[0].cluster.explain().announcement.state).toBe("withdrawn");
  });

  it("a node retries its announcement while the registry is unavailable, and explain() says so", async () => {
    await using world = new Simulation();
    const registry = inMemoryDiscovery();
    let away = true;
    const discovery: ServiceDiscovery & Announcer = {
      name: "flaky",
      lookup: (request) => registry.lookup(request),
      subscribe: (request) => registry.subscribe(request),
      announce: async (self, request) => {
        if (away) throw new Error("the registry is unavailable");
        return registry.announce(self, request);
      },
    };
    const a = await world.start({
      configure: (settings) => {
        settings.discovery = discovery;
      },
    });
    await world.clock.advance(20_000);
    expect(a.cluster.explain().announcement).toEqual({ state: "retrying", lastError: "the registry is unavailable" });
    away = false;
    await world.clock.advance(40_000);
    expect(registry.listing).toHaveLength(1);
    expect(a.cluster.explain().announcement.state).toBe("announced");
  });

  it("explain() shows no password that a client puts into its errors", async () => {
    await using world = new Simulation();
    const failed = () => Promise.reject(new Error("cannot reach http://me:hush@registry:8500"));
    const discovery: ServiceDiscovery & Announcer = {
      name: "talkative",
      lookup: failed,
      subscribe: () => ({ [Symbol.asyncIterator]: () => ({ next: failed }) }),
      announce: failed,
    };
    const a = await world.start({
      configure: (settings) => {
        settings.discovery = discovery;
      },
    });
    await world.clock.advance(1_000);
    const { announcement, join } = a.cluster.explain();
    expect(announcement.lastError).toBe("cannot reach http://…@registry:8500");
    expect(join.discovery?.lastError?.message).toContain("http://…@registry:8500");
    expect(JSON.stringify(a.cluster.explain())).not.toContain("hush");
  });

  it("a node does not announce itself if settings.announce is false", async () => {
    await using world = new Simulation();
    const discovery = inMemoryDiscovery();
    const a = await world.start({
      configure: (settings) => {
        settings.discovery = discovery;
        settings.announce = false;
      },
    });
    await world.clock.advance(1_000);
    expect([discovery.listing, a.cluster.explain().announcement.state]).toEqual([[], "off"]);
  });
});

describe("a system that cannot start", () => {
  it("the error names the address that is in use", async () => {
    await using world = new Simulation();
    await world.start({ host: "10.0.0.1" });
    await expect(world.start({ host: "10.0.0.1" })).rejects.toMatchObject({ code: "BIND_FAILED" });
  });

  it("the error names the invalid setting, before the node listens", async () => {
    await using world = new Simulation();
    const wrong = world.start({
      host: "10.0.0.1",
      configure: ({ gossip }) => {
        gossip.intervalMs = 0;
      },
    });
    await expect(wrong).rejects.toMatchObject({
      code: "INVALID_SETTING",
      message: expect.stringMatching(/gossip\.intervalMs/),
    });
    await world.start({ host: "10.0.0.1" });
  });

  it("a system releases its address if a registered part fails", async () => {
    await using world = new Simulation();
    const broken = world.start({
      host: "10.0.0.1",
      configure: (settings) => {
        settings.register = (container) => container.registerInstance(CLUSTER_TOKENS.nodeId, () => "no id");
      },
    });
    await expect(broken).rejects.toMatchObject({ code: "INVALID_SETTING" });
    await world.start({ host: "10.0.0.1" });
  });
});

describe("invalid arguments", () => {
  it.each([
    ["join a node of another system", new Node("another", "10.0.0.2", 7337), "JOIN_REJECTED"],
    ["join a string that is not an address", "10.0.0.2", "INVALID_ENDPOINT"],
    ["join an invalid port", { host: "10.0.0.2", port: 0 }, "INVALID_ENDPOINT"],
  ] as const)("a request to %s fails at once", async (_, to, code) => {
    await using world = new Simulation();
    const [a] = await world.startMany(1);
    await expect(a.cluster.join(to)).rejects.toMatchObject({ code });
  });

  it("down() accepts an address, a node or a member, and returns whether it had an effect", async () => {
    await using world = new Simulation();
    const [a, b, c, d] = await world.form(4);
    const memberC = a.cluster.membership.get(c.cluster.self.id) ?? expect.fail("There is no such member.");
    const downed = [
      a.cluster.down({ host: b.cluster.self.host, port: 7337 }),
      a.cluster.down(memberC),
      a.cluster.down(d.cluster.self),
      a.cluster.down(d.cluster.self),
      a.cluster.down({ host: "10.0.0.9", port: 7337 }),
    ];
    expect(downed).toEqual([true, true, true, false, false]);
    await world.clock.settle(Promise.all([b, c, d].map(({ terminated }) => terminated)));
  });
});

it("a node that is not up after five seconds logs why and how to run it alone, once", async () => {
  const warned: unknown[] = [];
  await using world = new Simulation({
    configure: (settings) => {
      settings.logger = { ...settings.logger, warn: (fields, message) => warned.push([message, fields]) };
    },
  });
  await world.start();
  await world.clock.advance(60_000);
  const join = expect.stringMatching(/^There is no discovery/);
  const situation = expect.stringMatching(/^no other member is known yet/);
  const advice = expect.stringContaining("settings.leadership.minimumMembers = 1");
  expect(warned).toEqual([["this node is not up yet", { situation, join, advice }]]);
});

it("a node warns once while its announcement fails with the same error", async () => {
  const warned: string[] = [];
  let attempts = 0;
  const announce = async () => {
    attempts++;
    throw new Error("the registry is away");
  };
  await using world = new Simulation({
    configure: (settings) => {
      settings.leadership.minimumMembers = 1;
      settings.discovery = Object.assign(defineDiscovery({ name: "away", lookup: async () => [] }), { announce });
      settings.logger = { ...settings.logger, warn: (_, message) => warned.push(message) };
    },
  });
  await world.start();
  await world.clock.advance(60_000);
  expect(attempts).toBeGreaterThan(3);
  expect(warned).toEqual(["cannot announce this node"]);
});

it("system.singleton.explain() lists the singletons of a node, and none before it uses actors", async () => {
  class Clerk extends DistributedActor.with("ping") {
    ping(): void {}
  }
  await using world = new Simulation();
  const [system] = await world.form(2);
  expect(system.singleton.explain()).toEqual([]);
  await world.clock.settle(system.singleton.host("clerk", Clerk).ping());
  expect(system.singleton.explain()).toMatchObject([{ name: "clerk", waitingCalls: 0 }]);
});
