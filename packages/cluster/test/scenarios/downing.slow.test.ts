import { readFileSync } from "node:fs";
import {
  type ClusterSettings,
  type ClusterSystem,
  type DowningStrategy,
  type DowningView,
  downAll,
  keepMajority,
  keepOldest,
  leaseMajority,
  noDowning,
  staticQuorum,
  timeoutDowning,
  type UniqueNode,
} from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { areUnited, inShort, record, Simulation, seen, statusOf } from "../../../testkit/test/support/simulation.js";

/** Longer than the slowest strategy, the failure detector and the shutdown take together. */
const SETTLED_MS = 60_000;

const downing = (strategy: DowningStrategy) => (settings: ClusterSettings) => {
  settings.downing = strategy;
};

const hostsOf = (numbers: readonly number[]) => numbers.map((number) => `10.0.0.${number}`);

/** Members 1, 2 and so on, at rest. The lower the address, the older the member. */
async function formInOrder(world: Simulation, count: number): Promise<ClusterSystem[]> {
  const systems: ClusterSystem[] = await world.form(2);
  for (const [first] = systems; systems.length < count;) {
    const newcomer = await world.start();
    await world.join([newcomer], first as ClusterSystem);
    systems.push(newcomer);
    await world.united(systems);
  }
  await world.clock.advance(5_000);
  return systems;
}

/** The remaining clusters, as their members see them: `1 2 / 3`, or `none`. */
function survivors(systems: readonly ClusterSystem[]): string {
  const left = systems.filter((system) => statusOf(system, system) === "up");
  const clusters = new Set(left.map((system) => seen(system).replaceAll(" up", "").replaceAll(",", "")));
  return [...clusters].join(" / ") || "none";
}

