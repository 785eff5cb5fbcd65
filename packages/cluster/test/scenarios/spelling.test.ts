import { describe, expect, it } from "vitest";
import { MembershipTable } from "../../../membership/src/members/membership-table.js";
import { UniqueNode } from "../../../membership/src/members/node.js";
import { Simulation } from "../../../testkit/test/support/simulation.js";

const addresses = (of: Iterable<{ readonly node: UniqueNode }>) => [...of].map(({ node }) => node.address);

describe("a host name with several spellings", () => {
  it.each([
    ["node-a.example", "Node-A.Example", "node-a.example."],
    ["fd00::1", "FD00:0:0:0:0:0:0:1", "fd00::0:1"],
  ])("a host has one member in all spellings: %s", async (host, ...others) => {
    await using world = new Simulation();
    const [other, again] = others as [string, string];
    const write = (name: string) => (name.includes(":") ? `[${name}]:7337` : `${name}:7337`);
    const [a] = await world.startMany(1);
    const b = await world.start({ host: other });
    expect(b.cluster.self.host).toBe(host);
    await world.clock.settle(a.cluster.join(write(again)));
    const up = a.cluster.joined(write(other), { timeoutMs: 5_000 });
    expect((await world.clock.settle(up)).node.id).toBe(b.cluster.self.id);
    expect(a.cluster.membership.at({ host: again, port: 7337 })?.node.id).toBe(b.cluster.self.id);

    // The next incarnation replaces the previous one at once, without the failure detector.
    world.kill(b);
    const next = await world.start({ host: again });
    await world.join([next], a);
    await world.united([a, next], 3_000);
    expect(a.cluster.down(write(other))).toBe(true);
  });

  it("a node keeps the spelling of its settings, and other nodes still recognise it", () => {
    const table = new MembershipTable({ ttlMs: 1, capacity: 1 }, () => {});
    const node = new UniqueNode("test", "LocalHost", 7337, "00000000000000ab");
    table.merge({ node, status: "up", upNumber: 1 }, 0);
    expect(table.livingAt({ host: "localhost", port: 7337 })?.node).toBe(node);
    // The address stays as it was sent, because digests depend on it.
    expect(addresses(table.members())).toEqual(["LocalHost:7337"]);
  });
});
