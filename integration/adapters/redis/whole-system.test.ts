import { it } from "vitest";
import { wholeSystem } from "../../harness/registries/whole-system.ts";
import { redisRegistry } from "./registry.ts";
import { redis, valkey } from "./versions.ts";

for (const { name, program } of [redis, valkey]) {
  if (program) wholeSystem(redisRegistry(name, program));
  else it.skip(`a cluster that knows only ${name}`);
}
