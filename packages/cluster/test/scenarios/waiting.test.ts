import { describe, expect, it } from "vitest";
import { errorOf } from "../../../membership/test/support/error-of.js";
import { Simulation, seen } from "../../../testkit/test/support/simulation.js";

/** The methods as JavaScript calls them, without types. */
interface Untyped {
  readonly self: unknown;
  readonly waitFor: (...args: unknown[]) => Promise<unknown>;
  readonly joined: (...args: unknown[]) => Promise<unknown>;
}

describe("waiting for a cluster", () => {
  it("joined() resolves at the moment when this node is up", async () => {
    await using world = new Simulation();
    const [a, b] = await world.startMany(2);
    const joined = a.cluster.joined({ timeoutMs: 10_000 });
    let upAt = 0;
    const member = joined.then((up) => {
      upAt = world.clock.now();
      return up;
    });
    await world.join([b], a);
    expect(await world.clock.settle(member)).toMatchObject({ status: "up", node: { host: "10.0.0.1" } });
    expect(a.cluster.membership.get(a.cluster.self.id)?.status).toBe("up");
    expect(world.clock.now()).toBe(upAt);
    await expect(a.cluster.joined()).resolves.toMatchObject({ status: "up" });
  });

  it("joined() accepts an incarnation, an address or an endpoint of another node", async () => {
    await using world = new Simulation();
    const [a, b] = await world.startMany(2);
    const { self } = b.cluster;
    const waits = [
      a.cluster.joined(self, { timeoutMs: 5_000 }),
      a.cluster.joined({ host: self.host, port: self.port }, { timeoutMs: 5_000 }),
      a.cluster.waitFor([a.cluster.self, self], "up").then((members) => members[1]),
    ];
    await world.join([b], a);
    for (const member of await world.clock.settle(Promise.all(waits))) {
      expect(member).toMatchObject({ status: "up", node: { id: self.id } });
    }
  });

  it("joined(address) resolves with the next incarnation after a member there was downed", async () => {
    await using world = new Simulation();
    const [a, b, c] = await world.form(3);
    const { host, port } = c.cluster.self;
    a.cluster.down(c.cluster.self);
    const next = a.cluster.joined({ host, port }, { timeoutMs: 10_000 });
    const again = await world.restart(c);
    await world.join([again], b);
    expect((await world.clock.settle(next)).node.id).toBe(again.cluster.self.id);
    await world.united([a, b, again]);
  });

  it("waitFor() resolves when enough members are up", async () => {
    await using world = new Simulation();
    const [a, ...others] = await world.startMany(4);
    const three = a.cluster.waitFor({ atLeast: 3 });
    await world.join(others.slice(0, 1), a);
    await world.clock.advance(1_000);
    await world.join(others.slice(1), a);
    const members = await world.clock.settle(three);
    expect(members.length).toBeGreaterThanOrEqual(3);
    await expect(a.cluster.waitFor({ atLeast: 0, status: "leaving" })).resolves.toEqual([]);
  });

  it.each(["leaving", "down", "removed"] as const)(
    "a wait for %s resolves even if the member has that status only for a moment",
    async (status) => {
      await using world = new Simulation();
      const [a, b, c] = await world.form(3);
      const { self } = c.cluster;
      const byIncarnation = a.cluster.waitFor([self], status, { timeoutMs: 5_000 });
      const byAddress = b.cluster.waitFor([{ host: self.host, port: self.port }], status, { timeoutMs: 5_000 });
      await world.clock.settle(c.shutdown());
      for (const [member] of await world.clock.settle(Promise.all([byIncarnation, byAddress]))) {
        expect(member?.node.id).toBe(self.id);
      }
    },
  );

  it("a wait that times out names the members that were seen, and why there are no more", async () => {
    await using world = new Simulation();
    const [a] = await world.startMany(1);
    const alone = errorOf(a.cluster.joined({ timeoutMs: 700 }));
    expect(await world.clock.settle(alone)).toMatchObject({ code: "WAIT_TIMED_OUT" });
    expect(String(await alone)).toMatch(
      /700 ms.*10\.0\.0\.1:7337 up.*Seen: 10\.0\.0\.1:7337 joining\. No other member/,
    );
    expect(world.clock.now()).toBe(700);

    const [b] = await world.startMany(1);
    await world.join([b], a);
    await world.united([a, b]);
    const three = errorOf(a.cluster.waitFor({ atLeast: 3, timeoutMs: 100 }));
    await world.clock.settle(three);
    expect(String(await three)).toMatch(/2 of 3 members are up.*10\.0\.0\.1:7337 up, 10\.0\.0\.2:7337 up/);
    const absent = errorOf(a.cluster.waitFor([{ host: "10.0.0.9", port: 7337 }], "up", { timeoutMs: 100 }));
    await world.clock.settle(absent);
    expect(String(await absent)).toMatch(/10\.0\.0\.9:7337 up\. Seen: [^S]*up\.$/);
  });

  it("a wait that times out says why other nodes refused this one", async () => {
    await using world = new Simulation();
    const [a] = await world.startMany(1);
    const outsider = await world.start({ system: "another" });
    outsider.cluster.join(a.cluster.self.address).catch(() => {});
    const late = errorOf(outsider.cluster.joined({ timeoutMs: 1_000 }));
    await world.clock.settle(late);
    expect(String(await late)).toMatch(
      /No other member is known yet\. 1 of 1 endpoint failed; one rejected this node: .*WRONG_SYSTEM/,
    );
  });

  it("a string as address", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    expect(await a.cluster.joined(b.cluster.self.address)).toMatchObject({ node: b.cluster.self });
    expect(await a.cluster.waitFor([b.cluster.self.address], "up")).toHaveLength(1);
    expect(a.cluster.down("10.0.0.9:7337")).toBe(false);
    expect(a.cluster.down(b.cluster.self.address)).toBe(true);
    await world.united([a]);
  });

  it.each<[string, (cluster: Untyped) => unknown, RegExp]>([
    ["an unknown status", ({ waitFor, self }) => waitFor([self], "upp"), /status is "upp".*joining, up/],
    ["an unknown status, for several nodes", ({ waitFor }) => waitFor({ atLeast: 1, status: "Up" }), /status is "Up"/],
    ["a misspelt option", ({ waitFor }) => waitFor({ atleast: 2 }), /has no option atleast.*Did you mean atLeast/],
    ["an unknown time limit", ({ joined }) => joined({ withinMs: 100 }), /has no option withinMs; it has timeoutMs/],
    ["an invalid number", ({ waitFor }) => waitFor({ atLeast: "2" }), /waitFor: atLeast is "2"/],
    [
      "an invalid time",
      ({ joined }) => joined({ timeoutMs: "1s" }),
      /timeoutMs is "1s"; it has to be a number of milliseconds/,
    ],
    ["not a number", ({ joined }) => joined({ timeoutMs: Number.NaN }), /timeoutMs is NaN/],
    ["an invalid address", ({ joined }) => joined("10.0.0.9"), /10\.0\.0\.9/],
    [
      "no node",
      ({ waitFor }) => waitFor([undefined], "up"),
      /node is undefined; it has to be a node, \{ host, port \}/,
    ],
  ])("a wait with %s is refused at once", async (_, wait, said) => {
    await using world = new Simulation();
    const [a] = await world.startMany(1);
    const { cluster } = a;
    const untyped = {
      waitFor: cluster.waitFor.bind(cluster),
      joined: cluster.joined.bind(cluster),
      self: cluster.self,
    };
    const error = await errorOf(Promise.resolve(wait(untyped as unknown as Untyped)));
    expect(error).toMatchObject({ message: expect.stringMatching(said) });
    expect(world.clock.now()).toBe(0);
  });

  it("a wait fails with NODE_GONE when it can no longer resolve, and when its signal aborts", async () => {
    await using world = new Simulation();
    const [a, b, c] = await world.form(3);
    const gone = errorOf(a.cluster.waitFor([c.cluster.self], "joining"));
    expect(await gone).toMatchObject({ code: "NODE_GONE" });
    await world.remove(c, b, [a, b]);
    const removed = await errorOf(a.cluster.waitFor([c.cluster.self], "up"));
    expect(removed).toMatchObject({ code: "NODE_GONE", message: expect.stringContaining(c.cluster.self.id) });
    const controller = new AbortController();
    const aborted = errorOf(a.cluster.waitFor({ atLeast: 9, signal: controller.signal }));
    controller.abort(new Error("enough"));
    expect(String(await aborted)).toBe("Error: enough");
  });

  it("a wait fails with SHUT_DOWN when the system ends", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    const waits = [a.cluster.waitFor({ atLeast: 3 }), a.cluster.joined({ host: "10.0.0.9", port: 1 })].map(errorOf);
    await world.clock.settle(a.shutdown());
    expect(await Promise.all(waits)).toMatchObject([{ code: "SHUT_DOWN" }, { code: "SHUT_DOWN" }]);
    await world.clock.advance(1_000);
    expect(seen(b)).toBe("2 up");
  });
});
