import { fileURLToPath } from "node:url";
import type { Program } from "../find-program.ts";
import { builtModule } from "./go-tools.ts";

const SOURCES = fileURLToPath(new URL("../../../system/linearizability/checker", import.meta.url));

/** The program that checks histories for linearizability. @throws Error if it is not available, with the reason */
export async function findPorcupine(): Promise<Program> {
  const path = await builtModule("porcupine", SOURCES);
  return { path, description: path };
}
