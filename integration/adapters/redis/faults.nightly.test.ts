import { it } from "vitest";
import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { redisRegistry } from "./registry.ts";
import { redis } from "./versions.ts";

const { name, program } = redis;

if (program) faultMatrix(redisRegistry(name, program));
else it.skip(`${name}, when something fails`);
