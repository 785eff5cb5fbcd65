/**
 * A Socket.IO server on a node of a cluster: `server.ts [CONTACT…]`. Tells its parent its ports, and then runs the
 * functions that the parent sends, with `io`.
 */

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { ClusterSystem, noDowning, quietLogger } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { rollcallAdapter } from "@rollcall/socket.io";
import { Server } from "socket.io";
import { serve } from "../../../harness/processes/parent.ts";
import type { ServerContext, ServerHandlers } from "../support/server-process.ts";

const [recovery, downing, ...contacts] = process.argv.slice(2);

const system = await ClusterSystem.start("chat", (settings) => {
  settings.node.port = 0;
  settings.discovery = inMemoryDiscovery(contacts);
  settings.announce = false;
  // A server that a crowded machine starves for a few seconds would be downed, and its clients would get no events.
  if (downing !== "downing") settings.downing = noDowning();
  // Tests provoke warnings.
  settings.logger = quietLogger;
});
const http = createServer();
const io = new Server(http, recovery === "recovery" ? { connectionStateRecovery: {} } : {});
io.adapter(rollcallAdapter(system, { timeoutMs: 30_000 }));
io.of(/^\/dynamic-\d+$/);
await new Promise<void>((resolve) => {
  http.listen(0, "127.0.0.1", resolve);
});

serve({
  addresses: () => ({
    url: `http://127.0.0.1:${(http.address() as AddressInfo).port}`,
    address: system.cluster.self.address,
  }),
  run(code, argument) {
    const work = new Function(`return (${code})`)() as (context: ServerContext, argument: unknown) => unknown;
    return work({ io, system, rollcallAdapter, Server }, argument);
  },
} satisfies ServerHandlers);
