import type { NodePromise } from "./promise.js";

/**
 * A node's response to `enrol`: what its entry in the cluster record is to say. `places` is null if the sender does not
 * keep the record.
 */
export interface EntryMessage {
  readonly kind: "entry";
  readonly places: readonly string[] | null;
  readonly promise?: NodePromise | undefined;
}

/** What members send each other about the record. `downing-codec.ts` encodes it. */
export type RecordMessage =
  /** Asks the receiver for its `entry`, so that the sender can list the receiver in the record. */
  | { readonly kind: "enrol" }
  | EntryMessage
  /**
   * Passes on a revision of the record that the sender has written or read. The receiver may not reach the registry.
   */
  | { readonly kind: "record"; readonly text: string }
  /** The sender cannot reach the registry, and asks the receiver to write this revision for it. */
  | { readonly kind: "write"; readonly text: string }
  /** Asks the receiver to send its `record`, if that is later than this revision. */
  | { readonly kind: "behind"; readonly revision: number }
  /** Tells the receiver that the record accuses it, so that it reads the record and can object. */
  | { readonly kind: "accused" }
  /**
   * A suspended node asks whether the receiver still counts it as a member. `since` is when it asked, on its own clock.
   */
  | { readonly kind: "doubt"; readonly since: number }
  /** The response to a `doubt`: the node that has asked is not down. `since` is copied from the question. */
  | { readonly kind: "vouch"; readonly since: number };
