import { it } from "vitest";
import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { mongodb } from "./programs.ts";
import { mongodbRegistry } from "./registry.ts";

if (mongodb) faultMatrix(mongodbRegistry(mongodb));
else it.skip("MongoDB, when something fails");
