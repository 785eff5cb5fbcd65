/**
 * The messages with which nodes decide who runs a shard. In both, `generation` is the highest generation (a counter of
 * the shard's owners and states) that the sender knows.
 */
export type OwnershipMessage = ClaimMessage | GrantMessage;

/**
 * A request for a shard: the sender wants to run it, and asks the receiver to confirm that it does not run the shard.
 */
export interface ClaimMessage {
  readonly kind: "claim";
  readonly claim: number;
  readonly generation: number;
  readonly active: boolean;
  /** Digest of the members that the sender knows. The receiver grants the claim only if it knows the same members. */
  readonly view: string;
  /** The numbers of all claimed shards, if one message claims several. */
  readonly shards?: readonly number[] | undefined;
}

/** The response to a claim: the sender confirms that it does not run the shard, so the claimant may. */
export interface GrantMessage {
  readonly kind: "grant";
  readonly claim: number;
  readonly generation: number;
  /**
   * Set if the sender holds a state that the shard's actors left for their next owner: the generation (version) of that
   * state. The claimant fetches the newest before it starts.
   */
  readonly holds: number | undefined;
  /**
   * How often the sender has passed a state of this shard to another node. From a change, the claimant can tell that a
   * state may have moved while it collected the grants. It then asks again, so as not to start without that state.
   */
  readonly moves: number;
  /** The number that the next owner's fence (fencing token) has to exceed, if the sender knows it. */
  readonly floor?: number | undefined;
  /** The numbers of all granted shards, if one message grants several. */
  readonly shards?: readonly number[] | undefined;
}

/** A node's request for a shard, and the grants so far. With a grant, a member confirms that it runs no instance. */
export interface Claim {
  readonly number: number;
  /** Members to which the claim was sent since the last retry, so that they do not get it again at every event. */
  readonly asked: Set<string>;
  /**
   * Members that have granted the claim, each with the generation (version) of the handed-over state that it holds, if
   * any. The claimant fetches the newest state.
   */
  readonly granted: Map<string, number | undefined>;
  /**
   * How often this node had handed a state of the shard to another node when the claim began. After a change, the claim
   * restarts, because the grants so far may not name the new holder of the state.
   */
  readonly ownMoves: number;
  /**
   * Whether this node knew the floor (the number that fencing tokens have to exceed) when the claim began. Only such a
   * claim can yield a fencing token: its messages tell the members a generation at or above the floor, so that a later
   * owner counts on from there.
   */
  readonly hasFloor: boolean;
  /**
   * Whether the shard's state may have moved between two members while they were asked, so that no grant names it. The
   * claim then restarts, because the shard would otherwise start without its state.
   */
  isUncertain: boolean;
  /** The node that the state of the last instance is being fetched from. */
  pullingFrom: string | undefined;
}

export function newClaim(number: number, ownMoves: number, hasFloor = false): Claim {
  return {
    number,
    asked: new Set(),
    granted: new Map(),
    ownMoves,
    hasFloor,
    isUncertain: false,
    pullingFrom: undefined,
  };
}

export function copyOfClaim(claim: Claim, number = claim.number): Claim {
  return { ...claim, number, asked: new Set(claim.asked), granted: new Map(claim.granted) };
}

export function keepOnly(known: Set<string> | Map<string, unknown> | undefined, nodes: ReadonlySet<string>): void {
  if (known === undefined || known.size === 0) return;
  for (const nodeId of known.keys()) if (!nodes.has(nodeId)) known.delete(nodeId);
}
