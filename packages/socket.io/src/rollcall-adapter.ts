import type { ActorSystem } from "@rollcall/cluster/extension";
import { actorsOf } from "@rollcall/cluster/internal";
import { optionRule, readOptions, requireSameVersion } from "@rollcall/core/internal";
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
   *
   * It also applies to `allRooms`. With a backend, or another downing strategy that keeps one side, downing can take
   * longer than this timeout. So shortly before the timeout, a request gives up the nodes that do not respond to the
   * failure detector, and logs a warning, at most once in 10 s for each node. If `fetchSockets` still waits for a node
   * at the timeout, it fails with `TIMED_OUT` and names that node.
   */
  timeoutMs?: number;
}

/**
 * What `io.of(name).adapter` offers beyond the adapters of Socket.IO.
 *
 * With connection state recovery, a client is not recovered (`socket.recovered` is false) in these cases:
 *
 * - Its earlier process has crashed, left the cluster or restarted.
 * - It was away for longer than `maxDisconnectionDuration`, or more than 100,000 events or 64 MiB were sent in its
 *   namespace meanwhile.
 * - It comes back to another process, and its missed events exceed `settings.actors.maxMessageBytes` together.
 * - It had not received any event before.
 * - `disconnectSockets` has selected it meanwhile, or `socketsLeave` would have taken it out of one of its rooms.
 * - An event for one of its rooms is later than its last event, and older than `maxDisconnectionDuration`.
 * - It was the last client of a namespace that `cleanupEmptyChildNamespaces` has removed.
 *
 * A client that comes back to another process can get an event twice, if that event reaches its new process late.
 */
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
 * The server works alone until the node has joined. Events that you emit after `cluster.joined()` and before
 * `system.shutdown()` reach the other servers, also after `io.close()`. So a `disconnect` listener can still report
 * that a user has left. Several servers in one process reach each other, too.
 *
 * - Broadcasts, `socketsJoin()`, `socketsLeave()` and `disconnectSockets()` take effect in their own process at once,
 *   and in the others in the same order. A broadcast reaches the clients that `socketsJoin()` has just added.
 * - `except()`, `volatile`, `local`, binary data and other parsers work. Use the same parser in all processes.
 * - `io.of(/pattern/).emit()` reaches only the child namespaces that exist in this process. Name each child, or let
 *   every server emit with `local` after a `serverSideEmit()`.
 * - With Socket.IO 4.5, write `rollcallAdapter(system) as never`, because its types are older. In that version,
 *   `io.close()` does not disconnect a server from the others.
 *
 * In an actor with storage, events, joins, leaves, disconnections and `fetchSockets()` wait for the commit, in order
 * with the actor's other outputs. They keep the values that they had at the call. If the commit fails, an
 * acknowledgement gets `NOT_CONFIRMED` from `serverSideEmit()`, and the timeout from `emit()`. That timeout includes
 * the commit.
 *
 * Between servers, values travel in `serverSideEmit()`, acknowledgements, `socket.data` and the handshake:
 *
 * - What actors can send arrives unchanged. Other values arrive as with `JSON.stringify` and `JSON.parse`.
 * - If a value contains itself, `serverSideEmit()` throws `NOT_SENDABLE`. A response omits the value, with a warning.
 * - A value with thousands of levels arrives without its deep part, with a warning.
 * - One client's value does not change what the servers learn about other clients.
 * - An object as the name of a room selects no client of this process. In other processes, its `toJSON()` is the name.
 *
 * `cluster.explain().actors.extensions["socket.io"]` lists the nodes that have servers. A missing node is no member, or
 * has not called `io.adapter()`. It also counts lost events: as `unconfirmed` if their receiver crashed or was cut off,
 * and otherwise as `unsent`. A node that leaves gracefully causes no report of lost events.
 *
 * The log gives one of these as the `reason` of a lost event:
 *
 * - `tooLarge`: the event exceeds `settings.actors.maxMessageBytes`, and reaches no client, even with one server.
 *   `emitWithAck()` times out. `serverSideEmitWithAck()` fails with `TOO_LARGE`, also for a response of that size.
 * - `congested`: the buffer for a node is full. The event reaches the clients of the other nodes.
 * - `uncommitted`: the event follows writes of an actor that are undone or not confirmed. It reaches no client.
 * - `unconfirmed`: a node has crashed or is cut off. The event may have reached its clients, and reaches all others.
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
