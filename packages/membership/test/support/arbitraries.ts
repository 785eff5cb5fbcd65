import * as fc from "fast-check";
import { MEMBER_STATUSES, type Member } from "../../src/members/member.js";
import type { MembershipEntry } from "../../src/members/membership-entry.js";
import { UniqueNode } from "../../src/members/node.js";
import { node } from "./nodes.js";

/** The parameters of all property tests, with a fixed seed. A failure prints the counterexample and the seed. */
export const RUNS = Object.freeze({ seed: 20_240_601, numRuns: 300 });

/** One of a few nodes, so that entries often describe the same one. */
const anyNode = fc.integer({ min: 1, max: 5 }).map((number) => node(number));
const anyStatus = fc.constantFrom(...MEMBER_STATUSES);

/** Sometimes another process with the same node id. */
const anyNodeOrItsDouble = fc.oneof(
  { weight: 9, arbitrary: anyNode },
  { weight: 1, arbitrary: anyNode.map(({ id }) => new UniqueNode("test", "10.0.0.99", 7337, id)) },
);

const ATTRIBUTES = { roles: ["worker"], zone: "eu-1" };

/** A node has the same attributes in all its entries that have any. */
export const anyEntry: fc.Arbitrary<MembershipEntry> = fc.record(
  {
    node: anyNodeOrItsDouble,
    status: anyStatus,
    upNumber: fc.integer({ min: 0, max: 4 }),
    attributes: fc.constant(ATTRIBUTES),
  },
  { requiredKeys: ["node", "status", "upNumber"] },
);

/** A possible membership of one node: each node once, without removed ones. */
export const anyMembers: fc.Arbitrary<Member[]> = fc.uniqueArray(
  fc.record({
    node: anyNode,
    status: fc.constantFrom("joining", "up", "leaving", "down"),
    reachability: fc.constantFrom("reachable", "unreachable"),
    upNumber: fc.integer({ min: 0, max: 4 }),
  }),
  { selector: (member) => member.node.id },
);
