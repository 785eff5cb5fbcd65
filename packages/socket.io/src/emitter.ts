import { type ActorSystem, outputScope } from "@rollcall/cluster/extension";
import { readOptions } from "@rollcall/core/internal";
import { type BroadcastFlags, type ClusterMessage, MessageType, type Room } from "socket.io-adapter";
import { afterCommit } from "./after-commit.js";
import { EVENT } from "./event-packet.js";
import { selectionOf } from "./immediate-adapter.js";
import { eventIn } from "./losses.js";
import { NAME_RULE } from "./rollcall-adapter.js";
import { serverBusOf } from "./server-bus.js";

/** The options of {@link rollcallEmitter}. */
export interface RollcallEmitterOptions {
  /** The group of Socket.IO servers: the `name` of their adapters. Default `""`. */
  name?: string;
}

/** The listeners of clients by event, as in the types of Socket.IO. */
export type EmitterEvents<Events> = { [Name in keyof Events]: (...args: never[]) => unknown };

/** Sends to the clients and servers of a cluster. Methods that select clients return a new emitter. */
export interface RollcallEmitter<Events extends EmitterEvents<Events> = Record<string, (...args: unknown[]) => void>> {
  /** Selects all clients of a namespace. */
  of(namespace: string): RollcallEmitter<Events>;
  to(rooms: Room | readonly Room[]): RollcallEmitter<Events>;
  /** The same as {@link to}. */
  in(rooms: Room | readonly Room[]): RollcallEmitter<Events>;
  except(rooms: Room | readonly Room[]): RollcallEmitter<Events>;
  compress(compress: boolean): RollcallEmitter<Events>;
  /** Skips the clients that are not ready to receive. */
  readonly volatile: RollcallEmitter<Events>;
  /** @throws TypeError for a reserved event or an acknowledgement. ActorError `NOT_SENDABLE` for a cycle */
  emit<Name extends keyof Events & string>(event: Name, ...args: Parameters<Events[Name]>): true;
  socketsJoin(rooms: Room | readonly Room[]): void;
  socketsLeave(rooms: Room | readonly Room[]): void;
  /** @param close whether to close the connections, too. Default `false` */
  disconnectSockets(close?: boolean): void;
  /** Emits an event on all servers of the namespace. @throws as {@link emit} */
  serverSideEmit(event: string, ...args: unknown[]): void;
}

interface Target {
  readonly nsp: string;
  readonly rooms: Set<Room>;
  readonly except: Set<Room>;
  readonly flags: BroadcastFlags;
}

/** Clients close their connection when they receive one of these. */
const RESERVED_EVENTS = ["connect", "connect_error", "disconnect", "disconnecting", "newListener", "removeListener"];

/**
 * Sends events from a node without a Socket.IO server, like `@socket.io/redis-emitter`. What it sends after
 * `cluster.joined()` and before `system.shutdown()` reaches the servers of all members. What an actor with a storage
 * sends waits for its commit.
 *
 * An emitter gets no responses. For acknowledgements and `fetchSockets()`, use `rollcallAdapter` with a server that has
 * no port: `new Server()`.
 *
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function rollcallEmitter<Events extends EmitterEvents<Events> = Record<string, (...args: unknown[]) => void>>(
  system: ActorSystem,
  options: RollcallEmitterOptions = {},
): RollcallEmitter<Events> {
  const { name } = readOptions("rollcallEmitter", options, { name: NAME_RULE }, { name: "" });
  const bus = serverBusOf(system);

  const emitterFor = (target: Target): RollcallEmitter<Events> => {
    const { except, flags, nsp, rooms } = target;
    const send = (type: MessageType, data: object) => {
      // Offsets have to grow in the order in which events leave.
      if (type === MessageType.BROADCAST) (data as { offset?: string }).offset = bus.nextOffset();
      const message = { type, data } as ClusterMessage;
      bus.publish(undefined, { kind: "do", nsp: name + nsp, message }, eventIn(message));
    };
    const publish = (type: MessageType, data: object) => {
      const scope = outputScope();
      if (scope === undefined) return send(type, data);
      afterCommit(scope, {
        value: data,
        copy: (value) => bus.copy(value),
        send: (value) => send(type, value),
        fail: (error) => bus.dropped(error, name + nsp, eventIn({ type, data } as ClusterMessage)),
      });
    };
    const to = (more: Room | readonly Room[]) => emitterFor({ ...target, rooms: new Set([...rooms, ...listOf(more)]) });
    return {
      of: (namespace) => emitterFor(allOf(namespace.startsWith("/") ? namespace : `/${namespace}`)),
      to,
      in: to,
      except: (more) => emitterFor({ ...target, except: new Set([...except, ...listOf(more)]) }),
      compress: (compress) => emitterFor({ ...target, flags: { ...flags, compress } }),
      get volatile() {
        return emitterFor({ ...target, flags: { ...flags, volatile: true } });
      },
      emit(event, ...args) {
        // Each server encodes the event with its own parser.
        const packet = { type: EVENT, data: eventOf(event, args) };
        publish(MessageType.BROADCAST, { opts: selectionOf(target), packet, offset: "" });
        return true;
      },
      socketsJoin: (more) => publish(MessageType.SOCKETS_JOIN, { opts: selectionOf(target), rooms: listOf(more) }),
      socketsLeave: (more) => publish(MessageType.SOCKETS_LEAVE, { opts: selectionOf(target), rooms: listOf(more) }),
      disconnectSockets: (close = false) =>
        publish(MessageType.DISCONNECT_SOCKETS, { opts: selectionOf(target), close }),
      serverSideEmit: (event, ...args) => publish(MessageType.SERVER_SIDE_EMIT, { packet: eventOf(event, args) }),
    };
  };
  return emitterFor(allOf("/"));
}

function allOf(nsp: string): Target {
  return { nsp, rooms: new Set(), except: new Set(), flags: {} };
}

function listOf(rooms: Room | readonly Room[]): readonly Room[] {
  return Array.isArray(rooms) ? rooms : [rooms as Room];
}

function eventOf(event: string, args: readonly unknown[]): unknown[] {
  if (RESERVED_EVENTS.includes(event)) throw new TypeError(`"${event}" is a reserved event name.`);
  if (typeof args.at(-1) === "function")
    throw new TypeError("An emitter gets no acknowledgements. Use a Socket.IO server with rollcallAdapter().");
  return [event, ...args];
}
