import type { ClusterSystem } from "@rollcall/cluster";
import type { Invariant, Scene } from "./invariant.js";

/**
 * How long a side may go on after another one has downed it, in milliseconds: until it notices that members are missing,
 * and then without the lease for as long as it may belong to a crashed node.
 */
const GOES_ON_MS = 60_000;

/** A node that founds a cluster this soon after it began to lead got the lease with its first request. Milliseconds. */
const FIRST_REQUEST_MS = 1_500;

/**
 * With a lease for the formation, a node founds a cluster only while no other one exists. The documented exception: that
 * cluster has lost the lease, and the first request of the node comes before it can get it back.
 */
export function oneClusterAtATime(): Invariant {
  const leadsSince = new Map<ClusterSystem, number>();
  const isFirstRequest = (founder: ClusterSystem, { clock, leases }: Scene["cluster"]) => {
    const { self } = founder.cluster;
    const ledMs = clock.now() - (leadsSince.get(founder) ?? 0);
    return ledMs < FIRST_REQUEST_MS && leases.store.ownerOf(`${self.system}/$first`) === String(self);
  };
  return {
    name: "no cluster forms beside another",
    onEvent(event, by, { cluster, running }) {
      if (event.kind === "leadership" && event.to?.node.id === by.cluster.self.id)
        leadsSince.set(by, cluster.clock.now());
      if (event.kind !== "membership" || event.to !== "up" || event.member.upNumber !== 1) return undefined;
      // The other members learn later that they are up.
      if (event.member.node.id !== by.cluster.self.id || isFirstRequest(by, cluster)) return undefined;
      const other = running.find((system) => system !== by && isUp(system));
      return other && `${by.cluster.self} has formed a cluster, although ${other.cluster.self} is up in another one`;
    },
  };
}

/** With `leaseMajority`, a node does not stay up beside a cluster that has downed it. */
export function oneSideActs(): Invariant {
  /** The members that were up in the view of a node, by its id. */
  const known = new Map<string, Set<string>>();
  /** Since when both nodes of a pair have been up, although one has downed the other. */
  const since = new Map<string, number>();
  const hasDowned = ({ cluster: { membership, self } }: ClusterSystem, id: string) => {
    const status = membership.get(id)?.status;
    return known.get(self.id)?.has(id) === true && (status === undefined || status === "down");
  };
  return {
    name: "with a lease, only one side of a partition goes on",
    onEvent(event, { cluster }) {
      if (event.kind !== "membership" || event.to !== "up") return undefined;
      const { id } = cluster.self;
      const ids = known.getOrInsertComputed(id, () => new Set<string>());
      ids.add(event.member.node.id);
      return undefined;
    },
    check({ cluster, decidesByLease, running }: Scene) {
      if (!decidesByLease) return undefined;
      const now = cluster.clock.now();
      // A paused process does nothing, and needs time to notice what has happened.
      const acting = running.filter((system) => isUp(system) && cluster.clockOf(system).state === "running");
      const pairs = new Set<string>();
      for (const winner of acting) {
        for (const loser of acting) {
          if (winner === loser || !hasDowned(winner, loser.cluster.self.id)) continue;
          const pair = `${winner.cluster.self} has downed ${loser.cluster.self}`;
          pairs.add(pair);
          const from = since.get(pair) ?? now;
          since.set(pair, from);
          if (now - from > GOES_ON_MS) return `${pair}, but both are still up after ${Math.round(now - from)} ms`;
        }
      }
      for (const pair of since.keys()) if (!pairs.has(pair)) since.delete(pair);
      return undefined;
    },
  };
}

function isUp({ cluster: { membership, self } }: ClusterSystem): boolean {
  return membership.get(self.id)?.status === "up";
}
