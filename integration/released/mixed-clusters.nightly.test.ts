import { RELEASES } from "./releases.ts";
import { mixedClusters } from "./suites/mixed-clusters.ts";

for (const commit of RELEASES.slice(0, -1)) await mixedClusters(commit);
