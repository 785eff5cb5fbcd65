import { it } from "vitest";
import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { listRegistries, nginx } from "./registry.ts";

if (nginx) for (const registry of listRegistries(nginx)) faultMatrix(registry);
else it.skip("a list on nginx, when something fails");
