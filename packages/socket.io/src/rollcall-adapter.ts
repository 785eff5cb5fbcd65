import { type ActorSystem, actorsOf } from "@rollcall/cluster/extension";
import { optionRule, readOptions } from "@rollcall/core";
import { requireSameVersion } from "@rollcall/core/internal";
import type { ServerOptions } from "socket.io";
import type { Adapter, Room } from "socket.io-adapter";
import { GatedAdapter } from "./gated-adapter.js";
import type { Namespace } from "./namespace-adapter.js";
import { serverBusOf } from "./server-bus.js";

/** The options of {@link rollcallAdapter}. */
export interface RollcallAdapterOptions {
  /** Separates groups of Socket.IO servers in one cluster. The same for all servers of a group. Default `""`. */
  name?: string;
  /**
   * How long `fetchSockets`, and `serverSideEmit` with an acknowledgement, wait for the other servers. A node that is
   * down is not waited for. Default 5,000.
   */
  timeoutMs?: number;
}

/** What `io.of(name).adapter` offers beyond the adapters of Socket.IO. */
export interface RollcallAdapter extends Adapter {
  /** The rooms of this namespace on all servers. @throws ActorError `TIMED_OUT` */
  allRooms(): Promise<Set<Room>>;
}

export const NAME_RULE = Object.freeze({ what: "a string", holds: (value: unknown) => typeof value === "string" });

const RULES = Object.freeze({
  name: NAME_RULE,
  timeoutMs: optionRule.atLeast(1, "a number of milliseconds"),
});

/**
 * Connects a Socket.IO server with those on the other nodes of a cluster: `io.adapter(rollcallAdapter(system))`. Call it
 * before clients connect.
 *
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function rollcallAdapter(system: ActorSystem, options: RollcallAdapterOptions = {}): typeof Adapter {
  requireSameVersion("@rollcall/socket.io", system);
  const { name, timeoutMs } = readOptions("rollcallAdapter", options, RULES, { name: "", timeoutMs: 5_000 });
  const services = actorsOf(system);
  const bus = serverBusOf(system);
  return class RollcallAdapter extends GatedAdapter {
    constructor(nsp: Namespace) {
      super(nsp, { bus, group: name, node: services.node, timeoutMs });
    }
  } satisfies ServerOptions["adapter"];
}
