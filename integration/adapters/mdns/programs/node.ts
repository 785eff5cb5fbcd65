/**
 * Browses and announces according to its first argument, {@link MdnsSetup} as JSON. It listens on
 * the announced port, and dials the discovered instances. With `isSilent` it does not browse. Prints a line of JSON
 * for each listing, connection, problem and state of the supervised subscription.
 */

import { once } from "node:events";
import { connect, createServer } from "node:net";
import { formatEndpoint, supervise } from "@rollcall/core";
import { mdnsDiscovery } from "@rollcall/mdns";
import { emit, readSetup } from "../../../harness/processes/parent.ts";
import type { MdnsEvent, MdnsSetup } from "../support/mdns-process.ts";

const say = emit<MdnsEvent>;
const { options, announce, isSilent } = readSetup<MdnsSetup>();
const discovery = mdnsDiscovery({ interfacePollMs: 100, ...options });
const report = ({ code, message }: Error & { code?: string }) => say({ kind: "problem", code, message });

if (announce !== undefined) {
  createServer((socket) => socket.end()).listen(announce.port, "::");
  process.on("SIGTERM", () => void discovery[Symbol.asyncDispose]().then(() => process.exit()));
  const announcement = await discovery.announce(announce, { report });
  say({ kind: "announced", instance: announcement.instance });
}

// The server of the announced port keeps the process running.
if (isSilent) await new Promise(() => {});

const dialled = new Set<string>();
const supervised = supervise(discovery, {
  onChange: ({ state, lastError }) => say({ kind: "state", state, error: lastError?.code }),
});
for await (const listing of supervised.subscribe({ report })) {
  say({ kind: "listing", listing });
  for (const { host, port } of listing) {
    const endpoint = formatEndpoint({ host, port });
    if (dialled.has(endpoint)) continue;
    dialled.add(endpoint);
    const socket = connect(port, host);
    const outcome = await once(socket, "connect").then(
      () => "connected",
      (error: Error) => error.message,
    );
    socket.destroy();
    say({ kind: "dialled", endpoint, outcome });
  }
}
