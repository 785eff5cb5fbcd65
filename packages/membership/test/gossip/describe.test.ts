import { expect, it } from "vitest";
import { defaultSettings } from "../../../cluster/src/setting-rules.js";
import { seededRandom } from "../../../testkit/src/seeded-random.js";
import { Gossip } from "../../src/gossip/gossip.js";
import type { GossipMessage } from "../../src/gossip/gossip-codec.js";
import { Convergence } from "../../src/members/convergence.js";
import { MembershipTable } from "../../src/members/membership-table.js";
import { UniqueNode } from "../../src/members/node.js";

it("a node tells its attributes to a peer that knew it first, through a node that does not pass them on", () => {
  const self = new UniqueNode("shop", "10.0.0.1", 7337, "0123456789abcdef");
  const peer = new UniqueNode("shop", "10.0.0.2", 7337, "fedcba9876543210");
  const table = new MembershipTable({ ttlMs: 1_000, capacity: 10 }, () => {});
  table.merge({ node: self, status: "up", upNumber: 1, attributes: { roles: [], zone: "eu" } }, 0);
  const sent: GossipMessage[] = [];
  const gossip = new Gossip(
    {
      ...{ self, table, convergence: new Convergence(self.id, table), random: seededRandom(1) },
      options: defaultSettings().gossip,
      send: (_, message) => sent.push(message),
      isConnected: () => true,
      leader: () => undefined,
    },
    0,
  );
  // The peer has dialled. It considers this node a member, so it greets with its digest alone.
  gossip.describe(peer);
  table.merge({ node: peer, status: "up", upNumber: 2 }, 0);
  gossip.receive(peer, { kind: "digest", digest: table.digest, answer: "different" }, 0);
  expect(sent).toMatchObject([{ kind: "push", entries: [{ node: self, attributes: { zone: "eu" } }] }]);
});
