import type { FenceFloor } from "../../kernel/index.js";

/**
 * The most generations that a member can have used up for one shard without telling the others. The next owner skips
 * this many for each member that has gone, so that its fence is still higher.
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
 * The registry gives a floor. A floor stays valid until a member goes down without leaving, because the hosts tell each
 * other all later generations. So a new node can take the floor from another host while the registry is unavailable.
 */
export class Generations {
  /** The highest generation that this node knows. */
  highest = 0;
  readonly #context: GenerationsContext;
  /** How much the generation may have grown unnoticed, on members that are gone. The next owner skips this many. */
  #unreported = 0;
  /**
   * The highest floor for fences that this node has had. `#lastFloorAt` is the number of members that had gone down by
   * then: the floor is valid only while that number stays the same.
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
   * The number that the fence of another node has to exceed, which this node sends with its grant. Undefined if this
   * node has no valid floor itself.
   */
  floorForOthers(): number | undefined {
    this.floor();
    const floor = this.#validFloor();
    return floor === undefined ? undefined : Math.max(floor, this.highest) + this.#unreported;
  }

  /** @internal */
  continueFrom(generation: number): void {
    this.highest = generation;
  }

  /** @internal */
  get hasValidFloor(): boolean {
    return this.#validFloor() !== undefined;
  }

  /**
   * @internal Merges the counters of `other` into this object by taking the higher numbers, which is always safe. Both
   * objects must agree on {@link hasValidFloor}.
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

  /** Raises the generation to the floor that fences have to exceed. @returns whether a floor is known */
  raiseToFloor(): boolean {
    const floor = this.floor();
    if (typeof floor === "number") this.highest = Math.max(this.highest, floor);
    return typeof floor === "number";
  }

  /** Takes the generation for a new owner of the shard, above all that departed members may have used. */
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
