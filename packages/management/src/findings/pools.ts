import type { PoolExplanation } from "@rollcall/cluster/internal";
import type { ClusterReport } from "./cluster-report.js";
import { extensionsOf } from "./reported.js";

/** One pool, as all members that call it report it. */
export interface PoolSummary {
  readonly key: string;
  readonly actors: number;
  readonly callers: number;
  readonly callsInFlight: number;
  readonly waitingCalls: number;
  /** The actors that at least one caller leaves out. */
  readonly leftOut: PoolExplanation["leftOut"];
}

/** Pools with trouble come first. */
export function findPools({ reports }: ClusterReport): PoolSummary[] {
  const all = reports.flatMap(({ explanation }) => {
    const { pools } = extensionsOf(explanation);
    // An extension of the program can have this name.
    return Array.isArray(pools) ? (pools as PoolExplanation[]).filter((pool) => Array.isArray(pool?.leftOut)) : [];
  });
  const pools = Array.from(
    Map.groupBy(all, ({ key }) => key),
    ([key, same]) => {
      const sum = (field: "callsInFlight" | "waitingCalls") => same.reduce((total, each) => total + each[field], 0);
      const byActor = new Map(same.flatMap(({ leftOut }) => leftOut).map((each) => [each.actor, each]));
      return {
        key,
        actors: Math.max(...same.map(({ actors }) => actors)),
        callers: same.length,
        callsInFlight: sum("callsInFlight"),
        waitingCalls: sum("waitingCalls"),
        leftOut: [...byActor.values()],
      };
    },
  );
  return pools.sort((one, other) => other.waitingCalls - one.waitingCalls || other.leftOut.length - one.leftOut.length);
}
