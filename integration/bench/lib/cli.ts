import { fileURLToPath } from "node:url";

/** The path of the built command `rollcall`. */
export const CLI = fileURLToPath(new URL("../../../packages/cli/dist/bin.js", import.meta.url));
