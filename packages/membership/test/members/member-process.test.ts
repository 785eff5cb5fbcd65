import { expect, it } from "vitest";
import { decodeGossip, encodeGossip } from "../../src/gossip/gossip-codec.js";
import { MembershipTable } from "../../src/members/membership-table.js";
import { UniqueNode } from "../../src/members/node.js";

const node = new UniqueNode("orders", "10.0.0.1", 7337, "0123456789abcdef");
const entry = { node, status: "up", upNumber: 1 } as const;

it("the process of a member stays when the member is down", () => {
  const table = new MembershipTable({ ttlMs: 1, capacity: 1 }, () => {});
  const process = { hostname: "web-1", pid: 7 };
  table.merge({ ...entry, process }, 0);
  table.move(node.id, "down", 0);
  expect(table.get(node.id)).toMatchObject({ status: "down", process });
});

it("gossip carries the process of a member without control characters", () => {
  const bytes = encodeGossip({
    kind: "delta",
    entries: [{ ...entry, process: { hostname: "web\n1", pid: 7 } }],
    wanted: [],
  });
  expect(decodeGossip(bytes, () => node)).toMatchObject({ entries: [{ process: { hostname: "web?1", pid: 7 } }] });
});
