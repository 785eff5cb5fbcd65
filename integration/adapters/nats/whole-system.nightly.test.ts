import { it } from "vitest";
import { wholeSystem } from "../../harness/registries/whole-system.ts";
import { natsRegistry } from "./registry.ts";
import { newNats } from "./versions.ts";

const { name, program } = newNats;

if (program) wholeSystem(natsRegistry(name, program));
else it.skip(`a cluster that knows only ${name}`);
