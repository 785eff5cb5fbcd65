import { Module } from "@nestjs/common";
import { RollcallModule } from "@rollcall/nestjs";
import { provideEntities } from "@rollcall/nestjs/entities";
import { provideTopic } from "@rollcall/nestjs/topics";
import { sqliteBackend } from "@rollcall/sqlite";
import { Auction, BidRules } from "./auction.js";
import { AuctionsController } from "./auctions.controller.js";

const { DATABASE_FILE = "auctions.db", NODE_ENV } = process.env;

@Module({
  imports: [
    RollcallModule.forRoot({
      name: "auctions",
      backend: sqliteBackend({ path: DATABASE_FILE }),
      configure(settings) {
        settings.node.port = 0; // any free port, which the other processes learn from the backend
        settings.development = NODE_ENV === "development";
      },
    }),
  ],
  controllers: [AuctionsController],
  providers: [BidRules, ...provideEntities("auction", Auction), ...provideTopic("bids")],
})
export class AppModule {}
