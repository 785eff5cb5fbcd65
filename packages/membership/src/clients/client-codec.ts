import { decodeGossip, encodeGossip, type NodeReader } from "../gossip/gossip-codec.js";
import type { MembershipEntry } from "../members/membership-entry.js";

/** The first byte of the frames between a client and a server. The second byte is one of {@link KIND}. */
export const CLIENT_FRAME = 16;
/** `hello` begins a session, and `welcome` is its first view. The server repeats each `heartbeat` of the client. */
export const KIND = Object.freeze({ hello: 0, heartbeat: 1, welcome: 2, view: 3 });

export const HELLO = Uint8Array.of(CLIENT_FRAME, KIND.hello);
export const HEARTBEAT = Uint8Array.of(CLIENT_FRAME, KIND.heartbeat);

/** The cluster as one server sees it. */
export interface ServerView {
  /** The members that are not down. */
  readonly entries: readonly MembershipEntry[];
  /** Whether the server may be cut off from its cluster. */
  readonly isSuspended: boolean;
}

export function encodeView(kind: "welcome" | "view", { entries, isSuspended }: ServerView): Uint8Array {
  const head = Uint8Array.of(CLIENT_FRAME, KIND[kind], Number(isSuspended));
  return Buffer.concat([head, encodeGossip({ kind: "delta", entries, wanted: [] })]);
}

/** @throws Error if the frame is not a valid view */
export function decodeView(frame: Uint8Array, toNode: NodeReader): ServerView {
  const message = decodeGossip(frame.subarray(3), toNode);
  if (message.kind !== "delta") throw new Error("a view must contain members");
  return { entries: message.entries, isSuspended: frame[2] === 1 };
}
