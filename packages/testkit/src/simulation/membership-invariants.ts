import { type ClusterSystem, Membership } from "@rollcall/cluster";
import { MEMBER_STATUSES } from "@rollcall/cluster/internal";
import type { Invariant, Scene } from "./invariant.js";

/** What nodes may see of each other. */
export function membershipInvariants(isFirstStart: boolean): Invariant[] {
  const always = [forwardOnly(), neverReturns(), eventsAddUp(), oneLeader(), systemsApart(), noFalseDown()];
  return isFirstStart ? [...always, oneFormation()] : always;
}

/** Tracks the latest status of each incarnation for each observer. */
function forwardOnly(): Invariant {
  const seen = new Map<string, Map<string, number>>();
  return {
    name: "statuses only move forward, and to removed only from down",
    onEvent(event, by) {
      const ranks = seen.getOrInsertComputed(by.cluster.self.id, () => new Map<string, number>());
      if (event.kind === "snapshot") {
        for (const { node, status } of event.membership) ranks.set(node.id, MEMBER_STATUSES.indexOf(status));
      }
      if (event.kind !== "membership") return undefined;
      const { node } = event.member;
      const before = ranks.get(node.id) ?? -1;
      const now = MEMBER_STATUSES.indexOf(event.to);
      // Whether it returns later is checked by another invariant.
      if (event.to === "removed") ranks.delete(node.id);
      else ranks.set(node.id, now);
      if (now < before) return `${by.cluster.self} saw ${node} go from ${MEMBER_STATUSES[before]} to ${event.to}`;
      if (event.to === "removed" && MEMBER_STATUSES[before] !== "down") {
        return `${by.cluster.self} saw ${node} removed from status ${MEMBER_STATUSES[before] ?? "unknown"}`;
      }
      return undefined;
    },
  };
}

/** A removed incarnation is not a member and does not become one again. */
function neverReturns(): Invariant {
  const removed = new Map<string, Set<string>>();
  return {
    name: "a removed incarnation never returns",
    onEvent(event, by) {
      const gone = removed.getOrInsertComputed(by.cluster.self.id, () => new Set<string>());
      if (event.kind !== "membership") return undefined;
      const { node } = event.member;
      if (gone.has(node.id)) return `${by.cluster.self} saw ${node} become ${event.to} after it was removed`;
      if (event.to === "removed") gone.add(node.id);
      return undefined;
    },
    check({ running }) {
      for (const { cluster } of running) {
        const gone = removed.get(cluster.self.id);
        for (const { node } of cluster.membership) {
          if (gone?.has(node.id)) return `${cluster.self} has removed ${node}, but still has it as a member`;
        }
      }
      return undefined;
    },
  };
}

/** A subscriber that applies all events has the same membership as the node. */
function eventsAddUp(): Invariant {
  const followed = new Map<string, Membership>();
  return {
    name: "the events add up to the membership",
    onEvent(event, { cluster }) {
      const before = followed.get(cluster.self.id) ?? Membership.empty;
      if (event.kind === "lagged") return undefined;
      followed.set(cluster.self.id, event.kind === "snapshot" ? event.membership : before.apply(event));
      return undefined;
    },
    check({ running }) {
      for (const { cluster } of running) {
        const applied = String(followed.get(cluster.self.id) ?? Membership.empty);
        const actual = String(cluster.membership);
        if (applied !== actual)
          return `the events of ${cluster.self} give\n${applied}\nbut its membership is\n${actual}`;
      }
      return undefined;
    },
  };
}

/** Nodes with the same membership have the same leader, which is a reachable member. */
function oneLeader(): Invariant {
  return {
    name: "there is one leader in one view",
    check({ running }) {
      const leaders = new Map<string, ClusterSystem>();
      for (const system of running) {
        const { cluster } = system;
        const { leader, membership } = cluster;
        const view = String(membership);
        const other = leaders.get(view);
        leaders.set(view, system);
        if (other !== undefined && other.cluster.leader?.node.id !== leader?.node.id) {
          const [one, two] = [other.cluster.leader, leader].map((member) => member?.node ?? "no leader");
          return `${other.cluster.self} has ${one} as the leader, ${cluster.self} has ${two}, but both see\n${view}`;
        }
        if (leader === undefined) continue;
        const member = membership.get(leader.node.id);
        if (member === undefined || member.status === "down" || member.reachability === "unreachable") {
          return `${cluster.self} has ${leader.node} as the leader, but sees\n${view}`;
        }
      }
      return undefined;
    },
  };
}

/** Only one cluster forms if the formation guard requires more than half of all nodes. */
function oneFormation(): Invariant {
  let first: string | undefined;
  return {
    name: "only one cluster forms",
    onEvent(event, by) {
      if (event.kind !== "membership" || event.member.upNumber !== 1) return undefined;
      const node = event.member.node.toString();
      first ??= node;
      if (first === node) return undefined;
      return `${by.cluster.self} has ${node} as the first member of its cluster, but others have ${first}`;
    },
  };
}

/**
 * A node that was reachable all the time is not downed. Strategies that down a whole side of a partition may do so, but
 * only after a fault that could look like a partition.
 */
function noFalseDown(): Invariant {
  return {
    name: "no reachable node is downed",
    onEvent(event, by, { faults, sparesTheReachable }: Scene) {
      if (event.kind !== "membership" || (event.to !== "down" && event.to !== "removed")) return undefined;
      const { node } = event.member;
      if (faults.of(node.id) !== undefined || (faults.any && !sparesTheReachable)) return undefined;
      return `${by.cluster.self} saw ${node} become ${event.to}, although it was reachable all the time`;
    },
  };
}

/** Nodes of one system never accept those of another as members, whatever the registry lists. */
function systemsApart(): Invariant {
  return {
    name: "systems do not mix",
    check({ cluster: { systems } }) {
      const systemOf = new Map(systems.map(({ cluster: { self } }) => [self.id, self.system]));
      for (const { cluster } of systems) {
        for (const { node } of cluster.membership) {
          const system = systemOf.get(node.id);
          if (system !== cluster.self.system) return `${cluster.self} has ${node} of system ${system} as a member`;
        }
      }
      return undefined;
    },
  };
}
