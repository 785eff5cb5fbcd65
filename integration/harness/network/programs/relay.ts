/** Passes connections to a port on to a Unix socket, which no network namespace confines: `relay.ts SETUP`. */
import { emit, readSetup } from "../../processes/parent.ts";
import { forward } from "../forward.ts";

const { path, port } = readSetup<{ path: string; port: number }>();
await forward({ port }, { path });
emit({ kind: "ready" });
