import type { ClusterSystem } from "@rollcall/cluster";

/** How many pairs of these nodes have a connection. */
export const pairs = (systems: readonly ClusterSystem[]) =>
  systems.reduce((ends, { cluster }) => ends + cluster.explain().associations.open, 0) / 2;
