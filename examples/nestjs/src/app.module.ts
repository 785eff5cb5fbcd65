import { Module } from "@nestjs/common";
import { RollcallModule } from "@rollcall/nestjs";
import { provideEntities } from "@rollcall/nestjs/entities";
import { provideTopic } from "@rollcall/nestjs/topics";
import { staticDiscovery } from "@rollcall/static";
import { Auction, BidRules } from "./auction.js";
import { AuctionsController } from "./auctions.controller.js";

const { NODE_PORT = 7337, PEERS } = process.env;

@Module({
  imports: [
    RollcallModule.forRoot({
      name: "auctions",
      singleProcess: PEERS === undefined,
      configure(settings) {
        settings.node.port = NODE_PORT;
        if (PEERS !== undefined) settings.discovery = staticDiscovery(PEERS.split(","));
      },
    }),
  ],
  controllers: [AuctionsController],
  providers: [BidRules, ...provideEntities("auction", Auction), ...provideTopic("bids")],
})
export class AppModule {}
