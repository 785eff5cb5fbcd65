import { ActorError, type ActorServices, HAS_ROOM } from "../../kernel/index.js";

/** Size of the messages for one member above which senders wait, and above which they are refused. In bytes. */
const ROOM_BYTES = 2 * 1024 * 1024;
const MAX_BYTES = 128 * 1024 * 1024;

/** Copies a message, because its sender may change it. @throws ActorError `NOT_SENDABLE` or `TOO_LARGE` */
export function packed(services: ActorServices, message: unknown): Uint8Array {
  const bytes = services.codec.packMessage(message);
  const { maxMessageBytes } = services.node.settings;
  if (bytes.length <= maxMessageBytes) return bytes;
  throw new ActorError("TOO_LARGE", `The message has ${bytes.length} bytes, and ${maxMessageBytes} are allowed.`);
}

/** The messages for a member that has not said yet whether it runs the extension. */
export class HeldMessages {
  readonly messages: Uint8Array[] = [];
  #bytes = 0;
  #room: Promise<boolean> | undefined;
  #tellRoom: ((hasRoom: boolean | Promise<boolean>) => void) | undefined;

  /** @throws ActorError `CONGESTED` */
  requireSpace(member: unknown): void {
    if (this.#bytes < MAX_BYTES) return;
    const advice = "Await send or broadcast, so that this node goes no faster than its peer";
    const state = `${this.#bytes} bytes wait for ${member}, which has not responded yet`;
    throw new ActorError("CONGESTED", `${state}, so the message was not sent. ${advice}.`);
  }

  /** @returns resolves when there is room for more */
  add(message: Uint8Array): Promise<boolean> {
    this.messages.push(message);
    this.#bytes += message.length;
    if (this.#bytes <= ROOM_BYTES) return HAS_ROOM;
    this.#room ??= new Promise((resolve) => {
      this.#tellRoom = resolve;
    });
    return this.#room;
  }

  /** The messages were sent or dropped. @param hasRoom what the senders that wait get */
  end(hasRoom: boolean | Promise<boolean>): void {
    this.#tellRoom?.(hasRoom);
  }
}
