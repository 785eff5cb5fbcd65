import { describe, expect, it } from "vitest";
import { formatVersion, PROTOCOL_VERSION } from "../../../membership/src/connections/handshake/protocol-version.js";
import { forEachSeed } from "../../../membership/test/support/seeds.js";
import { Simulation, seen, statusOf } from "../../../testkit/test/support/simulation.js";
import { failureOf } from "../support/failed-join.js";
import { tapped } from "../support/wire.js";

describe("handshakes that are refused", () => {
  it("a node with another major version is refused with INCOMPATIBLE_PROTOCOL", async () => {
    await using world = new Simulation();
    const [a] = await world.startMany(1);
    const future = await world.start({ configure: tapped(world, { send: speaking("2.0.0") }) });
    const { code, lastCode } = await failureOf(world, future.cluster.join(a.cluster.self, { maxAttempts: 1 }));
    expect([code, lastCode]).toEqual(["GAVE_UP", "INCOMPATIBLE_PROTOCOL"]);
    expect(a.cluster.explain().rejections).toEqual({ INCOMPATIBLE_PROTOCOL: 1 });
    expect([seen(a), seen(future)]).toEqual(["1 joining", "2 joining"]);
  });

  it("nodes that a cluster refuses for their protocol form no second cluster, until that cluster has left", async () => {
    await using world = new Simulation({ discovery: true });
    const first = await world.form(2);
    const tooOld = speaking("1.12.0");
    // The two later nodes understand each other.
    const send = (frame: Uint8Array, to: string) => (/^10\.0\.0\.[12]$/.test(to) ? tooOld(frame) : frame);
    const later = [
      await world.start({ configure: tapped(world, { send }) }),
      await world.start({ configure: tapped(world, { send }) }),
    ];
    await world.clock.advance(65_000);
    expect(later.map(seen)).toEqual(["3 joining, 4 joining", "3 joining, 4 joining"]);
    expect(later[0]?.cluster.situation.message).toMatch(/10\.0\.0\.[12]:7337 speaks a protocol/);
    for (const system of first) await world.clock.settle(system.shutdown());
    await world.united(later);
  });

  it.each(["1.14.99", "1.99.0"])("a node with a newer minor version is not refused: %s", async (version) => {
    await using world = new Simulation();
    const [a] = await world.startMany(1);
    const newer = await world.start({ configure: tapped(world, { send: speaking(version) }) });
    await world.join([newer], a);
    await world.united([a, newer]);
  });

  it("a node of another system is refused with WRONG_SYSTEM", async () => {
    await using world = new Simulation();
    const [a] = await world.startMany(1);
    const outsider = await world.start({ system: "another" });
    const { lastCode, message } = await failureOf(world, outsider.cluster.join("10.0.0.1:7337", { maxAttempts: 1 }));
    expect(lastCode).toBe("WRONG_SYSTEM");
    expect(message).toMatch(/simulated.*another/);
    expect(a.cluster.explain().rejections).toEqual({ WRONG_SYSTEM: 1 });
    expect([seen(a), seen(outsider)]).toEqual(["1 joining", "2 joining"]);
  });

  it("a node that took a member's address is refused with WRONG_TARGET", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    world.crash(b);
    // Another node of the same system has the address now, and does not join by itself.
    const other = await world.start({ host: b.cluster.self.host });
    await world.clock.advance(5_000);
    expect(a.cluster.explain().rejections.WRONG_TARGET).toBeGreaterThan(0);
    expect(other.cluster.explain().rejections.WRONG_TARGET).toBeGreaterThan(0);
    expect([seen(other), statusOf(other, a)]).toEqual(["2 joining", "unknown"]);
  });

  it("a leaving node refuses others with NODE_LEAVING", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    const [c] = await world.startMany(1);
    // The other nodes do not receive b's messages, so b waits while it leaves.
    world.network.cut([a.cluster.self.host], [b.cluster.self.host]);
    const leaving = b.shutdown();
    await world.clock.advance(100);
    const { lastCode } = await failureOf(world, c.cluster.join(b.cluster.self, { maxAttempts: 1 }));
    expect(lastCode).toBe("NODE_LEAVING");
    await world.clock.settle(leaving);
  });

  it("a downed node refuses others with NODE_DOWN", async () => {
    await using world = new Simulation({
      configure: ({ onDown }) => {
        onDown.action = "none";
      },
    });
    const [a, b] = await world.form(2);
    await world.remove(b, a, [a]);
    await world.clock.advance(100);
    const [c] = await world.startMany(1);
    const { lastCode } = await failureOf(world, c.cluster.join(b.cluster.self, { maxAttempts: 1 }));
    expect(lastCode).toBe("NODE_DOWN");
  });
});

