import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Cleanup, temporaryFolder } from "../cleanup.ts";
import { NodeProcess } from "../processes/node-process.ts";
import { forward } from "./forward.ts";
import type { Host } from "./namespaces.ts";

const PROGRAM = fileURLToPath(new URL("programs/relay.ts", import.meta.url));

/** Makes a server on this process's loopback appear on a machine, at the same port. */
export async function relay(machine: Host, port: number, onEnd: Cleanup): Promise<void> {
  const path = join(temporaryFolder("relay", onEnd), "socket");
  onEnd(await forward({ path }, { host: "127.0.0.1", port }));
  const setup = { path, port };
  await new NodeProcess<{ kind: "ready" }>(PROGRAM, { ...machine.processOptions, setup }).firstEvent("ready");
}
