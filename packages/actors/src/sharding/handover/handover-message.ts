import { integer, list, text } from "../../kernel/index.js";

/**
 * Messages that move the state of a passivated instance from one node to another. `offer`: a leaving node asks the
 * receiver to fetch the state. `take`: the sender has all parts, and asks the holder to give the state up. `missing`:
 * the sender does not hold the state.
 */
export type HandoverMessage = { readonly name: string; readonly generation: number } & (
  | { readonly kind: "offer" | "decline" | "take" | "taken" | "missing" }
  | { readonly kind: "fetch"; readonly offset: number }
  | { readonly kind: "part"; readonly offset: number; readonly size: number; readonly bytes: Uint8Array }
);

const KINDS = Object.freeze(["offer", "decline", "fetch", "part", "take", "taken", "missing"] as const);

export function toWire(message: HandoverMessage): unknown[] {
  const { generation, kind, name } = message;
  const head = [KINDS.indexOf(kind), name, generation];
  if (kind === "fetch") return [...head, message.offset];
  return kind === "part" ? [...head, message.offset, message.size, message.bytes] : head;
}

/** Decodes a handover message from another node. @throws Error if the value is not a valid message */
export function fromWire(wire: unknown): HandoverMessage {
  const [index, name, generation, offset, size, bytes] = list(wire);
  const kind = KINDS[index as number];
  if (kind === undefined) throw new Error(`the handover message is of the unknown kind ${String(index)}`);
  const head = { name: text(name), generation: integer(generation) };
  if (kind === "fetch") return { kind, ...head, offset: integer(offset) };
  if (kind !== "part") return { kind, ...head };
  if (!(bytes instanceof Uint8Array)) throw new Error("the handover message contains no bytes");
  return { kind, ...head, offset: integer(offset), size: integer(size), bytes };
}
