import { it } from "vitest";
import { wholeSystem } from "../../harness/registries/whole-system.ts";
import { consul } from "./program.ts";
import { consulRegistry } from "./registry.ts";

for (const register of ["agent", "catalog"] as const) {
  if (consul) wholeSystem(consulRegistry(consul, register));
  else it.skip(`consul, a cluster that knows only it, by its ${register}`);
}
