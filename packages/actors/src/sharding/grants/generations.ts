import type { FenceFloor } from "../../kernel/index.js";

/**
 * How far a member can have raised a shard's generation (the counter behind its fencing tokens) without telling the
 * others. The next owner skips this many for each member that has gone, so that its token is still higher.
 */
const UNREPORTED_PER_MEMBER = 8;

export interface GenerationsContext {
  readonly floor?: (() => FenceFloor) | undefined;
  readonly downs?: (() => number) | undefined;
}

/**
 * Produces the fences (fencing tokens) of one shard. The *generation* is a counter that grows with each new owner and
 * each handed-over state. The generation of an owner is its fence if it exceeds a *floor*: a number that covers the
 * fences of earlier owners, which this node may never have heard of.
 *
 * A node derives its floor from a lease token of the registry (`Fences` in the cluster package). A floor stays valid
 * until a member goes down without leaving, because the hosts tell each other all later generations. So a new node can
 * take the floor from another host while the registry is unavailable.
 */
export class Generations {
  /** The highest generation of the shard that this node has seen. The next fencing token is counted on from it. */
  highest = 0;
  readonly #context: GenerationsContext;
  /**
   * How much the generation may have grown unnoticed, on members that are gone. The next owner skips this many, so that
   * its fencing token exceeds theirs.
   */
  #unreported = 0;
  /**
   * The highest floor (the number that new fencing tokens have to exceed) that this node has had, kept for times when
   * the registry is unavailable. It is valid only until another member goes down without leaving, so `#lastFloorAt` is
   * the number of such members at that time.
   */
  #lastFloor = 0;
  #lastFloorAt: number | undefined;

  constructor(context: GenerationsContext) {
    this.#context = context;
  }

  floor(): FenceFloor {
    const own = this.#context.floor?.();
    if (typeof own === "number") this.inherit(own);
    return own ?? this.#validFloor();
  }

  /**
   * The number that the fencing token of the shard's next owner has to exceed. This node sends it with its grant, so
   * that the next owner gets a token even while the registry is unavailable. Undefined if this node does not know it.
   */
  floorForOthers(): number | undefined {
    this.floor();
    const floor = this.#validFloor();
    return floor === undefined ? undefined : Math.max(floor, this.highest) + this.#unreported;
  }

  continueFrom(generation: number): void {
    this.highest = generation;
  }

  get hasValidFloor(): boolean {
    return this.#validFloor() !== undefined;
  }

  /**
   * Takes over the counters of `other`, when unused shards are merged into one object or split off one. It
   * keeps the higher numbers, which is safe because fencing tokens only have to grow. In a merge, both objects must
   * agree on {@link hasValidFloor}.
   */
  absorb(other: Generations): void {
    this.highest = Math.max(this.highest, other.highest);
    this.#unreported = Math.max(this.#unreported, other.#unreported);
    this.#lastFloor = Math.max(this.#lastFloor, other.#lastFloor);
    this.#lastFloorAt = other.#lastFloorAt;
  }

  inherit(floor: number): void {
    this.#lastFloor = Math.max(this.#lastFloor, floor);
    this.#lastFloorAt = this.#context.downs?.();
  }

  /**
   * Raises the generation to the floor, so that the next fencing token exceeds those of all earlier owners.
   *
   * @returns whether a floor is known
   */
  raiseToFloor(): boolean {
    const floor = this.floor();
    if (typeof floor === "number") this.highest = Math.max(this.highest, floor);
    return typeof floor === "number";
  }

  /** Returns the generation for a new owner's fencing token, above all that departed members may have used. */
  forOwner(): number {
    this.highest += this.#unreported + 1;
    this.#unreported = 0;
    return this.highest;
  }

  membersChanged(before: ReadonlySet<string>, after: ReadonlySet<string>): void {
    if (this.#context.floor === undefined) return;
    for (const nodeId of before) if (!after.has(nodeId)) this.#unreported += UNREPORTED_PER_MEMBER;
  }

  #validFloor(): number | undefined {
    return this.#lastFloorAt !== undefined && this.#lastFloorAt === this.#context.downs?.()
      ? this.#lastFloor
      : undefined;
  }
}
