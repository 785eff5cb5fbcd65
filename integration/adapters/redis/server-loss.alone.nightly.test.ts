import { it } from "vitest";
import { serverLoss } from "../../harness/registries/server-loss.ts";
import { sentinelRow } from "./sentinel-row.ts";
import { redis } from "./versions.ts";

const { program } = redis;
if (program) {
  for (const library of ["ioredis", "node-redis"] as const) {
    serverLoss(sentinelRow(program, library), ["killed", "cut off", "no quorum"]);
  }
} else it.skip("Sentinel loses a server");
