import { ConflictException, Injectable, NotFoundException } from "@nestjs/common";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { EntityHooks } from "@rollcall/entities";
import { InjectTopic } from "@rollcall/nestjs/topics";
import type { Topic } from "@rollcall/topics";

export interface Standing {
  readonly auction: string;
  readonly cents: number;
  readonly bids: number;
}

@Injectable()
export class BidRules {
  minimumAfter(cents: number): number {
    return cents + 1;
  }
}

/** Exists once in the cluster for each id, and handles one bid at a time. A crash loses its state; a restart does not. */
@Injectable()
export class Auction extends DistributedActor.with("bid", "standing") implements EntityHooks<Standing | undefined> {
  #standing: Standing | undefined;

  constructor(
    private readonly id: string,
    private readonly rules: BidRules,
    @InjectTopic("bids") private readonly bids: Topic<Standing>,
  ) {
    super();
  }

  async bid(cents: number): Promise<Standing> {
    const minimum = this.rules.minimumAfter(this.#standing?.cents ?? 0);
    if (cents < minimum) throw new ConflictException({ message: "The bid is too low.", minimum });
    this.#standing = { auction: this.id, cents, bids: (this.#standing?.bids ?? 0) + 1 };
    await this.bids.publish(this.#standing);
    return this.#standing;
  }

  standing(): Standing {
    if (this.#standing === undefined) throw new NotFoundException(`${this.id} has no bids.`);
    return this.#standing;
  }

  onActivate(standing: Standing | undefined): void {
    this.#standing = standing;
  }

  onPassivate(): Standing | undefined {
    return this.#standing;
  }
}
