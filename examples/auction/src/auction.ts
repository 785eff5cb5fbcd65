import { DistributedActor } from "@rollcall/cluster/actors";

type Bid = { bidder: string; cents: number };

export class Auction extends DistributedActor.with("closeAt", "bid", "status") {
  /** Opens the auction, or moves its end. */
  closeAt(time: number): void {
    if (this.status().closedAt === undefined) this.context.storage.setAlarm("close", time);
  }

  /** Resolves with true when the bid is durable. */
  bid(bidder: string, cents: number): boolean {
    const { bids, closesAt = 0 } = this.status();
    const isHighest = Number.isSafeInteger(cents) && cents > (bids.at(-1)?.cents ?? 0);
    if (!isHighest || this.context.now() >= closesAt) return false; // also while the alarm is late
    this.context.storage.set("bids", [...bids, { bidder, cents }]);
    return true;
  }

  status() {
    const { storage } = this.context;
    const closedAt = storage.get<number>("closedAt");
    return { bids: storage.get<Bid[]>("bids") ?? [], closesAt: storage.getAlarm("close"), closedAt };
  }

  onAlarm(): void {
    this.context.storage.set("closedAt", this.context.now());
  }
}
