import { fileURLToPath } from "node:url";
import { run } from "../harness/servers/run.ts";

const CLI = fileURLToPath(new URL("../../packages/cli/dist/bin.js", import.meta.url));

/** The output of `rollcall store export` for the system `shop`. */
export const exportOf = (url: string) => run([process.execPath, CLI, "store", "export", url, "--system", "shop"]);
