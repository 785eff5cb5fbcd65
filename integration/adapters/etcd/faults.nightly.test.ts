import { it } from "vitest";
import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { etcdRegistry } from "./registry.ts";
import { etcdNew } from "./versions.ts";

const { name, program } = await etcdNew();

if (program) faultMatrix(etcdRegistry(name, program));
else it.skip(`${name}, when something fails`);
