import type { NodePromise } from "./promise.js";

/** What the cluster record is to say of the sender. `places` is null if the sender does not keep the record. */
export interface EntryMessage {
  readonly kind: "entry";
  readonly places: readonly string[] | null;
  readonly promise?: NodePromise | undefined;
}

/** What members send each other about the record. `downing-codec.ts` encodes it. */
export type RecordMessage =
  /** Asks for an `entry`. */
  | { readonly kind: "enrol" }
  | EntryMessage
  /** The sender has written or read this record. */
  | { readonly kind: "record"; readonly text: string }
  /** The sender cannot reach the registry, and asks the receiver to write this revision for it. */
  | { readonly kind: "write"; readonly text: string }
  /** Asks for a `record` with a later revision. */
  | { readonly kind: "behind"; readonly revision: number }
  /** The record accuses the receiver. */
  | { readonly kind: "accused" }
  /** Asks whether the sender is still a member, and says so. `since` is a time on the clock of the node that asks. */
  | { readonly kind: "doubt"; readonly since: number }
  | { readonly kind: "vouch"; readonly since: number };
