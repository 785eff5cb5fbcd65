import type { NodeReader } from "../gossip/gossip-codec.js";
import { readJson } from "../transport/frame-decoder.js";
import type { Downing } from "./downing-watch.js";

/** The first byte of a frame about downing. The rest is a {@link DowningMessage} as JSON. */
export const DOWNING_FRAME = 7;

/** The sender has heard nothing from a member for `forMs`, although that member is reachable. */
export interface LinkReport {
  readonly kind: "link";
  readonly peer: string;
  readonly forMs: number;
}

/** The leader asks the receiver to go down, because its link to `peer` is broken. */
export interface DownRequest {
  readonly kind: "down";
  readonly peer: string;
}

/** A message between two members, by their ids. Another member may pass it on. */
export type LinkMessage = (LinkReport | DownRequest) & { readonly from: string; readonly to: string };

export type DowningMessage = LinkMessage | { readonly kind: "downings"; readonly downings: readonly Downing[] };

export function encodeDowning(message: DowningMessage): Uint8Array {
  const toRow = ({ node, agoMs }: Downing) => [node.id, node.host, node.port, agoMs];
  const fields = message.kind === "downings" ? { ...message, downings: message.downings.map(toRow) } : message;
  return Buffer.concat([Uint8Array.of(DOWNING_FRAME), Buffer.from(JSON.stringify(fields))]);
}

/**
 * @returns undefined for a kind of a later version
 * @throws Error if the frame is invalid, or the error of `toNode`
 */
export function decodeDowning(frame: Uint8Array, toNode: NodeReader): DowningMessage | undefined {
  const { kind, from, to, peer, forMs, downings } = Object(readJson(frame.subarray(1))) as Record<string, unknown>;
  if (typeof kind !== "string") throw new Error("a message about downing needs a kind");
  if (kind === "downings") {
    if (!Array.isArray(downings) || !downings.every(Array.isArray)) throw new Error("downings must be arrays");
    const toDowning = ([id, host, port, agoMs]: unknown[]) => {
      return { node: toNode(id as string, host as string, port as number), agoMs: toDuration(agoMs) };
    };
    return { kind, downings: downings.map(toDowning) };
  }
  if (kind !== "link" && kind !== "down") return undefined;
  if (typeof from !== "string" || typeof to !== "string" || typeof peer !== "string") {
    throw new Error("node ids must be strings");
  }
  return kind === "link" ? { kind, from, to, peer, forMs: toDuration(forMs) } : { kind, from, to, peer };
}

function toDuration(value: unknown): number {
  if (typeof value !== "number" || !Number.isFinite(value) || value < 0)
    throw new Error("a duration must be 0 or more");
  return value;
}
