import type { ActorServices } from "../../../kernel/index.js";
import { hostsKey, type Shard, type ShardGroup } from "../../../sharding/index.js";
import { fromBits, toBits } from "./shard-set.js";

/**
 * Lets the next owners of stored shards start without the grants of a cordoned host (one that is starved or cannot
 * reach its store), which may need many seconds to send them.
 *
 * When the host has dropped its instances, it advertises its *vacated* shards: those in which no code of the program
 * can run any more. It loads nothing while it is cordoned. If the tag is out of date, the lock in the store still
 * admits only one node.
 */
export class VacatedShards {
  readonly #services: ActorServices;
  readonly #key: string;
  #byHost = new Map<string, ReadonlySet<number>>();
  #withdraw: (() => void) | undefined;

  constructor(services: ActorServices, type: string) {
    this.#services = services;
    this.#key = `${hostsKey(type)}/vacated`;
    const read = () => {
      const shardsOf = (text: string) => new Set(fromBits(Buffer.from(text, "base64url")));
      this.#byHost = new Map(Array.from(services.advertised(this.#key), ([nodeId, text]) => [nodeId, shardsOf(text)]));
    };
    services.onAdvertised(this.#key, read);
    read();
  }

  has(nodeId: string, shards: readonly number[]): boolean {
    const vacated = this.#byHost.get(nodeId);
    return vacated !== undefined && shards.every((shard) => vacated.has(shard));
  }

  /**
   * Advertises the vacated shards of this node, or withdraws them. Must be called when this node has become cordoned,
   * or has ceased to be.
   */
  review(group: ShardGroup): void {
    if (!group.isCordoned) {
      if (this.#withdraw === undefined) return;
      this.withdraw();
      // Claim the shards anew that have not stopped here yet, because another node may have started them.
      const running = [...group.table.distinct].filter(({ runs }) => runs);
      group.update(running, (machine, now) => machine.confirm(false, now));
    } else if (!group.hasGivenFence) {
      // Only a grant makes sure that the next fence is higher.
      const shards = [...group.table.distinct].filter(isVacant).flatMap(({ numbers }) => numbers);
      if (shards.length > 0)
        this.#withdraw ??= this.#services.advertise(this.#key, toBits(shards).toString("base64url"));
    }
  }

  withdraw(): void {
    this.#withdraw?.();
    this.#withdraw = undefined;
  }
}

function isVacant({ host, number, activations, states }: Shard): boolean {
  if (!states.isEmpty || host.states.knows(host.protocol.stateName(host.type.name, number))) return false;
  return [...activations.values()].every(({ mayRunCode }) => !mayRunCode);
}
