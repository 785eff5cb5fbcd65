import { DiscoveryError } from "@rollcall/core";
import type { ConnectionShare } from "@rollcall/core/adapter";
import { describeAuth } from "../bus/auth.js";
import type { OpenBus } from "../bus/bus.js";
import { ClientBus } from "../bus/client-bus.js";
import type { CheckedOptions } from "./options.js";
import type { SharedClients } from "./shared-clients.js";

/**
 * Opens buses with the given options: on the connection in the option `client`, on one that discoveries share, or on a new one.
 *
 * @param all wildcard subject of the discovery
 */
export function busOpener(
  name: string,
  all: string,
  { auth, client: given }: CheckedOptions,
  share: ConnectionShare<SharedClients>,
): OpenBus {
  if (given) {
    return async (signal, events) => {
      signal.throwIfAborted();
      if (given.isClosed()) throw closed(name);
      const context = { name, server: given.getServer(), credentials: "the connection of the option client" };
      return new ClientBus({ client: given, own: false, context, all }, events);
    };
  }
  const credentials = describeAuth(auth);
  return async (signal, events, { failed = new Map(), mayShare, only } = {}) => {
    const clients = share.shared();
    const use = mayShare ? await share.lookUp(() => clients.use(name, signal, only)) : undefined;
    const { client, close, learn, server } =
      use ?? (await clients.dial({ name, clientName: `rollcall ${name}`, signal, only, failed }));
    const lost = (error: DiscoveryError) => {
      use?.retire();
      learn();
      events.lost(error);
    };
    const context = { name, server, credentials };
    return new ClientBus({ client, own: true, close, retire: use?.retire, context, all }, { ...events, lost });
  };
}

function closed(adapter: string): DiscoveryError {
  const message = `${adapter}: the connection in the option client is closed; create a discovery with an open one.`;
  return new DiscoveryError("UNAVAILABLE", message, { adapter, retryable: false });
}
