import { it } from "vitest";
import { wholeSystem } from "../../harness/registries/whole-system.ts";
import { redisRegistry } from "./registry.ts";
import { redis } from "./versions.ts";

const { name, program } = redis;

if (program) wholeSystem(redisRegistry(name, program));
else it.skip(`a cluster that knows only ${name}`);