describe("the page about downing", () => {
  const page = readFileSync(new URL("../../../../docs/discovery/without-a-backend.md", import.meta.url), "utf8");
  const table = page.split(/^#+ /m).find((text) => text.startsWith("Which side survives\n")) ?? "";
  const rows = [...table.matchAll(/^\| `([^`]+)` \| (.+) \|$/gm)].flatMap(([, situation = "", cells = ""]) => {
    const [nodes = "", event] = situation.split(": ");
    // If single nodes do not see each other, the failure detector reaches them through others; see below.
    if (event !== undefined && !/crash/.test(event)) return [];
    const sides = nodes.split(" / ").map((side) => side.split(" ").map(Number));
    const crashed = (event?.match(/\d+/g) ?? []).map(Number);
    return [{ situation, sides, crashed, documented: cells.split(" | ") }];
  });
  const strategies = (members: number) => [
    timeoutDowning(),
    keepMajority(),
    staticQuorum({ size: Math.floor(members / 2) + 1 }),
    keepOldest(),
    downAll(),
    leaseMajority(),
  ];

  it("the page has splits and crashes", () => expect(rows.length).toBeGreaterThan(12));

  it.each(rows)("whole nodes end as the page says: $situation", async ({ sides, crashed, documented }) => {
    const members = sides.flat().length;
    const left: string[] = [];
    for (const strategy of strategies(members)) {
      await using world = new Simulation({ leases: true, configure: downing(strategy) });
      const systems = await formInOrder(world, members);
      if (sides.length > 1) world.network.partition(...sides.map(hostsOf));
      for (const number of crashed) world.kill(systems[number - 1] as ClusterSystem);
      await world.clock.advance(SETTLED_MS);
      left.push(survivors(systems.filter((system) => world.isRunning(system))));
    }
    // Of equal minorities, the one that notices the partition first gets the lease.
    const isRace = sides.length > 2 && sides.every(({ length }) => length === sides[0]?.length);
    const byLease = isRace ? expect.toBeOneOf(sides.map((side) => side.join(" "))) : documented.at(-1);
    expect(left).toEqual([...documented.slice(0, -1), byLease]);
  });
});

describe("a network that works in one direction only", () => {
  it.each([
    ["keepMajority", keepMajority()],
    ["staticQuorum", staticQuorum({ size: 2 })],
    ["keepOldest", keepOldest()],
  ])("with %s, the node that is alone goes down, whichever direction works", async (_, strategy) => {
    for (const [from, to] of [
      [[1], [2, 3]],
      [[2, 3], [1]],
      [[3], [1, 2]],
      [[1, 2], [3]],
    ] as const) {
      await using world = new Simulation({ configure: downing(strategy) });
      const systems = await formInOrder(world, 3);
      world.network.cut(hostsOf(from), hostsOf(to), "one-way");
      await world.clock.advance(SETTLED_MS);
      expect(survivors(systems)).toBe(from.length === 2 ? from.join(" ") : to.join(" "));
    }
  });

  it("with a time-out, nodes that cannot be told stay, and nodes that learn that they were downed end", async () => {
    const left: string[] = [];
    for (const [from, to] of [
      [[1], [2, 3]],
      [[2, 3], [1]],
    ] as const) {
      await using world = new Simulation({ configure: downing(timeoutDowning()) });
      const systems = await formInOrder(world, 3);
      world.network.cut(hostsOf(from), hostsOf(to), "one-way");
      await world.clock.advance(SETTLED_MS);
      left.push(survivors(systems));
    }
    expect(left).toEqual(["2 3", "1 / 2 3"]);
  });

  it("with downAll, all nodes go down", async () => {
    await using world = new Simulation({ configure: downing(downAll()) });
    const systems = await formInOrder(world, 3);
    world.network.cut(hostsOf([3]), hostsOf([1, 2]), "one-way");
    await world.clock.advance(SETTLED_MS);
    expect(survivors(systems)).toBe("none");
  });
});

describe("a leader that does not know yet which side it is on", () => {
  it("a leader that may be on the losing side makes no members up", async () => {
    await using world = new Simulation({ configure: downing(keepMajority()) });
    const systems = await formInOrder(world, 5);
    const [node4, node5] = systems.slice(3) as [ClusterSystem, ClusterSystem];
    world.network.partition(hostsOf([1, 2, 3]), hostsOf([4, 5, 6, 7]));
    const latecomers = await world.startMany(2);
    latecomers.forEach(({ cluster }, at) => {
      // The joining nodes go down together with the side that they joined.
      cluster.join([node4, node5][at]?.cluster.self as UniqueNode).catch(() => {});
    });
    await world.clock.advance(4_500);
    expect(node4.cluster.membership.withStatus("joining")).toHaveLength(2);
    await world.clock.advance(SETTLED_MS);
    expect(survivors([...systems, ...latecomers])).toBe("1 2 3");
    expect(areUnited(systems.slice(0, 3))).toBe(true);
  });
});

describe("a network with a bridge", () => {
  it("the members at one end of the bridge go down, with any strategy", async () => {
    for (const strategy of [timeoutDowning(), keepMajority(), staticQuorum({ size: 3 }), keepOldest(), downAll()]) {
      await using world = new Simulation({ configure: downing(strategy) });
      const systems = await formInOrder(world, 5);
      world.network.partition(hostsOf([1, 2]), hostsOf([4, 5]));
      await world.clock.advance(SETTLED_MS);
      expect(survivors(systems)).toBe("1 2 3");
    }
  });
});

describe("a cluster without a leader because it is below its minimum", () => {
  it("a cluster below its minimum downs no member, and a crashed node can join it again after a restart", async () => {
    await using world = new Simulation({
      configure: ({ leadership }) => {
        leadership.minimumMembers = 3;
        leadership.keepBelowMinimum = false;
      },
    });
    const [a, b, c] = await world.form(3);
    world.kill(c);
    await world.clock.advance(SETTLED_MS);
    expect([a, b].map(seen)).toEqual(Array(2).fill("1 up, 2 up, 3 up"));
    expect([a, b].map(({ cluster }) => cluster.leader)).toEqual([undefined, undefined]);
    const again = await world.restart(c);
    await world.join([again], b);
    await world.united([a, b, again]);
  });
});

describe("two nodes of which the leader crashes", () => {
  it("the other node becomes the leader, and downs and removes the crashed one after a second", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    const events = record(b);
    world.kill(a);
    await world.united([b]);
    expect(events.map(inShort)).toEqual([
      "snapshot of 2",
      "1: unreachable",
      "leader 1 → 2",
      "1: up → down",
      "1: down → removed",
    ]);
    expect(b.cluster.leader?.node.host).toBe("10.0.0.2");
  });
});

describe("unreachable members", () => {
  it("an unreachable member is downed after the configured time, and not before", async () => {
    await using world = new Simulation({ configure: downing(timeoutDowning({ afterMs: 7_000 })) });
    const [a, b, c] = await world.form(3);
    world.kill(c);
    await world.clock.until(() => a.cluster.membership.get(c.cluster.self.id)?.reachability === "unreachable");
    await world.clock.advance(6_990);
    expect([a, b].map((system) => statusOf(c, system))).toEqual(["up", "up"]);
    expect(a.cluster.explain().downing).toEqual({
      strategy: "timeout(7000 ms)",
      because: "The leader, this node, downs members that stay unreachable for 7000 ms.",
    });
    await world.clock.advance(50);
    expect(areUnited([a, b])).toBe(true);
    expect(a.cluster.explain().downing.because).toBe("No member is unreachable.");
  });

  it("a member that returns in time stays, and has the full time again when it is next unreachable", async () => {
    await using world = new Simulation({ configure: downing(timeoutDowning({ afterMs: 5_000 })) });
    const systems = await world.form(3);
    await world.clock.advance(5_000);
    const events = record(systems[0]);
    for (let times = 0; times < 3; times++) {
      world.pause(systems[2], 5_000);
      await world.clock.advance(5_000);
      expect(systems[0].cluster.membership.at({ host: "10.0.0.3", port: 7337 })?.reachability).toBe("unreachable");
      await world.clock.advance(10_000);
    }
    expect(areUnited(systems)).toBe(true);
    expect(events.map(inShort).filter((event) => event === "3: reachable")).toHaveLength(3);
    const because = "No member is unreachable.";
    expect(systems.map(({ cluster }) => cluster.explain().downing.because)).toEqual(Array(3).fill(because));
  });

  it("an unreachable member stays a member with noDowning", async () => {
    await using world = new Simulation({ configure: downing(noDowning()) });
    const [a, b, c] = await world.form(3);
    world.kill(c);
    await world.clock.advance(600_000);
    expect([a, b].map(seen)).toEqual(Array(2).fill("1 up, 2 up, 3 up"));
    await world.remove(c, b, [a, b]);
    expect(areUnited([a, b])).toBe(true);
  });
});

describe("custom strategies", () => {
  it("a custom strategy receives the node's view, and its decision is applied", async () => {
    const views: DowningView[] = [];
    const sparing: DowningStrategy = {
      name: "spare the third",
      decide: (view) => {
        views.push(view);
        const down = view.unreachable.map(({ member }) => member.node).filter(({ host }) => host !== "10.0.0.3");
        return { down, because: "I said so." };
      },
    };
    await using world = new Simulation({ configure: downing(sparing) });
    const [a, b, c, d] = await formInOrder(world, 4);
    expect(views).toEqual([]);
    for (const system of [c, d]) world.kill(system as ClusterSystem);
    const left = [a, b] as ClusterSystem[];
    await world.clock.advance(20_000);
    expect(left.map(seen)).toEqual(Array(2).fill("1 up, 2 up, 3 up"));
    expect(left.map(({ cluster }) => cluster.explain().downing)).toEqual(
      Array(2).fill({ strategy: "spare the third", because: "I said so." }),
    );
    expect(new Set(views.map(({ self }) => self.node.host))).toEqual(new Set(hostsOf([1, 2])));
    await world.remove(c as ClusterSystem, a as ClusterSystem, left);
  });
});

describe("strategies that fail", () => {
  it.each<[string, () => unknown, RegExp]>([
    [
      "throws",
      () => {
        throw new Error("division by zero");
      },
      /failed, so no member is downed: division by zero/,
    ],
    ["returns a promise", async () => ({ down: [], because: "later" }), /it did not return \{ down/],
    ["returns a promise that rejects", () => Promise.reject(new Error("later")), /it did not return \{ down/],
    ["returns members instead of nodes", () => ({ down: [{}], because: "odd" }), /it did not return \{ down/],
    [
      "returns an invalid time",
      () => ({ down: [], because: "odd", reconsiderInMs: Number.NaN }),
      /it did not return \{ down/,
    ],
  ])("a strategy that %s downs no member, is reported, and stops nothing else", async (_, decide, why) => {
    const errors: string[] = [];
    const odd = { name: "odd", decide } as DowningStrategy;
    await using world = new Simulation({
      configure: (settings) => {
        settings.downing = odd;
        settings.logger = { ...settings.logger, error: (_, message) => errors.push(message) };
      },
    });
    const [a, b, c] = await world.form(3);
    world.kill(c);
    await world.clock.advance(10_000);
    expect([a, b].map(seen)).toEqual(Array(2).fill("1 up, 2 up, 3 up"));
    expect(a.cluster.explain().downing).toEqual({ strategy: "odd", because: expect.stringMatching(why) });
    expect(a.cluster.explain().dropped.undecodableFrames).toBe(0);
    expect(errors).toContain("the downing strategy failed; no member is downed");
    await world.remove(c, a, [a, b]);
  });
});

describe("nodes that a strategy downs", () => {
  it("a downed node runs onDown.action after its delay, and the other side continues", async () => {
    const acted: string[] = [];
    await using world = new Simulation({ configure: downing(keepMajority()) });
    const systems = await formInOrder(world, 4);
    const alone = await world.start({
      configure: ({ onDown, node }) => {
        onDown.delayMs = 500;
        onDown.action = () => acted.push(node.host);
      },
    });
    await world.join([alone], systems[0] as ClusterSystem);
    await world.united([...systems, alone]);
    await world.clock.advance(5_000);
    world.network.partition(hostsOf([1, 2, 3, 4]), hostsOf([5]));
    await world.clock.until(() => statusOf(alone, alone) !== "up", SETTLED_MS);
    expect(acted).toEqual([]);
    await world.clock.advance(499);
    expect(acted).toEqual([]);
    await world.clock.advance(2);
    expect(acted).toEqual(["10.0.0.5"]);
    expect(alone.cluster.explain().situation.code).toBe("DOWN");
    await world.united(systems, SETTLED_MS);
  });

  it("by default, a node shuts down three seconds after it was downed, and gives the reason", async () => {
    await using world = new Simulation({ configure: downing(keepMajority()) });
    const systems = await formInOrder(world, 3);
    const [alone, ...others] = systems as [ClusterSystem, ...ClusterSystem[]];
    world.network.partition(hostsOf([1]), hostsOf([2, 3]));
    await world.clock.until(() => statusOf(alone, alone) !== "up", SETTLED_MS);
    const from = world.clock.now();
    await expect(world.clock.settle(alone.terminated)).resolves.toEqual({ reason: "downed" });
    expect(Math.round(world.clock.now() - from)).toBeGreaterThanOrEqual(3_000);
    // Its last messages cannot be delivered, for which it waits a second.
    expect(world.clock.now() - from).toBeLessThan(6_000);
    await world.united(others, SETTLED_MS);
  });
});

describe("members that end", () => {
  const WAYS: Readonly<Record<string, [(gone: ClusterSystem, other: ClusterSystem) => void, "left" | "downed"]>> = {
    "by leaving": [(gone) => void gone.cluster.leave(), "left"],
    "by shutting down": [(gone) => void gone.shutdown(), "left"],
    "by downing itself": [(gone) => void gone.cluster.down(gone.cluster.self), "downed"],
    "because another member downs it": [(gone, other) => void other.cluster.down(gone.cluster.self), "downed"],
  };
  const cases = Object.entries(WAYS).flatMap(([way, [act, reason]]) => [
    { way, act, reason, role: "the leader", at: 0 },
    { way, act, reason, role: "a member that does not lead", at: 2 },
  ]);

  it.each(cases)("the termination of a node that ends $way is $reason: $role", async ({ act, reason, at }) => {
    await using world = new Simulation();
    const systems: readonly ClusterSystem[] = await world.form(3);
    const gone = systems[at] as ClusterSystem;
    const others = systems.filter((system) => system !== gone);
    act(gone, others[1] as ClusterSystem);
    await expect(world.clock.settle(gone.terminated)).resolves.toEqual({ reason });
    await world.united(others);
    await world.clock.advance(10_000);
    expect(areUnited(others)).toBe(true);
    expect(others.map(({ cluster }) => cluster.leader?.node.host)).toEqual(
      Array(2).fill(at === 0 ? "10.0.0.2" : "10.0.0.1"),
    );
  });
});
