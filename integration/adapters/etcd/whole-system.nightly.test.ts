import { it } from "vitest";
import { wholeSystem } from "../../harness/registries/whole-system.ts";
import { etcdRegistry } from "./registry.ts";
import { etcdNew } from "./versions.ts";

const { name, program } = await etcdNew();

if (program) wholeSystem(etcdRegistry(name, program));
else it.skip(`a cluster that knows only ${name}`);
