import { it } from "vitest";
import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { redisRegistry } from "./registry.ts";
import { redis, valkey } from "./versions.ts";

for (const { name, program } of [redis, valkey]) {
  if (program) faultMatrix(redisRegistry(name, program));
  else it.skip(`${name}, when something fails`);
}
