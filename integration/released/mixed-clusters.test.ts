import { LAST_RELEASE } from "./releases.ts";
import { mixedClusters } from "./suites/mixed-clusters.ts";

await mixedClusters(LAST_RELEASE);
