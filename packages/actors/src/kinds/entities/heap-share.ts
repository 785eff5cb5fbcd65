import type { ActorServices } from "../../kernel/index.js";
import type { ShardGroup } from "../../sharding/index.js";

const SHARE_OF_HEAP = 1 / 8;
/** The heap size of an instance with a few small fields. */
const INSTANCE_BYTES = { plain: 1_000, withAlarms: 2_000 };

const bytesOf = ({ storage }: ShardGroup) => (storage === undefined ? INSTANCE_BYTES.plain : INSTANCE_BYTES.withAlarms);

/**
 * The memory that the types without a store share on one node. Their entities lose their fields when they stop. So they
 * never make room for stored entities, and only the largest types make room for others.
 */
export class HeapShare {
  readonly #limit: number;
  /** The types that share the memory, each with a function that passivates one of its entities. */
  readonly #groups = new Map<ShardGroup, () => void>();

  constructor({ node }: ActorServices) {
    this.#limit = node.heapBytes() * SHARE_OF_HEAP;
  }

  add(group: ShardGroup, makeRoom: () => void): void {
    this.#groups.set(group, makeRoom);
  }

  remove(group: ShardGroup): void {
    this.#groups.delete(group);
  }

  /** Makes room for an entity that starts: at the limit, passivates entities of the type that uses the most memory. */
  starts(starting: ShardGroup): void {
    let [bytes, largest] = [0, starting];
    for (const group of this.#groups.keys()) {
      bytes += group.running * bytesOf(group);
      if (group.running * bytesOf(group) > largest.running * bytesOf(largest)) largest = group;
    }
    if (bytes < this.#limit) return;
    for (let freed = 0; freed < bytesOf(starting); freed += bytesOf(largest)) this.#groups.get(largest)?.();
  }

  /**
   * How many entities of a type may run. The type gets the memory that other types leave, or at least an equal share.
   */
  roomOf(group: ShardGroup): number {
    let left = this.#limit;
    for (const other of this.#groups.keys()) if (other !== group) left -= other.running * bytesOf(other);
    return Math.floor(Math.max(left, this.#limit / this.#groups.size) / bytesOf(group));
  }
}
