import type { Adapter } from "socket.io-adapter";
import { type ClientSocket, type WriteOptions, writeEvent } from "./client-writer.js";
import type { EventPacket } from "./event-packet.js";
import type { Selection } from "./message.js";

/** Writes an event to the clients of this server that are selected. @param onError a listener has failed */
export function fanOut(
  { rooms, sids }: Pick<Adapter, "rooms" | "sids">,
  sockets: ReadonlyMap<string, ClientSocket>,
  packet: EventPacket,
  selection: Selection,
  onError: (error: unknown) => void,
): void {
  const { compress, volatile } = selection.flags;
  const options: WriteOptions = { preEncoded: true, volatile, compress, wsPreEncodedFrame: packet.frame };
  const excepted = new Set(selection.except.flatMap((room) => [...(rooms.get(room) ?? [])]));
  const write = (id: string) => {
    const socket = excepted.has(id) ? undefined : sockets.get(id);
    if (socket === undefined) return;
    try {
      socket.notifyOutgoingListeners?.(packet);
    } catch (error) {
      onError(error);
    }
    writeEvent(socket, packet, options);
  };
  // Only their number says whether rooms were named: a program can name the room `undefined`.
  const named = selection.rooms.length;
  if (named === 0) for (const id of sids.keys()) write(id);
  else if (named === 1) for (const id of rooms.get(selection.rooms[0] as string) ?? []) write(id);
  else for (const id of new Set(selection.rooms.flatMap((room) => [...(rooms.get(room) ?? [])]))) write(id);
}
