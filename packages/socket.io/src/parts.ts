import { ActorError, type ActorServices } from "@rollcall/cluster/extension";
import { describeThrown } from "@rollcall/core";
import { escaped, isPlain, isSpecialKey, readable } from "./escape.js";
import type { Message } from "./message.js";

/** Maximum size of a message in parts, in bytes. */
const MAX_BYTES = 256 * 1024 * 1024;

type Part = Extract<Message, { kind: "part" }>;

/**
 * The approximate size of a value, in bytes. Stops to count above `limit`. Infinite unless the value is so simple that
 * every node can read it.
 */
export function sizeUpTo(limit: number, value: unknown, levels: number): number {
  if (typeof value === "string") return 3 * value.length + 5;
  if (typeof value === "number" || typeof value === "boolean" || value === undefined || value === null) return 9;
  if (value instanceof Uint8Array) return value.byteLength + 5;
  if (typeof value !== "object" || levels === 0) return Number.POSITIVE_INFINITY;
  let size = 5;
  if (Array.isArray(value)) {
    for (const element of value) {
      size += sizeUpTo(limit - size, element, levels - 1);
      if (size > limit) break;
    }
    return size;
  }
  if (!isPlain(value)) return Number.POSITIVE_INFINITY;
  for (const key in value) {
    if (isSpecialKey(key)) return Number.POSITIVE_INFINITY;
    size += 3 * key.length + 5 + sizeUpTo(limit - size, (value as Record<string, unknown>)[key], levels - 1);
    if (size > limit) break;
  }
  return size;
}

/**
 * Packs a message so that every node can read it. Omits what JSON cannot hold either, with a warning.
 *
 * @throws ActorError `NOT_SENDABLE` if the program sends a cycle. Never for a response, or for what a client can send
 */
export function packMessage(services: ActorServices, message: Message): Uint8Array {
  const packed = readable(services, message)?.packed;
  if (packed !== undefined) return packed;
  const { logger, settings } = services.node;
  let err: unknown;
  const copy = escaped(message, services, settings.maxDepth, (cause) => {
    err = cause;
    if (message.kind === "answer" || cause instanceof RangeError) return;
    const text = `Socket.IO servers of other nodes cannot get this: ${describeThrown(cause)}.`;
    throw new ActorError("NOT_SENDABLE", text, { cause });
  });
  if (err !== undefined) logger.warn({ err }, "omitted a value that Socket.IO servers of other nodes cannot get");
  return services.pack({ ...copy, isEscaped: true });
}

/** Divides a packed message into parts that can be sent. */
export function partsOf(packed: Uint8Array, partBytes: number): readonly Part[] {
  const count = Math.ceil(packed.length / partBytes);
  return Array.from({ length: count }, (_, index) => {
    return { kind: "part", index, count, bytes: packed.subarray(index * partBytes, (index + 1) * partBytes) };
  });
}

/** Puts the parts of one node together. Its messages arrive in order, or are lost with the connection. */
export class Assembly {
  readonly #parts: Uint8Array[] = [];
  #bytes = 0;

  /** @returns the packed message with its last part */
  add({ bytes, count, index }: Part): Uint8Array | undefined {
    if (index === 0) this.clear();
    if (index !== this.#parts.length) return undefined;
    this.#bytes += bytes.length;
    if (this.#bytes > MAX_BYTES) throw new Error(`a message has more than ${MAX_BYTES} bytes`);
    this.#parts.push(bytes);
    if (this.#parts.length < count) return undefined;
    const packed = Buffer.concat(this.#parts);
    this.clear();
    return packed;
  }

  clear(): void {
    this.#parts.length = 0;
    this.#bytes = 0;
  }
}