describe("a node that was removed while it was cut off", () => {
  /** Three nodes. The third one was cut off and removed by the others, and cannot know that. */
  async function removed(world: Simulation) {
    const [a, b, c] = await world.form(3);
    const others = [a.cluster.self.host, b.cluster.self.host];
    world.network.cut(others, [c.cluster.self.host]);
    for (const host of others) world.network.breakConnections(host, c.cluster.self.host);
    await world.remove(c, a, [a, b]);
    // The messages to it have expired.
    await world.clock.advance(5_000);
    expect(statusOf(c, c)).toBe("up");
    return [a, b, c] as const;
  }

  it("it is refused with TOMBSTONED when it dials, and ends", async () => {
    await using world = new Simulation();
    const [a, b, c] = await removed(world);
    world.network.heal();
    const { reason } = await world.clock.settle(c.terminated);
    expect(reason).toBe("downed");
    expect(c.cluster.explain().rejections.TOMBSTONED).toBeGreaterThan(0);
    expect([seen(a), seen(b)]).toEqual(["1 up, 2 up", "1 up, 2 up"]);
  });

  it("it is refused with TOMBSTONED when it is dialled, and ends", async () => {
    await using world = new Simulation();
    const [a, , c] = await removed(world);
    world.network.heal();
    const { lastCode } = await failureOf(world, a.cluster.join(c.cluster.self, { maxAttempts: 1 }));
    expect(lastCode).toBe("TOMBSTONED");
    expect(a.cluster.explain().rejections.TOMBSTONED).toBeGreaterThan(0);
    const { reason } = await world.clock.settle(c.terminated);
    expect(reason).toBe("downed");
  });
});

describe("a node with the id of another", () => {
  const nodeId = "00000000000000aa";

  it("every member refuses it with DUPLICATE_NODE_ID, and the clusters do not merge", async () => {
    await using world = new Simulation();
    const [a, b] = await world.startMany(2);
    const original = await world.start({ nodeId });
    await world.join([b, original], a);
    await world.united([a, b, original]);
    const copy = await world.start({ nodeId });
    for (const member of [a, b, original]) {
      const { lastCode } = await failureOf(world, copy.cluster.join(member.cluster.self, { maxAttempts: 1 }));
      expect(lastCode).toBe("DUPLICATE_NODE_ID");
    }
    await world.clock.advance(5_000);
    expect([seen(a), seen(b), seen(original), seen(copy)]).toEqual([...Array(3).fill("1 up, 2 up, 3 up"), "4 joining"]);
  });
});

describe("two nodes that advertise the same address, like containers with 127.0.0.1", () => {
  it("they refuse each other with SAME_ADDRESS, name the setting, and continue", async () => {
    await using world = new Simulation({
      configure: ({ node }) => {
        node.bindHost = node.host;
        node.host = "127.0.0.1";
      },
    });
    const [a, b] = await world.startMany(2);
    const { lastCode, message } = await failureOf(world, a.cluster.join("10.0.0.2:7337", { maxAttempts: 1 }));
    expect(lastCode).toBe("SAME_ADDRESS");
    expect(message).toContain("settings.node.host");
    await world.clock.advance(10_000);
    expect([seen(a), seen(b)]).toEqual(["1 joining", "1 joining"]);
    for (const { cluster } of [a, b]) expect(cluster.explain().rejections).toEqual({ SAME_ADDRESS: 1 });
  });
});

describe("two nodes with one id that join through different members at once", () => {
  it("both are removed, and the cluster continues, for up to 20 seeds", async () => {
    await forEachSeed(20, async (seed) => {
      await using world = new Simulation({ seed, latencyMs: [1, 5] });
      const [a, b, c] = await world.form(3);
      const nodeId = "00000000000000aa";
      const twins = [await world.start({ nodeId }), await world.start({ nodeId })] as const;
      const joins = twins.map(({ cluster }, at) => cluster.join([a, b][at]?.cluster.self ?? "").catch(() => {}));
      await world.clock.settle(Promise.all(joins));
      const endings = await world.clock.settle(Promise.all(twins.map(({ terminated }) => terminated)));
      expect(endings).toEqual([{ reason: "downed" }, { reason: "downed" }]);
      const [d] = await world.startMany(1);
      await world.join([d], a);
      await world.united([a, b, c, d]);
    });
  });
});

/** Changes the version that a node sends in its handshake. */
function speaking(version: string): (frame: Uint8Array) => Uint8Array {
  return (frame) => {
    const text = Buffer.from(frame).toString();
    return /^\{"rollcall":"(offer|accept)"/.test(text)
      ? Buffer.from(text.replace(`"${formatVersion(PROTOCOL_VERSION)}"`, `"${version}"`))
      : frame;
  };
}
