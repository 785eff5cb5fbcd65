import type { ClusterSystem, DowningStrategy } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { SimulatedCluster } from "@rollcall/testkit";

/** How long a run watches the cluster after the fault, at most, in virtual milliseconds. */
const WATCH_MS = 180_000;
const LOOK_EVERY_MS = 10;
/** The nodes that host the singleton. All others have to grant its start, too. */
const HOSTS = 5;

export type Fault = "cut off" | "killed";

/** In virtual milliseconds after the fault. Infinite if it did not happen within three minutes. */
export interface Takeover {
  /** When the instance stopped on its node. */
  readonly stoppedMs: number;
  /** When the first of the other nodes had that node down. */
  readonly downMs: number;
  /** When the next instance started. */
  readonly startedMs: number;
}

/** Forms a cluster, and strikes the node of its singleton, which leads. It still reaches the registry. */
export async function takeOver(size: number, downing: DowningStrategy, fault: Fault, seed: number): Promise<Takeover> {
  const cluster = new SimulatedCluster({
    seed,
    discovery: true,
    leases: downing.lease !== undefined,
    retransmits: true,
    configure: (settings) => {
      settings.downing = downing;
    },
  });
  const { clock, network } = cluster;
  const times = { stoppedMs: Infinity, downMs: Infinity, startedMs: Infinity };
  let owner: ClusterSystem | undefined;
  let faultAt = Infinity;
  const note = (what: keyof Takeover) => {
    if (clock.now() >= faultAt) times[what] = Math.min(times[what], clock.now() - faultAt);
  };
  for (let started = 0; started < size; started++) {
    const system = await cluster.start();
    if (started >= HOSTS) continue;
    class Owned extends DistributedActor.with("work") {
      work() {}
      onActivate() {
        if (clock.now() < faultAt) owner = system;
        else if (system !== owner) note("startedMs");
      }
      override onStop() {
        if (system === owner) note("stoppedMs");
      }
    }
    system.singleton.host("owned", Owned);
  }
  await clock.settle(Promise.all(cluster.running.map((system) => system.cluster.waitFor([system.cluster.self], "up"))));
  await clock.advance(10_000 * (1 + cluster.random()));

  const victim = owner as ClusterSystem;
  const others = cluster.running.filter((system) => system !== victim);
  const { host, id } = victim.cluster.self;
  faultAt = clock.now();
  if (fault === "killed") {
    cluster.kill(victim);
    note("stoppedMs");
  } else
    network.partition(
      [host],
      others.map((system) => system.cluster.self.host),
    );
  while (Math.max(...Object.values(times)) === Infinity && clock.now() < faultAt + WATCH_MS) {
    await clock.advance(LOOK_EVERY_MS);
    if (others.some((system) => system.cluster.membership.get(id)?.status !== "up")) note("downMs");
  }
  for (const system of cluster.running) cluster.kill(system);
  return times;
}
