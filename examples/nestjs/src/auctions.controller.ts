import { BadRequestException, Body, Controller, Get, Param, ParseIntPipe, Post } from "@nestjs/common";
import type { EntityRefs } from "@rollcall/entities";
import { InjectEntities } from "@rollcall/nestjs/entities";
import type { Auction, Standing } from "./auction.js";

@Controller("auctions")
export class AuctionsController {
  constructor(@InjectEntities("auction") private readonly auctions: EntityRefs<Auction>) {}

  @Get(":id")
  standing(@Param("id") id: string): Promise<Standing> {
    return this.#auction(id).standing();
  }

  @Post(":id/bids")
  bid(@Param("id") id: string, @Body("cents", ParseIntPipe) cents: number): Promise<Standing> {
    if (!Number.isSafeInteger(cents)) throw new BadRequestException("The amount is too large.");
    return this.#auction(id).bid(cents);
  }

  #auction(id: string) {
    if (!/^[\w-]{1,100}$/.test(id)) throw new BadRequestException("An id has 1 to 100 letters, digits or hyphens.");
    return this.auctions.get(id);
  }
}
