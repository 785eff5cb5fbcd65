import type { Connection, Listener, Transport } from "@rollcall/membership/internal";
import type { ClusterSettings } from "../settings.js";

type Accept = (connection: Connection) => void;

interface EarlyListener {
  readonly listener: Listener;
  /** Passes on the connections that have arrived so far, and all later ones. */
  readonly acceptWith: (accept: Accept) => void;
}

/** Listens before the node exists, because the port is a part of the node's identity. */
export async function listenEarly(
  transport: Transport,
  settings: ClusterSettings,
  mayChangePort: boolean,
): Promise<EarlyListener> {
  const early: Connection[] = [];
  let accept: Accept = (connection) => early.push(connection);
  const listen = () => {
    const { host, port, bindHost = host, bindPort = port } = settings.node;
    return transport.listen({ host: bindHost, port: bindPort }, (connection) => accept(connection));
  };
  const listener = await listen().catch((error: Error) => {
    if (!mayChangePort || Object(error.cause).code !== "EADDRINUSE") throw error;
    settings.node.port = 0;
    return listen();
  });
  const acceptWith = (next: Accept) => {
    accept = next;
    for (const connection of early) accept(connection);
  };
  return { listener, acceptWith };
}
