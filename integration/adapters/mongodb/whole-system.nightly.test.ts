import { it } from "vitest";
import { wholeSystem } from "../../harness/registries/whole-system.ts";
import { mongodb } from "./programs.ts";
import { mongodbRegistry } from "./registry.ts";

if (mongodb) wholeSystem(mongodbRegistry(mongodb));
else it.skip("a cluster that knows only MongoDB");
