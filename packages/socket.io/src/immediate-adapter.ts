import {
  Adapter,
  type BroadcastFlags,
  type BroadcastOptions,
  ClusterAdapter,
  MessageType,
  type Room,
} from "socket.io-adapter";

/** Already resolved. */
export const DONE = Promise.resolve();

/** What the in-memory adapter does for the clients of this server. */
export const local = Adapter.prototype;

/**
 * Lets joins, leaves and disconnections take effect on this server at once, as with the in-memory adapter. The base class
 * first waits for the message to the others, so that a broadcast in the next line would still see the old rooms.
 */
export abstract class ImmediateAdapter extends ClusterAdapter {
  override addSockets(opts: BroadcastOptions, rooms: Room[]): Promise<void> {
    if (!opts.flags?.local) this.publish({ type: MessageType.SOCKETS_JOIN, data: { opts: selectionOf(opts), rooms } });
    local.addSockets.call(this, opts, rooms);
    return DONE;
  }

  override delSockets(opts: BroadcastOptions, rooms: Room[]): Promise<void> {
    if (!opts.flags?.local) this.publish({ type: MessageType.SOCKETS_LEAVE, data: { opts: selectionOf(opts), rooms } });
    local.delSockets.call(this, opts, rooms);
    return DONE;
  }

  override disconnectSockets(opts: BroadcastOptions, close: boolean): Promise<void> {
    if (!opts.flags?.local)
      this.publish({ type: MessageType.DISCONNECT_SOCKETS, data: { opts: selectionOf(opts), close } });
    local.disconnectSockets.call(this, opts, close);
    return DONE;
  }
}

/** The options of a broadcast in the form that crosses nodes. */
export function selectionOf({ except, flags, rooms }: BroadcastOptions): {
  rooms: string[];
  except: string[];
  flags: BroadcastFlags;
} {
  return { rooms: [...rooms], except: [...(except ?? [])], flags: flags ?? {} };
}
