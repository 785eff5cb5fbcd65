import { Body, Controller, Get, Param, ParseIntPipe, Post } from "@nestjs/common";
import type { EntityRefs } from "@rollcall/entities";
import { InjectEntities } from "@rollcall/nestjs/entities";
import type { Auction, Standing } from "./auction.js";

@Controller("auctions")
export class AuctionsController {
  constructor(@InjectEntities("auction") private readonly auctions: EntityRefs<Auction>) {}

  @Get(":id")
  standing(@Param("id") id: string): Promise<Standing> {
    return this.auctions.get(id).standing();
  }

  @Post(":id/bids")
  bid(@Param("id") id: string, @Body("cents", ParseIntPipe) cents: number): Promise<Standing> {
    return this.auctions.get(id).bid(cents);
  }
}
