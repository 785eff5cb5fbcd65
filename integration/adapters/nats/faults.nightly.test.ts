import { it } from "vitest";
import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { natsRegistry } from "./registry.ts";
import { newNats } from "./versions.ts";

const { name, program } = newNats;

if (program) faultMatrix(natsRegistry(name, program));
else it.skip(`${name}, when something fails`);
